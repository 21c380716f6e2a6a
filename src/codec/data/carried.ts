/** A compile-time check that a format can serialize and restore a type. */

/** The compiler messages for types that a format does not support. */
interface Refusals {
  readonly primitive: string;
  readonly function: string;
  readonly toJSON: string;
}

/**
 * `T`, or a wider type, if a format with the scalar types `Leaf` can restore `T`. An unsupported
 * part is replaced by a string literal type that gives the reason, so that
 * `T extends Serializable<T, …>` fails there.
 *
 * A property may be `undefined`: it is omitted, and reads as undefined. An element may not. `any` and
 * `unknown` are accepted; their values are checked when they are sent.
 */
// The brackets prevent distribution: a constraint of T must not depend on T's constraint.
export type Carried<T, Leaf, Why extends Refusals> = [T] extends [AnyFunction]
  ? Why["function"]
  : [T] extends [Leaf]
    ? Leaf
    : [T] extends [SelfWriting]
      ? Why["toJSON"]
      : [T] extends [Leaf | object]
        ? CarriedParts<T, Leaf, Why>
        : [T] extends [Leaf | object | bigint | symbol | undefined]
          ? Why["primitive"]
          : unknown;

type CarriedParts<T, Leaf, Why extends Refusals> = {
  [Key in keyof T]: T extends readonly unknown[]
    ? CarriedPart<T[Key], Leaf, Why>
    : CarriedPart<Exclude<T[Key], undefined>, Leaf, Why> | Extract<T[Key], undefined>;
};

type CarriedPart<T, Leaf, Why extends Refusals> = unknown extends T
  ? unknown
  : T extends Leaf
    ? T
    : T extends AnyFunction
      ? Why["function"]
      : T extends SelfWriting
        ? Why["toJSON"]
        : T extends readonly unknown[]
          ? CarriedElements<T, Leaf, Why>
          : T extends object
            ? CarriedParts<T, Leaf, Why>
            : Why["primitive"];

// Arrays are not mapped, because a mapped type evaluates its elements eagerly, which never ends for
// recursive types. Tuples are mapped, because only mapping keeps optional elements.
type CarriedElements<
  T extends readonly unknown[],
  Leaf,
  Why extends Refusals,
> = number extends T["length"]
  ? readonly CarriedPart<T[number], Leaf, Why>[]
  : CarriedParts<T, Leaf, Why>;

type AnyFunction = (...args: never[]) => unknown;
type SelfWriting = { toJSON(key?: never): unknown };
