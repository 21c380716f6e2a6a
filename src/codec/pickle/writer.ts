/**
 * Encodes a value by its shape as a pickle of protocol 4, which Python reads since 3.4. For the
 * opcodes, see `machine.ts`.
 */
import { types } from "node:util";
import { describe } from "../../text/describe.ts";
import { eachField, isPlainObject } from "../shape/fields.ts";
import type { ClassShape, EnumShape, Making } from "../shape/making.ts";
import { type ScalarName, scalarFault } from "../shape/scalar.ts";
import type { Trail } from "../shape/trail.ts";
import type { Shape } from "../shape.ts";
import { op } from "./opcodes.ts";
import type { Output } from "./output.ts";
import { Statements } from "./statements.ts";

export class Writer {
  readonly #pickle: Statements;
  readonly #trail: Trail;
  /** Keyed by the prototype of their instances. */
  readonly #classes: ReadonlyMap<object, ClassShape>;

  constructor(output: Output, classes: ReadonlyMap<object, ClassShape>, trail: Trail) {
    this.#pickle = new Statements(output, trail);
    this.#classes = classes;
    this.#trail = trail;
  }

  /** @throws {CodecError} if `value` has another shape. */
  write(shape: Shape, value: unknown): void {
    if (typeof shape === "string") this.#scalar(shape, value);
    else this.#made(shape.making, value);
  }

  #scalar(name: ScalarName, value: unknown): void {
    const fault = scalarFault(name, value);
    if (fault !== undefined) throw this.#trail.misfit(fault);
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
        throw this.#trail.misfit("undefined, which Python does not have; give null");
      case "object":
        if (value === null) this.#pickle.put(op.none);
        else this.#object(value);
        return;
      default:
        throw this.#trail.misfit(`${describe(value)} is not data`);
    }
  }

  #object(value: object): void {
    if (Array.isArray(value)) return this.#list(value, "any");
    if (types.isUint8Array(value)) return this.#pickle.bytes(value);
    if (types.isSet(value)) return this.#set(value, "any");
    if (types.isMap(value)) return this.#map(value, "any", "any");
    if (types.isDate(value)) return this.#pickle.instant(value);
    if (isPlainObject(value)) return this.#record(value, "any");
    const known = this.#classes.get(Reflect.getPrototypeOf(value) ?? value);
    if (known !== undefined) return this.#instance(known, value);
    throw this.#trail.misfit(`${describe(value)}, whose class was not given to pickleCodec`);
  }

  #made(making: Making, value: unknown): void {
    switch (making.kind) {
      case "class":
        return this.#instance(making, value);
      case "enum":
        return this.#member(making, value);
      case "or":
        if (value === making.absent) return this.#pickle.put(op.none);
        return this.write(making.shape, value);
      case "list":
        if (!Array.isArray(value)) throw this.#trail.wrong(value, "an array");
        return this.#list(value, making.element);
      case "tuple":
        if (!Array.isArray(value) || value.length !== making.elements.length) {
          throw this.#trail.wrong(value, `an array of ${making.elements.length}`);
        }
        return this.#tuple(value, making.elements);
      case "set":
        if (!types.isSet(value)) throw this.#trail.wrong(value, "a Set");
        return this.#set(value, making.element);
      case "map":
        if (!types.isMap(value)) throw this.#trail.wrong(value, "a Map");
        return this.#map(value, making.key, making.value);
      case "record":
        if (!isPlainObject(value)) throw this.#trail.wrong(value, "a plain object");
        return this.#record(value, making.value);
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
  #instance(making: ClassShape, instance: unknown): void {
    // pickleCodec has checked that the name exists.
    this.#pickle.instance(making.python ?? "");
    if (making.slots) return this.#slots(making, instance);
    this.#pickle.put(op.emptyDict, op.mark);
    eachField(making, instance, this.#trail, (name, shape, field) => {
      this.#pickle.name(name);
      this.#attribute(name, shape, field);
    });
    this.#pickle.put(op.setitems, op.build);
  }

  /**
   * Sets the attributes one by one. Python's own pickles have one state for all, in a form that depends
   * on whether the class is frozen; a wrong one assigns wrong values without an error.
   */
  #slots(making: ClassShape, instance: unknown): void {
    const kept = this.#pickle.keep();
    eachField(making, instance, this.#trail, (name, shape, field) => {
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
      throw this.#trail.wrong(value, `one of ${[...members.keys()].join(", ")}`);
    if (python === undefined) return this.#plain(value);
    this.#pickle.class(python);
    this.#plain(member);
    this.#pickle.put(op.tuple1, op.reduce);
  }
}
