/** The states that only devices report, and the commands that change them. */
import { parseBoundedJson } from "../../util/bounded-json.ts";

const stateTopic =
  /^(plexo\.devices\.(?:tasmota\.|shelly\.|ispindel\.)?)(Reading|Flag|Text|Entity|Relay|Fallback)\.json$/;

export interface DeviceCommand {
  readonly topic: string;
  readonly name: string;
  /** Has the state's present value, if that is known. */
  readonly json: string;
}

export function isDeviceState(topic: string): boolean {
  return stateTopic.test(topic);
}

/** Returns undefined if the state takes no command. */
export function deviceCommandOf(topic: string, stateJson: string): DeviceCommand | undefined {
  const [, namespace, type] = stateTopic.exec(topic) ?? [];
  const { command, entity, value, device, channel, isOn } = fieldsOf(stateJson);
  const name = type === "Relay" ? "SetRelay" : command;
  if (typeof name !== "string" || !/^(?:Press|Set\w+)$/.test(name)) return undefined;
  const fields =
    type === "Relay" ? { device, channel, isOn } : { entity, value: value ?? undefined };
  return { topic: `${namespace}${name}.json`, name, json: JSON.stringify(fields) };
}

export function fieldsOf(json: string): Readonly<Record<string, unknown>> {
  try {
    // "as": any JSON value but null can be indexed.
    return (parseBoundedJson(json) as Record<string, unknown> | null) ?? {};
  } catch {
    return {};
  }
}
