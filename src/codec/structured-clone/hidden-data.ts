/**
 * Finds objects that V8 would serialize as `{}`, because their data is not in own properties: a
 * URL, Headers, an Event, and class instances with only private fields.
 */

import { types } from "node:util";
import { isObjectPrototype, isPlainInstance } from "../../util/plain-instances.ts";
import { describe } from "../../util/text/describe-value.ts";
import { inheritedDataOf } from "../data/inherited-data.ts";
import type { ShapePath } from "../shape/shape-path.ts";

/** The receiver rejects arrays with more holes, so the search can stop there. */
const holeCountMax = 10_000;

export class HiddenDataSearch {
  readonly #trail: ShapePath;
  readonly #seen = new Set<object>();

  constructor(trail: ShapePath) {
    this.#trail = trail;
  }

  /** @throws {CodecError} if there is such an object in `value`. */
  check(value: unknown): void {
    if (typeof value !== "object" || value === null || this.#seen.has(value)) return;
    this.#seen.add(value);
    if (Array.isArray(value)) this.#elements(value);
    else if (types.isMap(value)) this.#entries(value);
    else if (types.isSet(value)) this.#elements([...value]);
    else if (types.isNativeError(value)) this.#part("cause", value.cause);
    else if (!isWritten(value)) this.#fields(value);
  }

  #elements(elements: readonly unknown[]): void {
    let holeCount = 0;
    for (let index = 0; index < elements.length && holeCount <= holeCountMax; index += 1) {
      const element = elements[index];
      if (typeof element === "object") this.#part(index, element);
      else if (element === undefined && !(index in elements)) holeCount += 1;
    }
  }

  #entries(map: ReadonlyMap<unknown, unknown>): void {
    let index = 0;
    for (const [key, value] of map) {
      this.#part(index, key);
      this.#part(index, value);
      index += 1;
    }
  }

  #fields(object: object): void {
    const keys = Object.keys(object);
    if (keys.length === 0 && hidesData(object)) {
      throw this.#trail.error(
        `${describe(object)} would arrive as {}; send its data as text or in a plain object`,
      );
    }
    for (const key of keys) this.#part(key, (object as Record<string, unknown>)[key]);
  }

  #part(key: string | number, value: unknown): void {
    if (typeof value !== "object" || value === null) return;
    this.#trail.enter(key);
    this.check(value);
    this.#trail.leave();
  }
}

/** Whether V8 serializes the object's internal data, not only its properties. */
function isWritten(object: object): boolean {
  return (
    ArrayBuffer.isView(object) ||
    types.isDate(object) ||
    types.isRegExp(object) ||
    types.isAnyArrayBuffer(object) ||
    types.isBoxedPrimitive(object)
  );
}

function hidesData(object: object): boolean {
  const prototype = Reflect.getPrototypeOf(object);
  if (prototype === null || isObjectPrototype(prototype) || isPlainInstance(object)) return false;
  // Web API classes have a Symbol.toStringTag; some of them have only methods.
  return Symbol.toStringTag in object || inheritedDataOf(prototype) !== undefined;
}
