/** Converts a parsed pickle into the value that a shape describes. */
import { describe } from "../../text/describe.ts";
import { emptyInstance, fillFields, setProperty } from "../shape/fields.ts";
import type { ClassShape, EnumShape, Making } from "../shape/making.ts";
import { type ScalarName, scalarFault } from "../shape/scalar.ts";
import { Trail } from "../shape/trail.ts";
import type { Shape } from "../shape.ts";
import type { Budget } from "./budget.ts";
import { dayFrom, instantFrom } from "./dates.ts";
import type { Names } from "./names.ts";
import { Dict, Global, Instance, PythonSet, Tuple } from "./python-values.ts";
import { uuidFrom } from "./uuid.ts";

export class Reader {
  readonly #names: Names;
  readonly #budget: Budget;
  readonly #trail: Trail;

  constructor(names: Names, depthMax: number, budget: Budget) {
    this.#names = names;
    this.#budget = budget;
    this.#trail = new Trail("payload", depthMax);
  }

  /** @throws {CodecError} if the parsed value does not match the shape. */
  read(shape: Shape, said: unknown): unknown {
    this.#budget.spend(typeof said === "string" || said instanceof Uint8Array ? said.length : 0);
    return typeof shape === "string" ? this.#scalar(shape, said) : this.#made(shape.making, said);
  }

  #scalar(name: ScalarName, said: unknown): unknown {
    const value = this.#plain(said);
    if (name === "any") return value;
    const wanted =
      name === "bigint" && Number.isSafeInteger(value) ? BigInt(value as number) : value;
    const fault = scalarFault(name, wanted);
    if (fault !== undefined) throw this.#trail.misfit(fault);
    return wanted;
  }

  /** Returns plain data, for a part without a shape. */
  #plain(said: unknown): unknown {
    if (Array.isArray(said)) return this.#elements(said);
    if (said instanceof Tuple) return this.#elements(said.items);
    if (said instanceof PythonSet) return new Set(this.#elements(said.members));
    if (said instanceof Dict) return this.#dict(said);
    if (said instanceof Instance) return this.#instance(said);
    if (said instanceof Global) {
      const known = this.#names.get(said.name);
      if (known?.kind === "enum") return this.#member(known, said);
      throw this.#trail.misfit(`${said.name} itself, where an instance belongs`);
    }
    return said;
  }

  #elements(items: readonly unknown[], shape: Shape = "any"): unknown[] {
    return items.map((item, index) => this.#part(index, shape, item));
  }

  #part(key: string | number, shape: Shape, said: unknown): unknown {
    this.#trail.enter(key);
    const value = this.read(shape, said);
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
        throw this.#trail.misfit(`a key that is ${saidAs(key)}, not text`);
      setProperty(record, key, this.#part(key, shape, items[index + 1]));
    }
    return record;
  }

  #instance(instance: Instance): unknown {
    const known = this.#names.get(instance.name);
    if (known !== undefined) return this.#made(known, instance);
    switch (instance.name) {
      case "uuid:UUID":
        return this.#uuid(instance);
      case "datetime:datetime": {
        const instant = instantFrom(instance.parameters);
        if (typeof instant === "string") throw this.#trail.misfit(instant);
        return instant;
      }
      case "datetime:date":
        return dayFrom(instance.parameters);
      default:
        throw this.#trail.misfit(`${saidAs(instance)}, which is not a value by itself`);
    }
  }

  #uuid({ state }: Instance): string {
    const items = state instanceof Dict ? state.items : [];
    // Counted, because many objects may share one state.
    this.#budget.spend(items.length);
    const uuid = uuidFrom(items[items.indexOf("int") + 1]);
    if (uuid === undefined) throw this.#trail.misfit("an invalid UUID");
    return uuid;
  }

  #made(making: Making, said: unknown): unknown {
    switch (making.kind) {
      case "class":
        return this.#object(making, said);
      case "enum":
        return this.#member(making, said);
      case "or":
        return said === null ? making.absent : this.read(making.shape, said);
      case "list":
        return this.#elements(this.#itemsOf(said), making.element);
      case "tuple": {
        const items = this.#itemsOf(said);
        const { elements } = making;
        if (items.length !== elements.length) {
          throw this.#trail.misfit(`${items.length} elements where ${elements.length} belong`);
        }
        return elements.map((element, index) => this.#part(index, element, items[index]));
      }
      case "set":
        if (!(said instanceof PythonSet)) throw this.#wrong(said, "a set");
        return new Set(this.#elements(said.members, making.element));
      case "map":
        if (!(said instanceof Dict)) throw this.#wrong(said, "a dict");
        return this.#map(said.items, making.key, making.value);
      case "record":
        if (!(said instanceof Dict)) throw this.#wrong(said, "a dict");
        return this.#record(said.items, making.value);
    }
  }

  #itemsOf(said: unknown): readonly unknown[] {
    if (Array.isArray(said)) return said;
    if (said instanceof Tuple) return said.items;
    throw this.#wrong(said, "a list");
  }

  #member({ python, members }: EnumShape, said: unknown): string {
    if (python === undefined) {
      if (typeof said === "string" && members.has(said)) return said;
      throw this.#wrong(said, `one of ${[...members.keys()].join(", ")}`);
    }
    // Some versions of Python write the value of an Enum, others the name.
    if (said instanceof Global && said.name.startsWith(`${python}.`)) {
      const name = said.name.slice(python.length + 1);
      if (members.has(name)) return name;
    }
    if (said instanceof Instance && said.name === python) {
      for (const [name, value] of members) if (said.parameters[0] === value) return name;
    }
    throw this.#wrong(said, `a member of ${python}`);
  }

  #object(making: ClassShape, said: unknown): object {
    if (!(said instanceof Instance) || said.name !== making.python) {
      throw this.#wrong(said, `an instance of ${making.python}`);
    }
    const attributes = attributesOf(said.state, making, this.#budget);
    if (attributes === undefined) throw this.#trail.misfit("a state that gives no attributes");
    const instance = emptyInstance(making);
    fillFields(instance, making, this.#trail, {
      has: (name) => attributes.has(name),
      read: (name, shape) => this.#part(name, shape, attributes.get(name)),
    });
    return instance;
  }

  #wrong(said: unknown, wanted: string): Error {
    return this.#trail.misfit(`${saidAs(said)}, where ${wanted} belongs`);
  }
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

function saidAs(said: unknown): string {
  if (said === null) return "None";
  if (said instanceof Instance || said instanceof Global) return said.name;
  if (said instanceof Tuple) return "a tuple";
  if (said instanceof Dict) return "a dict";
  if (said instanceof PythonSet) return "a set";
  return Array.isArray(said) ? "a list" : describe(said);
}
