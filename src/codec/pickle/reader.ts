/** Converts a parsed pickle into the value that a shape describes. */

import { describe } from "../../util/text/describe-value.ts";
import { bytesCost, objectCost, type ValueBudget } from "../../util/value-budget.ts";
import { prepareForKey } from "../data/sparse-keys.ts";
import { emptyInstance, fillFields, setProperty } from "../shape/fields.ts";
import { type ScalarName, scalarFault } from "../shape/scalar.ts";
import { ShapePath } from "../shape/shape-path.ts";
import type { ClassShape, EnumShape, ShapeStructure } from "../shape/structure.ts";
import type { Shape } from "../shape.ts";
import type { Names } from "./class-names.ts";
import { dayFrom, instantFrom } from "./dates.ts";
import type { Budget } from "./expansion-budget.ts";
import { Dict, Global, Instance, PythonSet, Tuple } from "./python-values.ts";
import { uuidFrom } from "./uuid.ts";

export class Reader {
  readonly #names: Names;
  readonly #budget: Budget;
  readonly #values: ValueBudget;
  readonly #trail: ShapePath;

  constructor(names: Names, depthMax: number, budget: Budget, values: ValueBudget) {
    this.#values = values;
    this.#names = names;
    this.#budget = budget;
    this.#trail = new ShapePath("payload", depthMax);
  }

  /** @throws {CodecError} if the parsed value does not match the shape. */
  read(shape: Shape, parsed: unknown): unknown {
    this.#budget.spend(
      typeof parsed === "string" || parsed instanceof Uint8Array ? parsed.length : 0,
    );
    this.#values.spend(costOf(parsed));
    return typeof shape === "string"
      ? this.#scalar(shape, parsed)
      : this.#composite(shape.making, parsed);
  }

  #scalar(name: ScalarName, parsed: unknown): unknown {
    const value = this.#plain(parsed);
    if (name === "any") return value;
    const wanted =
      name === "bigint" && Number.isSafeInteger(value) ? BigInt(value as number) : value;
    const fault = scalarFault(name, wanted);
    if (fault !== undefined) throw this.#trail.error(fault);
    return wanted;
  }

  /** Returns plain data, for a part without a shape. */
  #plain(parsed: unknown): unknown {
    if (Array.isArray(parsed)) return this.#elements(parsed);
    if (parsed instanceof Tuple) return this.#elements(parsed.items);
    if (parsed instanceof PythonSet) return new Set(this.#elements(parsed.members));
    if (parsed instanceof Dict) return this.#dict(parsed);
    if (parsed instanceof Instance) return this.#instance(parsed);
    if (parsed instanceof Global) {
      const known = this.#names.get(parsed.name);
      if (known?.kind === "enum") return this.#member(known, parsed);
      throw this.#trail.error(`${parsed.name} itself, where an instance belongs`);
    }
    return parsed;
  }

  #elements(items: readonly unknown[], shape: Shape = "any"): unknown[] {
    return items.map((item, index) => this.#part(index, shape, item));
  }

  #part(key: string | number, shape: Shape, parsed: unknown): unknown {
    this.#trail.enter(key);
    const value = this.read(shape, parsed);
    this.#trail.leave();
    return value;
  }

  /** An object if all keys are text, else a Map. */
  #dict({ items }: Dict): object {
    const isTextual = items.every((item, index) => index % 2 === 1 || typeof item === "string");
    return isTextual ? this.#record(items, "any") : this.#map(items, "any", "any");
  }

  #map(items: readonly unknown[], key: Shape, value: Shape): Map<unknown, unknown> {
    const map = new Map<unknown, unknown>();
    for (let index = 0; index < items.length; index += 2) {
      const name = this.#part(index / 2, key, items[index]);
      map.set(name, this.#part(index / 2, value, items[index + 1]));
    }
    return map;
  }

  #record(items: readonly unknown[], shape: Shape): object {
    const record: Record<string, unknown> = {};
    for (let index = 0; index < items.length; index += 2) {
      const key = items[index];
      if (typeof key !== "string")
        throw this.#trail.error(`a key that is ${describeParsed(key)}, not text`);
      prepareForKey(record, key, index / 2, this.#values);
      setProperty(record, key, this.#part(key, shape, items[index + 1]));
    }
    return record;
  }

  #instance(instance: Instance): unknown {
    const known = this.#names.get(instance.name);
    if (known !== undefined) return this.#composite(known, instance);
    switch (instance.name) {
      case "uuid:UUID":
        return this.#uuid(instance);
      case "datetime:datetime": {
        const instant = instantFrom(instance.parameters);
        if (typeof instant === "string") throw this.#trail.error(instant);
        return instant;
      }
      case "datetime:date":
        return dayFrom(instance.parameters);
      case "datetime:timedelta":
        throw this.#trail.error(
          "no shape describes a datetime.timedelta: send value.total_seconds()",
        );
      default:
        throw this.#trail.error(`${describeParsed(instance)}, which is not a value by itself`);
    }
  }

  #uuid({ state }: Instance): string {
    const items = state instanceof Dict ? state.items : [];
    // Counted, because many objects may share one state.
    this.#budget.spend(items.length);
    const uuid = uuidFrom(items[items.indexOf("int") + 1]);
    if (uuid === undefined) throw this.#trail.error("an invalid UUID");
    return uuid;
  }

  #composite(structure: ShapeStructure, parsed: unknown): unknown {
    switch (structure.kind) {
      case "class":
        return this.#object(structure, parsed);
      case "enum":
        return this.#member(structure, parsed);
      case "or":
        return parsed === null ? structure.absent : this.read(structure.shape, parsed);
      case "list":
        return this.#elements(this.#itemsOf(parsed), structure.element);
      case "tuple": {
        const items = this.#itemsOf(parsed);
        const { elements } = structure;
        if (items.length !== elements.length) {
          throw this.#trail.error(`${items.length} elements where ${elements.length} belong`);
        }
        return elements.map((element, index) => this.#part(index, element, items[index]));
      }
      case "set":
        if (!(parsed instanceof PythonSet)) throw this.#wrong(parsed, "a set");
        return new Set(this.#elements(parsed.members, structure.element));
      case "map":
        if (!(parsed instanceof Dict)) throw this.#wrong(parsed, "a dict");
        return this.#map(parsed.items, structure.key, structure.value);
      case "record":
        if (!(parsed instanceof Dict)) throw this.#wrong(parsed, "a dict");
        return this.#record(parsed.items, structure.value);
    }
  }

  #itemsOf(parsed: unknown): readonly unknown[] {
    if (Array.isArray(parsed)) return parsed;
    if (parsed instanceof Tuple) return parsed.items;
    throw this.#wrong(parsed, "a list");
  }

  #member({ python, members }: EnumShape, parsed: unknown): string {
    if (python === undefined) {
      if (typeof parsed === "string" && members.has(parsed)) return parsed;
      throw this.#wrong(parsed, `one of ${[...members.keys()].join(", ")}`);
    }
    // Some versions of Python write the value of an Enum, others the name.
    if (parsed instanceof Global && parsed.name.startsWith(`${python}.`)) {
      const name = parsed.name.slice(python.length + 1);
      if (members.has(name)) return name;
    }
    if (parsed instanceof Instance && parsed.name === python) {
      for (const [name, value] of members) if (parsed.parameters[0] === value) return name;
    }
    throw this.#wrong(parsed, `a member of ${python}`);
  }

  #object(structure: ClassShape, parsed: unknown): object {
    if (!(parsed instanceof Instance) || parsed.name !== structure.python) {
      throw this.#wrong(parsed, `an instance of ${structure.python}`);
    }
    const attributes = attributesOf(parsed.state, structure, this.#budget);
    if (attributes === undefined) throw this.#trail.error("a state that gives no attributes");
    const instance = emptyInstance(structure);
    fillFields(instance, structure, this.#trail, {
      has: (name) => attributes.has(name),
      read: (name, shape) => this.#part(name, shape, attributes.get(name)),
    });
    return instance;
  }

  #wrong(parsed: unknown, wanted: string): Error {
    return this.#trail.error(`${describeParsed(parsed)}, where ${wanted} belongs`);
  }
}

