/**
 * Encodes a value by its shape as a pickle of protocol 4, which Python reads since 3.4. For the
 * opcodes, see `machine.ts`.
 */

import { describe } from "../../util/text/describe-value.ts";
import { isDate, isMap, isSet, isUint8Array } from "../shape/built-ins.ts";
import { eachField, isPlainObject } from "../shape/fields.ts";
import { type ScalarName, scalarFault } from "../shape/scalar.ts";
import type { ShapePath } from "../shape/shape-path.ts";
import type { ClassShape, EnumShape, ShapeStructure } from "../shape/structure.ts";
import type { Shape } from "../shape.ts";
import { OpcodeWriter } from "./opcode-writer.ts";
import { op } from "./opcodes.ts";
import type { Output } from "./output-buffer.ts";

export class Writer {
  readonly #pickle: OpcodeWriter;
  readonly #trail: ShapePath;
  /** Keyed by the prototype of their instances. */
  readonly #classes: ReadonlyMap<object, ClassShape>;

  constructor(output: Output, classes: ReadonlyMap<object, ClassShape>, trail: ShapePath) {
    this.#pickle = new OpcodeWriter(output, trail);
    this.#classes = classes;
    this.#trail = trail;
  }

  /** @throws {CodecError} if `value` has another shape. */
  write(shape: Shape, value: unknown): void {
    if (typeof shape === "string") this.#scalar(shape, value);
    else this.#composite(shape.making, value);
  }

