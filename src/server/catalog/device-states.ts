/** The states that only devices report, and the commands that change them. */
import { parseBoundedJson } from "../../util/bounded-json.ts";

const stateTopic = /^plexo\.devices\.(?:Reading|Flag|Text|Entity|Fallback)\.json$/;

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
export function deviceCommandOf(stateJson: string): DeviceCommand | undefined {
  const { command: name, entity, value } = fieldsOf(stateJson);
  if (typeof name !== "string" || !/^(?:Press|Set\w+)$/.test(name)) return undefined;
  const json = JSON.stringify({ entity, value: value ?? undefined });
  return { topic: `plexo.devices.${name}.json`, name, json };
}

export function fieldsOf(json: string): Readonly<Record<string, unknown>> {
  try {
    // "as": any JSON value but null can be indexed.
    return (parseBoundedJson(json) as Record<string, unknown> | null) ?? {};
  } catch {
    return {};
  }
}
