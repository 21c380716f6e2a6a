/** Customizes what `console.log` prints for instances of a class, to hide their internals. */

/** Node looks up this registered symbol, so `node:util` need not be imported. */
const inspected = Symbol.for("nodejs.util.inspect.custom");

type Inspect = (value: unknown, options: object) => string;

/**
 * Makes instances of `type` print as the class name plus the defined fields that `fieldsOf`
 * returns. The hook is not declared as a method, so that editors do not suggest it.
 */
export function inspectAs<T extends object>(
  type: { readonly prototype: T },
  fieldsOf: (instance: T) => Readonly<Record<string, unknown>>,
): void {
  Object.defineProperty(type.prototype, inspected, {
    configurable: true,
    value(this: T, depth: number, options: object, inspect: Inspect): string {
      const { name } = this.constructor;
      if (depth < 0) return `[${name}]`;
      const fields = Object.entries(fieldsOf(this)).filter(([, value]) => value !== undefined);
      return `${name} ${inspect(Object.fromEntries(fields), options)}`;
    },
  });
}
