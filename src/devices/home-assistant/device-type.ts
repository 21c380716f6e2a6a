/** DeviceType: the entities of an announced type, and the config and state of each of its devices. */

import { checkNeuron, type Neuron } from "../../core/neuron.ts";
import { checkChoice } from "../../util/checks/choice.ts";
import { nearest } from "../../util/checks/nearest-name.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { UsageError } from "../../util/errors.ts";
import { version } from "../../util/version.ts";
import { buttonOf, type Command, fieldCommandOf } from "./commands.ts";
import {
  type Component,
  checkField,
  type ShownField,
  sensorOf,
  stateLengthMax,
} from "./components.ts";
import {
  type AnyAnnouncedType,
  type FieldOptions,
  fieldOptionTable,
  typeOptionTable,
} from "./options.ts";
import { type Field, schemaFieldsOf, valueAt } from "./schema-fields.ts";
import { deviceIdOf, escaped, type Topics } from "./topics.ts";

export class DeviceType {
  readonly neuron: Neuron;
  /** By component id. */
  readonly commands: Map<string, Command> = new Map();
  readonly #components = new Map<string, Component>();
  /** The fields that entities read. No other field is published. */
  readonly #published: ShownField[] = [];
  readonly #nameOf: ((key: string) => string) | undefined;

  /** @throws {UsageError} if the type cannot be announced with these options. */
  constructor(options: AnyAnnouncedType) {
    checkOptions("a type of announce", options, typeOptionTable);
    const { state: neuron, fields = {}, commands = {}, buttons = {} } = options;
    checkState(neuron);
    this.neuron = neuron;
    this.#nameOf = options.name;
    const fieldOptions = new Map(Object.entries(fields));
    const targets = new Map(Object.entries(commands));
    const found = fieldsOf(neuron, fieldOptions);
    for (const id of [...fieldOptions.keys(), ...targets.keys()]) checkExists(neuron, id, found);
    for (const [id, each] of found) {
      const given = fieldOptions.get(id);
      const target = targets.get(id);
      if (given === false && target === undefined) continue;
      const field = shown(each, id, `the field ${id} of ${neuron.name}`, given || {});
      this.#published.push(field);
      if (given !== false) this.#add(id, sensorOf(field));
      if (target !== undefined) this.#addCommand(id, fieldCommandOf(neuron, field, target));
    }
    for (const [name, target] of Object.entries(buttons)) {
      this.#addCommand(name, buttonOf(neuron, name, target));
    }
    if (this.#components.size > 0) return;
    throw new UsageError(`${neuron.name} has no field to announce; ${declarationAdvice}`);
  }

  /** The discovery config of a device, as JSON. */
  configOf(key: string, topics: Topics): string {
    const { typeName } = this.neuron;
    const deviceId = deviceIdOf(this.neuron, key);
    const identifier = `plexo:${topics.id}:${deviceId}`;
    const components = Array.from(this.#components, ([id, component]) => {
      const command_topic = this.commands.has(id) ? topics.command(deviceId, id) : undefined;
      return [id, { ...component, unique_id: `${identifier}:${id}`, command_topic }] as const;
    });
    const name = this.#nameOf?.(key) ?? `${typeName} ${key}`.trim();
    return JSON.stringify({
      device: { identifiers: [identifier], name, model: typeName },
      origin: { name: "plexo", sw_version: version },
      state_topic: topics.state(deviceId),
      availability: [{ topic: topics.status }, { topic: topics.availability(deviceId) }],
      availability_mode: "all",
      components: Object.fromEntries(components),
    });
  }

  /** The state message of a value: a flat JSON object, whatever the codec. */
  stateOf(value: unknown): string {
    const fields = this.#published.map(({ id, path }) => [id, asState(valueAt(value, path))]);
    return JSON.stringify(Object.fromEntries(fields));
  }

  #add(name: string, component: Component): string {
    const id = `${component.platform}-${escaped(name)}`;
    this.#components.set(id, component);
    return id;
  }

  #addCommand(name: string, command: Command): void {
    this.commands.set(this.#add(name, command.component), command);
  }
}

const declarationAdvice =
  'give its codec a JSON Schema, or declare fields, as in fields: { celsius: { type: "number" } }';

function checkState(neuron: Neuron): void {
  checkNeuron(neuron, "announce as state");
  if (!neuron.isKept) {
    throw new UsageError(`${neuron.name} cannot be announced, because it has no keep option`);
  }
  if (neuron.codec.isSecret === true) {
    throw new UsageError(
      `${neuron.name} is encrypted, and announce would publish it in clear text`,
    );
  }
}

/** The scalar fields of the schema, and those that the options declare. */
function fieldsOf(
  neuron: Neuron,
  options: ReadonlyMap<string, FieldOptions | false | undefined>,
): ReadonlyMap<string, Field> {
  const fields = new Map(schemaFieldsOf(neuron)?.scalars);
  for (const [id, given] of options) {
    if (given === false || given === undefined) continue;
    checkOptions(`the field ${id} of ${neuron.name}`, given, fieldOptionTable);
    if (given.type === undefined || fields.has(id)) continue;
    const kind = checkChoice(`the type of ${id}`, given.type, ["number", "boolean", "string"]);
    fields.set(id, { path: id.split("."), kind, keywords: {} });
  }
  return fields;
}

function checkExists(neuron: Neuron, id: string, fields: ReadonlyMap<string, Field>): void {
  if (fields.has(id)) return;
  const meant = nearest(id, [...fields.keys()]);
  const hint = meant === undefined ? declarationAdvice : `did you mean ${meant}?`;
  throw new UsageError(`the schema of ${neuron.name} has no scalar field ${id}; ${hint}`);
}

/** Merges the options with the schema's annotations, and checks the result. */
function shown(field: Field, id: string, subject: string, given: FieldOptions): ShownField {
  const { title, unit, deviceClass, stateClass, icon } = field.keywords;
  // "as": `checkOptions` checks the types.
  const annotated = { name: title, unit, deviceClass, stateClass, icon } as FieldOptions;
  checkOptions(`the schema of ${subject}`, annotated, fieldOptionTable);
  const overrides = Object.entries(given).filter(([, value]) => value !== undefined);
  const result = { ...annotated, ...Object.fromEntries(overrides), ...field, id, subject };
  checkField(result);
  return result;
}

/** `JSON.stringify` writes dates in ISO 8601, and NaN and infinities as null, which means unknown. */
function asState(value: unknown): unknown {
  if (typeof value === "bigint") return Number(value);
  if (typeof value !== "string" || value.length <= stateLengthMax) return value;
  // Python counts code points, each of which has at most two code units.
  const characters = Array.from(value.slice(0, 2 * stateLengthMax + 1));
  if (characters.length <= stateLengthMax) return value;
  return `${characters.slice(0, stateLengthMax - 1).join("")}…`;
}
