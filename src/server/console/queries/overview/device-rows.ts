/** Presents a value of `plexo/mqtt` on the card of its device. */
import type { OverviewRow } from "../../api.ts";
import { capitalize, formatLine } from "../../format.ts";
import { memberOf } from "../../history/schema-hints.ts";
import type { Context } from "../context.ts";
import { hydrometerTopic, isDiagnostic, wordsOf } from "../fields.ts";
import { type CardPart, type Current, fieldRow, textIn } from "./current.ts";
import { controlOf } from "./relays.ts";

const discoveredTopic = /^plexo\.devices\.(?:Reading|Flag|Text)\.json$/;
/** Logs and recordings of 0.10 and earlier may have these types, and `hydrometerTopic`. */
const routedTopic = /^plexo\.devices\.(tasmota|shelly)\.(Reading|Relay)\.json$/;
const openingClass = /^(?:door|garage_door|opening|window)$/;
/** By the first word of their names, the readings that begin and that end a device's card. */
const firstReadings = ["gravity", "temperature", "humidity"];
const lastReadings = ["energy", "input", "battery"];

/** Of plexo's own types, only those with the values of devices are shown. */
export function isShown(topic: string): boolean {
  const isDevice = discoveredTopic.test(topic) || routedTopic.test(topic);
  return isDevice || topic === hydrometerTopic || !topic.startsWith("plexo.");
}

/** Names a device's value as a `FailSafe` does. Undefined for a row of another type. */
export function entityOf({ topic, key }: OverviewRow): string | undefined {
  if (discoveredTopic.test(topic)) return key;
  const family = routedTopic.exec(topic)?.[1];
  return family && `${family}/${key}`;
}

export function isFlag({ topic }: OverviewRow): boolean {
  return /\.(?:Flag|Relay)\.json$/.test(topic);
}

/** Orders a device's card: its on/off states, its main readings, and then all others. */
export function rankOnDevice(row: OverviewRow): number {
  if (entityOf(row) === undefined) return 0;
  const [word = ""] = wordsOf(row.name);
  if (lastReadings.includes(word)) return 1 + lastReadings.indexOf(word);
  if (isFlag(row)) return -firstReadings.length - 1;
  return firstReadings.includes(word) ? firstReadings.indexOf(word) - firstReadings.length : 0;
}

/** Undefined for a value of another type. */
export function devicePart(context: Context, current: Current): CardPart | undefined {
  const { type, value } = current;
  if (value === undefined) return undefined;
  if (discoveredTopic.test(type.topic)) return discoveredPart(context, current);
  const [, family, name] = routedTopic.exec(type.topic) ?? [];
  if (family === undefined) return undefined;
  const device = textIn(value, "device") ?? family;
  const row = name === "Relay" ? relayRow(context, current) : sensorRow(context, current);
  return { id: `${family} ${device}`, title: device, absorbs: `named ${device}`, rows: [row] };
}

function discoveredPart(context: Context, current: Current): CardPart {
  const { value, reading } = current;
  const entity = reading.source.key ?? "";
  const device = textIn(value, "device");
  const fullName = textIn(value, "name") ?? entity;
  // An entity's name begins with that of its device, which is the card's title.
  const hasPrefix = device !== undefined && `${fullName} `.startsWith(`${device} `);
  const ownName = hasPrefix ? fullName.slice(device.length).trim() : fullName;
  const kind = textIn(value, "deviceClass") ?? textIn(value, "platform") ?? "value";
  const isSwitch = textIn(value, "command") === "SetFlag";
  const row = {
    ...memberRow(context, current, "value", ownName || kind.replaceAll("_", " ")),
    isFolded:
      textIn(value, "category") !== undefined || memberOf(value, "isEnabledByDefault") === false,
    isSetting: textIn(value, "platform") === "number",
    note: textIn(value, "problem"),
    ...controlOf(
      context,
      entity,
      isSwitch ? { topic: "plexo.devices.SetFlag.json", target: { entity } } : undefined,
    ),
  };
  const deviceId = textIn(value, "deviceId") ?? device ?? "";
  const title = device ?? "Other devices";
  // An iSpindel's name is a key, as in its routed type, so the hydrometer "A" joins "Tank A".
  const id = deviceId === `ispindel/${device}` ? `key ${device}` : `device ${deviceId}`;
  return { id, title, absorbs: `named ${title}`, rows: [row] };
}

function relayRow(context: Context, current: Current): OverviewRow {
  return memberRow(context, current, "isOn", `Relay ${Number(memberOf(current.value, "channel"))}`);
}

function sensorRow(context: Context, current: Current): OverviewRow {
  const quantity = textIn(current.value, "quantity") ?? "value";
  const sensor = textIn(current.value, "sensor");
  const name = sensor === undefined ? quantity : `${quantity} (${sensor})`;
  return { ...memberRow(context, current, "value", name), isFolded: isDiagnostic(quantity) };
}

function memberRow(context: Context, current: Current, member: string, name: string): OverviewRow {
  const field = current.type.plots.root.children.get(member);
  const row = { ...fieldRow(context, current, field, capitalize(formatLine(name))), field: member };
  if (row.isOn === undefined) return row;
  const isOpening = openingClass.test(textIn(current.value, "deviceClass") ?? "");
  const [off, on] = isOpening ? ["Closed", "Open"] : ["Off", "On"];
  return { ...row, text: row.isOn ? on : off };
}
