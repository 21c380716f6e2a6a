/**
 * Converts class instances to plain objects, which V8 can serialize, and back. Both directions
 * validate the shape and copy the value. Shared references and cycles are preserved.
 */

import { types } from "node:util";
import {
  eachField,
  emptyInstance,
  fillFields,
  isPlainObject,
  setProperty,
} from "../shape/fields.ts";
import type { ClassShape, Making } from "../shape/making.ts";
import { type ScalarName, scalarFault } from "../shape/scalar.ts";
import type { Trail } from "../shape/trail.ts";
import type { Shape } from "../shape.ts";
import { HiddenDataSearch } from "./hidden-data.ts";

export interface ArrangerOptions {
  readonly trail: Trail;
  /** Whether instances become plain objects, or plain objects become instances. */
  readonly direction: "to plain" | "to instances";
  /** False if it is known that nothing is referred to twice. */
  readonly hasReferences: boolean;
}

export class Arranger {
  readonly #trail: Trail;
  readonly #direction: ArrangerOptions["direction"];
  /** The copy of each object, by the shape with which it was checked. */
  readonly #arranged: Map<Making, Map<unknown, unknown>> | undefined;
  readonly #hiddenData: HiddenDataSearch;

  constructor({ trail, direction, hasReferences }: ArrangerOptions) {
    this.#trail = trail;
    this.#direction = direction;
    this.#arranged = hasReferences ? new Map() : undefined;
    this.#hiddenData = new HiddenDataSearch(trail);
  }

  /** @throws {CodecError} if `value` has another shape. */
  arrange(shape: Shape, value: unknown): unknown {
    if (typeof shape === "string") {
      const fault = scalarFault(shape, value);
      if (fault !== undefined) throw this.#trail.misfit(fault);
      if (shape === "any" && this.#direction === "to plain") this.#hiddenData.check(value);
      return this.#direction === "to plain" ? value : ofThisRealm(shape, value);
    }
    const { making } = shape;
    if (making.kind === "or") {
      return value === making.absent ? value : this.arrange(making.shape, value);
    }
    return this.#arranged?.get(making)?.get(value) ?? this.#made(making, value);
  }

  #made(making: Exclude<Making, { kind: "or" }>, value: unknown): unknown {
    switch (making.kind) {
      case "class":
        return this.#direction === "to plain"
          ? this.#plain(making, value)
          : this.#instance(making, value);
      case "enum":
        if (typeof value === "string" && making.members.has(value)) return value;
        throw this.#trail.wrong(value, `one of ${[...making.members.keys()].join(", ")}`);
      case "list":
      case "tuple":
        return this.#array(making, value);
      case "set": {
        if (!types.isSet(value)) throw this.#trail.wrong(value, "a Set");
        const set = this.#keep(making, value, new Set());
        let index = 0;
        for (const member of value) set.add(this.#part(index++, making.element, member));
        return set;
      }
      case "map": {
        if (!types.isMap(value)) throw this.#trail.wrong(value, "a Map");
        const map = this.#keep(making, value, new Map<unknown, unknown>());
        let index = 0;
        for (const [key, held] of value) {
          map.set(this.#part(index, making.key, key), this.#part(index, making.value, held));
          index += 1;
        }
        return map;
      }
      case "record": {
        if (!isPlainObject(value)) throw this.#trail.wrong(value, "a plain object");
        const record = this.#keep<Record<string, unknown>>(making, value, {});
        for (const [key, held] of Object.entries(value)) {
          setProperty(record, key, this.#part(key, making.value, held));
        }
        return record;
      }
    }
  }

  #array(making: Extract<Making, { kind: "list" | "tuple" }>, value: unknown): unknown {
    if (!Array.isArray(value)) throw this.#trail.wrong(value, "an array");
    const elements = making.kind === "tuple" ? making.elements : undefined;
    if (elements !== undefined && elements.length !== value.length) {
      throw this.#trail.misfit(`${value.length} elements where ${elements.length} belong`);
    }
    const array = this.#keep<unknown[]>(making, value, []);
    for (const [index, item] of value.entries()) {
      // A tuple has as many shapes as elements.
      const shape = making.kind === "list" ? making.element : (making.elements[index] ?? "any");
      array.push(this.#part(index, shape, item));
    }
    return array;
  }

  #plain(making: ClassShape, value: unknown): object {
    const plain = this.#keep<Record<string, unknown>>(making, value, {});
    eachField(making, value, this.#trail, (name, shape, field) => {
      const held = this.#part(name, shape, field);
      if (held !== undefined) plain[name] = held;
    });
    return plain;
  }

  #instance(making: ClassShape, value: unknown): object {
    if (!isPlainObject(value)) throw this.#trail.wrong(value, `the fields of ${making.name}`);
    const instance = this.#keep(making, value, emptyInstance(making));
    fillFields(instance, making, this.#trail, {
      has: (name) => Object.hasOwn(value, name),
      read: (name, shape) => this.#part(name, shape, value[name]),
    });
    return instance;
  }

  #part(key: string | number, shape: Shape, value: unknown): unknown {
    this.#trail.enter(key);
    const arranged = this.arrange(shape, value);
    this.#trail.leave();
    return arranged;
  }

  /** Stored before its parts are copied, because they may refer to it. */
  #keep<Made>(making: Making, value: unknown, made: Made): Made {
    if (this.#arranged === undefined) return made;
    const ofShape = this.#arranged.get(making);
    if (ofShape === undefined) this.#arranged.set(making, new Map([[value, made]]));
    else ofShape.set(value, made);
    return made;
  }
}

/**
 * In Jest, V8 creates objects in a different realm, where `instanceof Date` is false. Converts
 * dates and bytes, except within "any".
 */
function ofThisRealm(name: ScalarName, value: unknown): unknown {
  if (name === "date" && !(value instanceof Date)) return new Date((value as Date).getTime());
  if (name === "bytes" && !(value instanceof Uint8Array))
    return new Uint8Array(value as Uint8Array);
  return value;
}
