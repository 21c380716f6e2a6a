/** What the console knows about the types of `plexo/mqtt`. */

import { formatLine } from "../format.ts";
import type { Line } from "../history/line.ts";
import { memberOf } from "../history/schema-hints.ts";
import type { TypeHistory } from "../history/type-history.ts";
import { isHuge } from "./content.ts";

const entityTopic = /^plexo\.devices\.(?:Reading|Flag|Text|Entity)\.json$/;
const commandTopic = /^plexo\.devices\.(?:Press|Set\w+)\.json$/;

const names = new WeakMap<Line, { lastMs: number; name: string | undefined }>();

/** A bridge subscribes to every command, although most networks never send one. */
export function isDeviceCommand(topic: string): boolean {
  return commandTopic.test(topic);
}

/** The name of a discovered entity, whose key is often only a hardware address. */
export function entityNameOf(type: TypeHistory, line: Line, atMs: number): { name?: string } {
  const message = entityTopic.test(type.topic) ? line.readingAt(atMs)?.message : undefined;
  if (message === undefined || isHuge(message)) return {};
  try {
    const value = message.format.decoding?.decoder?.toValue(message.payload);
    const name = memberOf(value, "name");
    return typeof name === "string" && name.trim() !== "" ? { name: formatLine(name) } : {};
  } catch {
    // The key is shown instead, and the list of messages has the reason.
    return {};
  }
}

/** The present names. A search polls them, so only changed entities are decoded again. */
export function entityNamesOf(type: TypeHistory): readonly string[] {
  if (!entityTopic.test(type.topic)) return [];
  return type.lines.unsorted.flatMap((line) => {
    if (!line.existsAt(Infinity)) return [];
    let known = names.get(line);
    if (known?.name === undefined || known.lastMs !== line.lastMs) {
      known = { lastMs: line.lastMs, name: entityNameOf(type, line, Infinity).name };
      names.set(line, known);
    }
    return known.name ?? [];
  });
}
