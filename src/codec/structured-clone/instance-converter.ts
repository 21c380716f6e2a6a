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
import { type ScalarName, scalarFault } from "../shape/scalar.ts";
import type { ShapePath } from "../shape/shape-path.ts";
import type { ClassShape, ShapeStructure } from "../shape/structure.ts";
import type { Shape } from "../shape.ts";
import { HiddenDataSearch } from "./hidden-data.ts";

export interface InstanceConverterOptions {
  readonly trail: ShapePath;
  /** Whether instances become plain objects, or plain objects become instances. */
  readonly direction: "to plain" | "to instances";
  /** False if it is known that nothing is referred to twice. */
  readonly hasReferences: boolean;
}

export class InstanceConverter {
  readonly #trail: ShapePath;
  readonly #direction: InstanceConverterOptions["direction"];
  /** The copy of each object, by the shape with which it was checked. */
  readonly #converted: Map<ShapeStructure, Map<unknown, unknown>> | undefined;
  readonly #hiddenData: HiddenDataSearch;

  constructor({ trail, direction, hasReferences }: InstanceConverterOptions) {
    this.#trail = trail;
    this.#direction = direction;
    this.#converted = hasReferences ? new Map() : undefined;
    this.#hiddenData = new HiddenDataSearch(trail);
  }

  /** @throws {CodecError} if `value` has another shape. */
  convert(shape: Shape, value: unknown): unknown {
    if (typeof shape === "string") {
      const fault = scalarFault(shape, value);
      if (fault !== undefined) throw this.#trail.error(fault);
      if (shape === "any" && this.#direction === "to plain") this.#hiddenData.check(value);
      return this.#direction === "to plain" ? value : ofThisRealm(shape, value);
    }
    const { making: structure } = shape;
    if (structure.kind === "or") {
      return value === structure.absent ? value : this.convert(structure.shape, value);
    }
    return this.#converted?.get(structure)?.get(value) ?? this.#composite(structure, value);
  }

  #composite(structure: Exclude<ShapeStructure, { kind: "or" }>, value: unknown): unknown {
    switch (structure.kind) {
      case "class":
        return this.#direction === "to plain"
          ? this.#plain(structure, value)
          : this.#instance(structure, value);
      case "enum":
        if (typeof value === "string" && structure.members.has(value)) return value;
        throw this.#trail.typeError(value, `one of ${[...structure.members.keys()].join(", ")}`);
      case "list":
      case "tuple":
        return this.#array(structure, value);
      case "set": {
        if (!types.isSet(value)) throw this.#trail.typeError(value, "a Set");
        const set = this.#keep(structure, value, new Set());
        let index = 0;
        for (const member of value) set.add(this.#part(index++, structure.element, member));
        return set;
      }
      case "map": {
        if (!types.isMap(value)) throw this.#trail.typeError(value, "a Map");
        const map = this.#keep(structure, value, new Map<unknown, unknown>());
        let index = 0;
        for (const [key, held] of value) {
          map.set(this.#part(index, structure.key, key), this.#part(index, structure.value, held));
          index += 1;
        }
        return map;
      }
      case "record": {
        if (!isPlainObject(value)) throw this.#trail.typeError(value, "a plain object");
        const record = this.#keep<Record<string, unknown>>(structure, value, {});
        for (const [key, held] of Object.entries(value)) {
          setProperty(record, key, this.#part(key, structure.value, held));
        }
        return record;
      }
    }
  }

  #array(structure: Extract<ShapeStructure, { kind: "list" | "tuple" }>, value: unknown): unknown {
    if (!Array.isArray(value)) throw this.#trail.typeError(value, "an array");
    const elements = structure.kind === "tuple" ? structure.elements : undefined;
    if (elements !== undefined && elements.length !== value.length) {
      throw this.#trail.error(`${value.length} elements where ${elements.length} belong`);
    }
    const array = this.#keep<unknown[]>(structure, value, []);
    for (const [index, item] of value.entries()) {
      // A tuple has as many shapes as elements.
      const shape =
        structure.kind === "list" ? structure.element : (structure.elements[index] ?? "any");
      array.push(this.#part(index, shape, item));
    }
    return array;
  }

  #plain(structure: ClassShape, value: unknown): object {
    const plain = this.#keep<Record<string, unknown>>(structure, value, {});
    eachField(structure, value, this.#trail, (name, shape, field) => {
      const held = this.#part(name, shape, field);
      if (held !== undefined) plain[name] = held;
    });
    return plain;
  }

  #instance(structure: ClassShape, value: unknown): object {
    if (!isPlainObject(value))
      throw this.#trail.typeError(value, `the fields of ${structure.name}`);
    const instance = this.#keep(structure, value, emptyInstance(structure));
    fillFields(instance, structure, this.#trail, {
      has: (name) => Object.hasOwn(value, name),
      read: (name, shape) => this.#part(name, shape, value[name]),
    });
    return instance;
  }

  #part(key: string | number, shape: Shape, value: unknown): unknown {
    this.#trail.enter(key);
    const converted = this.convert(shape, value);
    this.#trail.leave();
    return converted;
  }

  /** Stored before its parts are copied, because they may refer to it. */
  #keep<Made>(structure: ShapeStructure, value: unknown, made: Made): Made {
    if (this.#converted === undefined) return made;
    const ofShape = this.#converted.get(structure);
    if (ofShape === undefined) this.#converted.set(structure, new Map([[value, made]]));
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
