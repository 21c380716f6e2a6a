/** Turns a field into the discovery config of an entity, and checks what Home Assistant would reject. */
import { stringsIn } from "../../codec/json-schema/fields.ts";
import { checkChoice } from "../../util/checks/choice.ts";
import { nearest } from "../../util/checks/nearest-name.ts";
import { UsageError } from "../../util/errors.ts";
import { binaryClasses, numberClasses, stateClassesOf } from "./device-classes.ts";
import type { FieldOptions } from "./options.ts";
import type { Field } from "./schema-fields.ts";

/** An entity in a device's discovery config. */
export interface Component {
  readonly platform: string;
  readonly [option: string]: unknown;
}

/** A field with the options that apply to it. */
export interface ShownField extends Field, Omit<FieldOptions, "type"> {
  /** The field's dotted path, and its name in the state message. */
  readonly id: string;
  /** Names the field in errors. */
  readonly subject: string;
}

/** Home Assistant shows a longer state as unknown. */
export const stateLengthMax = 255;
const stepMin = 0.001;

/** @throws {UsageError} if the options do not fit each other or the field. */
export function checkField(field: ShownField): void {
  const { subject, kind, unit, deviceClass, stateClass, icon } = field;
  if (icon !== undefined && !icon.includes(":")) {
    throw new UsageError(`the icon of ${subject} is "${icon}"; give one such as "mdi:barrel"`);
  }
  if (kind !== "number") {
    const numeric = ["unit", "stateClass", "min", "max", "step"] as const;
    const option = numeric.find((name) => field[name] !== undefined);
    if (option)
      throw new UsageError(`${subject} is not a number, so it cannot have the option ${option}`);
  }
  if (stateClass !== undefined) {
    checkChoice<string>(`the stateClass of ${subject}`, stateClass, stateClassesOf(deviceClass));
  }
  if (deviceClass === undefined) return;
  const classes = deviceClassesFor(field);
  if (!classes.includes(deviceClass)) {
    const meant = nearest(deviceClass, classes);
    const hint =
      meant === undefined ? `give one of: ${classes.join(", ")}` : `did you mean ${meant}?`;
    throw new UsageError(
      `${subject} (${kind}) cannot have the deviceClass ${deviceClass}; ${hint}`,
    );
  }
  const units = kind === "number" ? numberClasses.get(deviceClass) : undefined;
  if (units === undefined || units.includes(unit?.replaceAll("\u00b5", "\u03bc"))) return;
  const given = unit === undefined ? "no unit" : `the unit "${unit}"`;
  const allowed = units.map((each) => each ?? "no unit").join(", ");
  throw new UsageError(
    `${subject} has ${given}, but the deviceClass ${deviceClass} needs one of: ${allowed}`,
  );
}

function deviceClassesFor({ kind }: Field): readonly string[] {
  if (kind === "number") return [...numberClasses.keys()];
  if (kind === "boolean") return binaryClasses;
  return kind === "string" ? ["date", "timestamp"] : [kind];
}

/** The read-only entity of a field. */
export function sensorOf(field: ShownField): Component {
  const { kind, unit, deviceClass, stateClass, keywords } = field;
  const sensor = { platform: "sensor", ...commonOf(field), device_class: deviceClass };
  switch (kind) {
    case "number": {
      const usual = stateClassesOf(deviceClass).find((each) => each === "measurement");
      return { ...sensor, unit_of_measurement: unit, state_class: stateClass ?? usual };
    }
    case "boolean":
      // The template is rendered by Python.
      return { ...sensor, platform: "binary_sensor", payload_on: "True", payload_off: "False" };
    case "enum":
      return { ...sensor, device_class: "enum", options: stringsIn(keywords["enum"]) };
    case "timestamp":
      return { ...sensor, device_class: "timestamp" };
    case "string":
      return sensor;
  }
}

/** An entity that sets a field, and the parser of its commands. */
export interface Control {
  readonly component: Component;
  /** What the payload must be, for errors. */
  readonly expected: string;
  /** @returns undefined if the payload is invalid. */
  parse(payload: string): unknown;
}