/** Without its elements. Bytes are not copied, so they count as a reference. */
function costOf(parsed: unknown): number {
  if (typeof parsed !== "object" || parsed === null || parsed instanceof Uint8Array) return 1;
  if (parsed instanceof PythonSet) return bytesCost;
  return parsed instanceof Dict ? objectCost + parsed.items.length / 2 : objectCost;
}

/**
 * Reads the attributes of an instance: a dict; for a class with `__slots__` a tuple with a second dict;
 * for a frozen one of these, a list of the fields' values in order.
 */
function attributesOf(
  state: unknown,
  { fields }: ClassShape,
  budget: Budget,
): ReadonlyMap<unknown, unknown> | undefined {
  const attributes = new Map<unknown, unknown>();
  if (state === undefined) return attributes;
  if (Array.isArray(state)) {
    const names = [...fields.keys()];
    if (state.length !== names.length) return undefined;
    return new Map(names.map((name, index) => [name, state[index]]));
  }
  const dicts = state instanceof Tuple ? state.items : [state];
  // Counted, because many instances may share one state, which may contain one dict many times.
  budget.spend(dicts.length);
  for (const dict of dicts) {
    if (dict === null) continue;
    if (!(dict instanceof Dict)) return undefined;
    const { items } = dict;
    budget.spend(items.length);
    for (let index = 0; index < items.length; index += 2) {
      if (fields.has(items[index] as string)) attributes.set(items[index], items[index + 1]);
    }
  }
  return attributes;
}

function describeParsed(parsed: unknown): string {
  if (parsed === null) return "None";
  if (parsed instanceof Instance || parsed instanceof Global) return parsed.name;
  if (parsed instanceof Tuple) return "a tuple";
  if (parsed instanceof Dict) return "a dict";
  if (parsed instanceof PythonSet) return "a set";
  return Array.isArray(parsed) ? "a list" : describe(parsed);
}
