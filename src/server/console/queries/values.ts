/** The last value of each key or sender. */
import type { Content, Input, ValueEntry, Values } from "../api.ts";
import type { StoredMessage } from "../history/chunk.ts";
import type { Reading } from "../history/line.ts";
import { byKey } from "../history/lines.ts";
import { textOf } from "../history/plots.ts";
import type { TypeHistory } from "../history/type-history.ts";
import { contentReader } from "./content.ts";
import type { Context } from "./context.ts";
import { entityNameOf } from "./devices.ts";
import { rankedFields } from "./fields.ts";
import { labelOf, linesAt, stalenessOf, unseenAt } from "./lines.ts";
import { readerOf } from "./readings.ts";
import { summaryOf } from "./summary.ts";

const dropped: Content = {
  kind: "bytes",
  byteCount: 0,
  hex: "",
  why: "the console has dropped this message to save memory",
};

export function values(context: Context, query: Input<"values">): Values {
  const type = context.pastOf(query.topic);
  if (type === undefined) return { entries: [], totalCount: 0 };
  const atMs = context.momentOf(query.atMs);
  const lines = linesAt(context, type, atMs, query.key);
  const contentOf = contentReader(type);
  const mainIndex = rankedFields(type).plotted[0]?.index ?? -1;
  const shown = type.hasKeys ? lines.slice(0, query.limit) : lines.slice(-query.limit);
  const read = readerOf(context, query.topic, query.atMs);
  const cards = shown.flatMap((line) => {
    const reading = read(line);
    if (reading === undefined) return [];
    return split(type, reading, query.by, atMs).map((part) => ({ line, ...part }));
  });
  const entries = cards.slice(0, query.limit).map(({ line, reading, label }): ValueEntry => {
    const { message, source, track } = reading;
    const { text, unit, exactText } = summaryOf(type, reading, atMs, query.field);
    const entity = entityNameOf(type, line, atMs);
    const senderName = context.nameOf(source.sender.id);
    const stale = stalenessOf(reading) ?? unseenAt(context, type, query.atMs);
    const sentMs = message && sentMsOf(message);
    const arrivedMs =
      message?.timeMs ?? track?.series[mainIndex]?.at(atMs)?.timeMs ?? source.firstMs;
    return {
      ...(line.key !== undefined && { key: line.key }),
      ...entity,
      ...(label !== undefined && { name: labelOf(entity.name ?? line.key, label) }),
      text,
      ...(unit !== undefined && { unit }),
      ...(exactText !== undefined && { exactText }),
      content: message === undefined ? dropped : contentOf(message),
      ...(senderName !== undefined && { senderName }),
      timeMs: sentMs ?? arrivedMs,
      ...(message !== undefined && sentMs === undefined && { isAgeUnknown: true }),
      ...(stale && { stale }),
    };
  });
  return { entries, totalCount: lines.length + cards.length - shown.length };
}

/** When a value was sent. Undefined for a snapshot without a timestamp, which may be of any age. */
export function sentMsOf({ role, timeMs, sentAtMs }: StoredMessage): number | undefined {
  if (role !== "snapshot") return timeMs;
  return sentAtMs === undefined ? undefined : Math.min(sentAtMs, timeMs);
}

/** The last reading of a sender for each value of the text field `by`. */
function split(
  type: TypeHistory,
  reading: Reading,
  by: string | undefined,
  atMs: number,
): readonly { readonly reading: Reading; readonly label?: string }[] {
  const field = type.plots.fields.find(({ path }) => path === by);
  const parts = field && reading.track?.texts.get(field);
  if (field === undefined || parts === undefined) return [{ reading }];
  if (typeof parts === "string") return [{ reading, label: parts }];
  const { source } = reading;
  const hasText = ({ payload, format }: StoredMessage, text: string): boolean => {
    try {
      return textOf(field, format.decoding?.decoder?.toValue(payload)) === text;
    } catch {
      // The list of messages shows the reason.
      return text === "";
    }
  };
  return [...parts.keys()].sort(byKey).flatMap((label) => {
    const track = parts.get(label);
    const times = track?.allSeries.map((series) => series.lastValueAt(atMs)?.timeMs ?? -Infinity);
    const timeMs = track && track.lastMs <= atMs ? track.lastMs : Math.max(...(times ?? []));
    if (timeMs === -Infinity) return [];
    for (const message of type.log.backwards(timeMs)) {
      if (message.timeMs < timeMs) break;
      if (message.source !== source || !hasText(message, label)) continue;
      return { label, reading: { ...reading, track, message } };
    }
    return { label, reading: { ...reading, track, message: undefined } };
  });
}