/** @throws {UsageError} if Home Assistant has no control for the field, or its range is invalid. */
export function controlOf(field: ShownField): Control {
  const { kind, keywords, subject } = field;
  const common = commonOf(field);
  const read = readerOf(field);
  if (kind === "timestamp" || keywords["instanceOf"] !== undefined) {
    throw new UsageError(`${subject} cannot have a command; use a number, boolean, enum or string`);
  }
  switch (kind) {
    case "number":
      return numberControlOf(field);
    case "boolean": {
      const states = { state_on: "True", state_off: "False" };
      return {
        component: { platform: "switch", ...common, ...states },
        expected: "ON or OFF",
        parse: (payload) => (payload === "ON" || payload === "OFF" ? payload === "ON" : undefined),
      };
    }
    case "enum": {
      const options = stringsIn(keywords["enum"]);
      // A command may allow fewer options than the state has. Home Assistant would log the others.
      const value_template = `{{ ${read} if ${read} in ${JSON.stringify(options)} else None }}`;
      return {
        component: { platform: "select", ...common, options, value_template },
        expected: `one of: ${options.join(", ")}`,
        parse: (payload) => options.find((option) => option === payload),
      };
    }
    case "string":
      return {
        // Unlike the other entities, it would show an absent field as "None".
        component: { platform: "text", ...common, value_template: `{{ ${read} or "" }}` },
        expected: `at most ${stateLengthMax} characters`,
        parse: (payload) => (Array.from(payload).length <= stateLengthMax ? payload : undefined),
      };
  }
}

function numberControlOf(field: ShownField): Control {
  const { keywords, subject, unit, deviceClass } = field;
  const limit = (keyword: string, offset = 0): number | undefined => {
    const value = keywords[keyword];
    return typeof value === "number" ? value + offset : undefined;
  };
  const isInteger = [keywords["type"]].flat().includes("integer");
  const step = field.step ?? Math.max(limit("multipleOf") ?? (isInteger ? 1 : 0), stepMin);
  // Without limits, Home Assistant would allow only 0 to 100.
  const widest = Number.MAX_SAFE_INTEGER;
  const min = field.min ?? limit("exclusiveMinimum", step) ?? limit("minimum") ?? -widest;
  const max = field.max ?? limit("exclusiveMaximum", -step) ?? limit("maximum") ?? widest;
  if (![min, max, step].every(Number.isFinite) || min > max || step < stepMin) {
    throw new UsageError(
      `${subject} has min ${min}, max ${max} and step ${step}; ` +
        `give finite numbers, with min up to max and a step of at least ${stepMin}`,
    );
  }
  const read = readerOf(field);
  return {
    component: {
      platform: "number",
      ...commonOf(field),
      // Home Assistant logs an error for each state that is out of range.
      value_template: `{{ ${read} if ${read} is number and ${min} <= ${read} <= ${max} else None }}`,
      device_class: deviceClass,
      unit_of_measurement: unit,
      min,
      max,
      step,
    },
    expected: `${isInteger ? "an integer" : "a number"} from ${min} to ${max}`,
    parse(payload) {
      const value = /^-?\d+(\.\d+)?(e[+-]?\d+)?$/i.test(payload) ? Number(payload) : Number.NaN;
      const isValid = value >= min && value <= max && (!isInteger || Number.isInteger(value));
      return isValid ? value : undefined;
    },
  };
}

function commonOf(field: ShownField): object {
  const { name = inWords(field.id), icon } = field;
  return { name, icon, value_template: `{{ ${readerOf(field)} }}` };
}

/** With a dot, a field named `items` is a Python method. With brackets, a missing one is an error. */
function readerOf({ id }: ShownField): string {
  return `value_json.get(${JSON.stringify(id)})`;
}

/** `pump.isOn` becomes "Pump is on". */
export function inWords(name: string): string {
  const words = name
    .replace(/(?<=\p{Ll})\p{Lu}(?=\p{Ll})/gu, (letter) => ` ${letter.toLowerCase()}`)
    .replace(/[._]+/g, " ")
    .trim();
  return words.charAt(0).toUpperCase() + words.slice(1);
}
