/** The topics that the observers read, and their values as JSON. */
import { type Item, readingItem, typeOfTopic } from "../history.ts";

export const bubbleTopic = "dev.brewery.Bubble.json";
export const gravityTopic = "dev.brewery.Gravity.json";

/** Tools show a `Level` in tenths, as it is on the wire, so that type is not among these. */
export const keptTopics: readonly string[] = [
  "dev.brewery.SetPoint.json",
  "dev.brewery.Valve.json",
  "dev.brewery.Pressure.json",
  "dev.brewery.Heat.protobuf",
  gravityTopic,
  "plexo.devices.Reading.json",
];

export const recordedTopics: readonly string[] = [
  ...keptTopics,
  bubbleTopic,
  "dev.brewery.Sample.avro",
];

export function itemOf(topic: string, value: unknown, unit: string | undefined): Item {
  const type = typeOfTopic(topic);
  if (type === "Reading") return readingItem(value as never);
  const fields = value as Item & { tank: string };
  return { type, key: fields.tank, serial: fields.serial, value: fields.value, unit };
}
