/** The last value of each key or sender. */
import type { Content, Input, ValueEntry, Values } from "../../api.ts";
import { madeMsOf } from "../history/line.ts";
import { contentReader } from "./content.ts";
import type { Context } from "./context.ts";
import { entityNameOf } from "./devices.ts";
import { rankedFields } from "./fields.ts";
import { linesAt, stalenessOf } from "./lines.ts";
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
  const entries = shown.flatMap((line): ValueEntry | [] => {
    const reading = line.readingAt(atMs);
    if (reading === undefined) return [];
    const { message, source } = reading;
    const { text, unit, exactText } = summaryOf(type, line, reading, atMs);
    const senderName = context.nameOf(source.sender.id);
    const stale = stalenessOf(reading);
    const madeMs = message && madeMsOf(message);
    const arrivedMs = message?.timeMs ?? line.series[mainIndex]?.at(atMs)?.timeMs ?? source.firstMs;
    return {
      ...(line.key !== undefined && { key: line.key }),
      ...entityNameOf(type, line, atMs),
      text,
      ...(unit !== undefined && { unit }),
      ...(exactText !== undefined && { exactText }),
      content: message === undefined ? dropped : contentOf(message),
      ...(senderName !== undefined && { senderName }),
      timeMs: madeMs ?? arrivedMs,
      ...(message !== undefined && madeMs === undefined && { isAgeUnknown: true }),
      ...(stale && { stale }),
    };
  });
  return { entries, totalCount: lines.length };
}
