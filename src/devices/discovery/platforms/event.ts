/** `event` and `device_automation`, the two ways in which a device announces its button presses. */
import type { Options } from "../config.ts";
import { among, type Behaviour, type Occurrence, objectOf, stateChannel } from "../rules.ts";
import { mismatch, textOf } from "../template/values.ts";
import { Entity } from "../types.ts";

export function event(config: Options): Behaviour {
  const types = config.texts("event_types");
  const read = (text: string): Occurrence | undefined => {
    if (["", "None", "{}"].includes(text)) return undefined;
    const { event_type: type, ...attributes } = objectOf(text) ?? {};
    if (type === undefined) throw mismatch("it is not a JSON object with an event_type");
    // Devices also send their other states on this topic, of which a template makes an empty type.
    if ((type === "" || type === null) && !types.includes(textOf(type))) return undefined;
    return { value: among(textOf(type), types), attributes };
  };
  return { neuron: Entity, event: { ...stateChannel, isStrict: true, read } };
}

export function trigger(config: Options): Behaviour {
  const [type, subtype, payload] = ["type", "subtype", "payload"].map((name) => config.text(name));
  if (type === undefined || subtype === undefined) throw mismatch("type or subtype is missing");
  if (/\{[{%#]/.test(payload ?? ""))
    return { neuron: Entity, problem: "its payload is a template" };
  const occurrence = {
    value: type === "action" ? subtype : type,
    attributes: { type, subtype },
    aliases: [type, subtype, payload].join(" ").toLowerCase(),
  };
  const read = (text: string): Occurrence | undefined =>
    !payload || text === payload.trim() ? occurrence : undefined;
  const template = payload ? stateChannel.template : undefined;
  return { neuron: Entity, event: { topicOption: "topic", template, isStrict: true, read } };
}
