/** Turns the commands and buttons of an announced type into entities and their handlers. */

import { decodeValue } from "../../core/class-values.ts";
import { checkNeuron, type Neuron } from "../../core/neuron.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { CodecError, UsageError } from "../../util/errors.ts";
import { type Component, controlOf, inWords, type ShownField } from "./components.ts";
import { schemaFieldsOf, valueAt } from "./schema-fields.ts";

export interface Command {
  readonly component: Component;
  /**
   * Validates a payload from Home Assistant, and returns the function that executes it.
   * @param current The device's current value.
   * @throws {CodecError} if the payload is invalid.
   */
  prepare(payload: string, current: unknown): (plexus: Plexus) => unknown;
}

/** @throws {UsageError} if the target does not fit the field. */
export function fieldCommandOf(
  state: Neuron,
  field: ShownField,
  target: Neuron | ((value: unknown, current: unknown) => unknown),
): Command {
  if (typeof target === "function") {
    const { component, parse } = parserOf(field);
    return {
      component,
      prepare(payload, current) {
        const value = parse(payload);
        return () => target(value, current);
      },
    };
  }
  const { id, subject, kind } = field;
  const copied = copiedFields(state, target, `the command for ${subject}`, id);
  const own = schemaFieldsOf(target)?.scalars.get(id);
  if (own?.path.length !== 1 || own.kind !== kind) {
    throw new UsageError(
      `${target.name}, the command for ${subject}, has no top-level field ${id} (${kind}); ` +
        "give a function that transmits it",
    );
  }
  // The command's schema decides what may be sent. The state's limits apply where it has none.
  const { component, parse } = parserOf({
    ...field,
    keywords: { ...field.keywords, ...own.keywords },
  });
  return {
    component,
    prepare: (payload, current) =>
      transmitterOf(target, { ...copyOf(current, copied), [id]: parse(payload) }),
  };
}

/** @throws {UsageError} if the target needs a field that the state does not have. */
export function buttonOf(
  state: Neuron,
  name: string,
  target: Neuron | ((current: unknown) => unknown),
): Command {
  const copied =
    typeof target === "function" ? [] : copiedFields(state, target, `the button ${name}`);
  return {
    component: { platform: "button", name: inWords(name) },
    prepare(payload, current) {
      if (payload !== "PRESS") throw invalidCommand(`the button ${name}`, payload, "PRESS");
      if (typeof target === "function") return () => target(current);
      return transmitterOf(target, copyOf(current, copied));
    },
  };
}

function parserOf(field: ShownField): { component: Component; parse: (text: string) => unknown } {
  const control = controlOf(field);
  const parse = (payload: string): unknown => {
    const value = control.parse(payload);
    if (value === undefined) throw invalidCommand(field.subject, payload, control.expected);
    return value;
  };
  return { component: control.component, parse };
}

function invalidCommand(subject: string, payload: string, expected: string): CodecError {
  const shown = JSON.stringify(payload.slice(0, 40));
  return new CodecError(`the command for ${subject} is ${shown}; it must be ${expected}`);
}

/** The required fields of a command that come from the device's current value. */
function copiedFields(
  state: Neuron,
  target: Neuron,
  subject: string,
  commanded?: string,
): readonly string[] {
  checkNeuron(target, "announce as a command or button");
  const advice = "give a function that transmits it";
  const required = schemaFieldsOf(target)?.required.filter((name) => name !== commanded);
  if (required === undefined) {
    throw new UsageError(`${target.name}, ${subject}, has no JSON Schema; ${advice}`);
  }
  const known = schemaFieldsOf(state)?.properties ?? required;
  const missing = required.find((name) => !known.includes(name));
  if (missing === undefined) return required;
  throw new UsageError(
    `${target.name}, ${subject}, needs the field ${missing}, which ${state.name} lacks; ${advice}`,
  );
}

function copyOf(current: unknown, names: readonly string[]): object {
  return Object.fromEntries(names.map((name) => [name, valueAt(current, [name])]));
}

/** Uses the codec here, because `transmit` validates only the messages that leave the process. */
function transmitterOf(neuron: Neuron, message: object): (plexus: Plexus) => unknown {
  const valid = decodeValue(neuron, neuron.codec.encode(message));
  return (plexus) => plexus.transmit(neuron, valid);
}