  #scalar(name: ScalarName, value: unknown): void {
    const fault = scalarFault(name, value);
    if (fault !== undefined) throw this.#trail.error(fault);
    switch (name) {
      // "as": the check above has established the types.
      case "uuid":
        return this.#pickle.uuid(value as string);
      case "float":
        return this.#pickle.float(value as number);
      case "day":
        return this.#pickle.day(value as string);
      default:
        this.#plain(value);
    }
  }

  #plain(value: unknown): void {
    switch (typeof value) {
      case "string":
        return this.#pickle.text(value);
      case "number":
        return this.#pickle.number(value);
      case "bigint":
        return this.#pickle.integer(value);
      case "boolean":
        this.#pickle.put(value ? op.true : op.false);
        return;
      case "undefined":
        throw this.#trail.error("undefined, which Python does not have; give null");
      case "object":
        if (value === null) this.#pickle.put(op.none);
        else this.#object(value);
        return;
      default:
        throw this.#trail.error(`${describe(value)} is not data`);
    }
  }

  #object(value: object): void {
    if (Array.isArray(value)) return this.#list(value, "any");
    if (isUint8Array(value)) return this.#pickle.bytes(value);
    if (isSet(value)) return this.#set(value, "any");
    if (isMap(value)) return this.#map(value, "any", "any");
    if (isDate(value)) return this.#pickle.instant(value);
    if (isPlainObject(value)) return this.#record(value, "any");
    const known = this.#classes.get(Reflect.getPrototypeOf(value) ?? value);
    if (known !== undefined) return this.#instance(known, value);
    throw this.#trail.error(`${describe(value)}, whose class was not given to pickleCodec`);
  }

  #composite(structure: ShapeStructure, value: unknown): void {
    switch (structure.kind) {
      case "class":
        return this.#instance(structure, value);
      case "enum":
        return this.#member(structure, value);
      case "or":
        if (value === structure.absent) return this.#pickle.put(op.none);
        return this.write(structure.shape, value);
      case "list":
        if (!Array.isArray(value)) throw this.#trail.typeError(value, "an array");
        return this.#list(value, structure.element);
      case "tuple":
        if (!Array.isArray(value) || value.length !== structure.elements.length) {
          throw this.#trail.typeError(value, `an array of ${structure.elements.length}`);
        }
        return this.#tuple(value, structure.elements);
      case "set":
        if (!isSet(value)) throw this.#trail.typeError(value, "a Set");
        return this.#set(value, structure.element);
      case "map":
        if (!isMap(value)) throw this.#trail.typeError(value, "a Map");
        return this.#map(value, structure.key, structure.value);
      case "record":
        if (!isPlainObject(value)) throw this.#trail.typeError(value, "a plain object");
        return this.#record(value, structure.value);
    }
  }

  #part(key: string | number, shape: Shape, value: unknown): void {
    this.#trail.enter(key);
    this.write(shape, value);
    this.#trail.leave();
  }

  #list(items: readonly unknown[], shape: Shape): void {
    this.#pickle.put(op.emptyList, op.mark);
    // Not forEach, which would leave out holes.
    for (const [index, item] of items.entries()) this.#part(index, shape, item);
    this.#pickle.put(op.appends);
  }

  #tuple(items: readonly unknown[], shapes: readonly Shape[]): void {
    this.#pickle.put(op.mark);
    for (const [index, shape] of shapes.entries()) this.#part(index, shape, items[index]);
    this.#pickle.put(op.tuple);
  }

  #set(members: ReadonlySet<unknown>, shape: Shape): void {
    this.#pickle.put(op.emptySet, op.mark);
    let index = 0;
    for (const member of members) this.#part(index++, shape, member);
    this.#pickle.put(op.additems);
  }

  #map(map: ReadonlyMap<unknown, unknown>, keyShape: Shape, shape: Shape): void {
    this.#pickle.put(op.emptyDict, op.mark);
    let index = 0;
    for (const [key, value] of map) {
      this.#part(index, keyShape, key);
      this.#part(index++, shape, value);
    }
    this.#pickle.put(op.setitems);
  }

  #record(record: object, shape: Shape): void {
    this.#pickle.put(op.emptyDict, op.mark);
    for (const [key, value] of Object.entries(record)) {
      // Omit undefined properties, as the other codecs do.
      if (value === undefined && shape === "any") continue;
      this.#pickle.name(key);
      this.#part(key, shape, value);
    }
    this.#pickle.put(op.setitems);
  }

  /** The fields become attributes, as pickle.loads sets them: without a call of `__init__`. */
  #instance(structure: ClassShape, instance: unknown): void {
    // pickleCodec has checked that the name exists.
    this.#pickle.instance(structure.python ?? "");
    if (structure.slots) return this.#slots(structure, instance);
    this.#pickle.put(op.emptyDict, op.mark);
    eachField(structure, instance, this.#trail, (name, shape, field) => {
      this.#pickle.name(name);
      this.#attribute(name, shape, field);
    });
    this.#pickle.put(op.setitems, op.build);
  }

  /**
   * Sets the attributes one by one. Python's own pickles have one state for all, in a form that depends
   * on whether the class is frozen; a wrong one assigns wrong values without an error.
   */
  #slots(structure: ClassShape, instance: unknown): void {
    const kept = this.#pickle.memoize();
    eachField(structure, instance, this.#trail, (name, shape, field) => {
      this.#pickle.class("builtins:object.__setattr__");
      this.#pickle.recall(kept);
      this.#pickle.name(name);
      this.#attribute(name, shape, field);
      this.#pickle.put(op.tuple3, op.reduce, op.pop);
    });
  }

  /** Python needs every attribute, so an undefined field of shape "any" becomes None. */
  #attribute(name: string, shape: Shape, field: unknown): void {
    if (field === undefined && shape === "any") this.#pickle.put(op.none);
    else this.#part(name, shape, field);
  }

  #member({ members, python }: EnumShape, value: unknown): void {
    const member = typeof value === "string" ? members.get(value) : undefined;
    if (member === undefined)
      throw this.#trail.typeError(value, `one of ${[...members.keys()].join(", ")}`);
    if (python === undefined) return this.#plain(value);
    this.#pickle.class(python);
    this.#plain(member);
    this.#pickle.put(op.tuple1, op.reduce);
  }
}
