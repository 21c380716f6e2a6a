/**
 * Finds the parts of a value that a format cannot represent, before a library silently changes
 * them.
 */
import { isPlainInstance } from "../../util/plain-instances.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { inheritedDataOf } from "./inherited-data.ts";
import { pointerOf, validationError } from "./validation-error.ts";

/** What a format can represent besides booleans, null, arrays and plain objects. */
export interface DataFormat {
  /** The name for error messages, such as `JSON`. */
  readonly name: string;
  /** Why the format cannot encode this string. Absent if it can encode all strings. */
  faultInText?(text: string): string | undefined;
  /** Why the format cannot encode this key. */
  faultInKey?(key: string): string | undefined;
  /** Why the format cannot encode this number; undefined if it can. */
  faultInNumber(number: number): string | undefined;
  faultInBigint(bigint: bigint): string | undefined;
  /** Whether the format has a scalar type for this instance, such as a Date. */
  isValue?(object: object): boolean;
  /** Why the format cannot encode this scalar instance. */
  faultInValue?(object: object): string | undefined;
}

/**
 * Why a value is not plain data. The path is in reverse order, because it is built while the
 * recursion unwinds.
 */
interface Fault {
  readonly reason: string;
  readonly path: PropertyKey[];
}

const toJsonReason = "toJSON would make it something else; give a schema and toWire";
const dateAdvice = 'use z.iso.datetime() or a z.codec; see "Dates" in docs/codecs.md';

/** One per codec. */
export class PlainDataCheck {
  readonly #format: DataFormat;
  readonly #depthMax: number;
  /** Prototypes whose instances were found to be plain fields. */
  readonly #plainPrototypes = new WeakSet<object>();
  /** Caches `inheritedDataOf` for the classes of neurons. */
  readonly #inheritedData = new WeakMap<object, string>();
  #leavesOut = false;

  constructor(format: DataFormat, depthMax: number) {
    this.#format = format;
    this.#depthMax = depthMax;
  }

  /**
   * Whether `value` has undefined properties. These are omitted, because no format can represent them.
   * @throws {CodecError} with the path, if the value would not survive a round trip.
   */
  hasUndefined(value: unknown): boolean {
    let fault: Fault | undefined;
    this.#leavesOut = false;
    try {
      fault = this.#faultIn(value, this.#depthMax);
    } catch (cause) {
      // A getter or proxy of the sender has thrown.
      throw validationError({ subject: "value", pointer: "", reason: reasonOf(cause), cause });
    }
    if (fault !== undefined) {
      const { path, reason } = fault;
      throw validationError({ subject: "value", pointer: pointerOf(path.reverse()), reason });
    }
    return this.#leavesOut;
  }

  #faultIn(value: unknown, levelsLeft: number): Fault | undefined {
    switch (typeof value) {
      case "boolean":
        return undefined;
      case "string":
        return faultFor(this.#format.faultInText?.(value));
      case "number":
        return faultFor(this.#format.faultInNumber(value));
      case "bigint":
        return faultFor(this.#format.faultInBigint(value));
      case "object":
        return value === null ? undefined : this.#faultInObject(value, levelsLeft);
      default:
        return leafFault(`${this.#format.name} has no ${typeof value}`);
    }
  }

  #faultInObject(object: object, levelsLeft: number): Fault | undefined {
    if (levelsLeft === 0) {
      return leafFault(`nested more than ${this.#depthMax} levels (depthMax), or part of itself`);
    }
    return Array.isArray(object)
      ? this.#faultInElements(object, levelsLeft - 1)
      : this.#faultInFields(object, levelsLeft - 1);
  }

  #faultInElements(elements: readonly unknown[], levelsLeft: number): Fault | undefined {
    if (hasToJson(elements)) return leafFault(toJsonReason);
    for (let index = 0; index < elements.length; index += 1) {
      const found = this.#faultIn(elements[index], levelsLeft);
      if (found !== undefined) {
        found.path.push(index);
        return found;
      }
    }
    return undefined;
  }

  #faultInFields(object: object, levelsLeft: number): Fault | undefined {
    const prototype = Reflect.getPrototypeOf(object);
    if (prototype !== Object.prototype && prototype !== null) {
      if (this.#format.isValue?.(object)) return faultFor(this.#format.faultInValue?.(object));
      const found = this.#faultInInstance(object, prototype);
      if (found !== undefined) return found;
    }
    if (hasToJson(object)) return leafFault(toJsonReason);
    // `for in` is twice as fast as Object.keys here. It also returns inherited keys, which are handled
    // at the end.
    for (const key in object) {
      // "as": any key can be read from an object.
      const field = (object as Record<string, unknown>)[key];
      if (field === undefined) {
        this.#leavesOut = true;
        continue;
      }
      const found = this.#faultIn(field, levelsLeft) ?? faultFor(this.#format.faultInKey?.(key));
      if (found !== undefined && Object.hasOwn(object, key)) {
        found.path.push(key);
        return found;
      }
    }
    return undefined;
  }

  /**
   * Formats write an object's own fields. An instance of a class is accepted if it has no other data:
   * it must not be of a built-in kind (Map, typed arrays …) or have getters, unless `isPlainInstance`.
   * Methods do not count as data, and private fields cannot be seen from here.
   */
  #faultInInstance(object: object, prototype: object): Fault | undefined {
    if (this.#plainPrototypes.has(prototype)) return undefined;
    const kind = Object.prototype.toString.call(object).slice("[object ".length, -1);
    if (kind !== "Object") {
      const advice = kind === "Date" ? dateAdvice : "give a schema and toWire";
      return leafFault(`${this.#format.name} has no ${kind}; ${advice}`);
    }
    const name = this.#inheritedData.get(prototype) ?? inheritedDataOf(prototype);
    if (name === undefined) {
      this.#plainPrototypes.add(prototype);
      return undefined;
    }
    if (!isPlainInstance(object))
      return leafFault(`property ${name} is inherited, so would be left out`);
    this.#inheritedData.set(prototype, name);
    // The schema may have read a getter, so it must also check the fields alone.
    this.#leavesOut = true;
    return undefined;
  }
}

function faultFor(reason: string | undefined): Fault | undefined {
  return reason === undefined ? undefined : leafFault(reason);
}

function leafFault(reason: string): Fault {
  return { reason, path: [] };
}

/**
 * Whether the object has a `toJSON`, which writers call even if it is inherited or not enumerable.
 */
function hasToJson(object: object): boolean {
  return typeof (object as { toJSON?: unknown }).toJSON === "function";
}
