/** The summaries of the rows in the tree. */
import type { RowId, RowSummary } from "../api.ts";
import { formatCount } from "../format.ts";
import { currentOf, type Reading } from "../history/line.ts";
import type { TypeHistory } from "../history/type-history.ts";
import type { Context } from "./context.ts";
import { entityNameOf, isDeviceCommand } from "./devices.ts";
import { groupsOf, pointsInForce } from "./durable-lines.ts";
import { rankedFields, statesOf } from "./fields.ts";
import { keyCountOf, linesAt, stalenessOf, unseenAt } from "./lines.ts";
import { isMisspelt } from "./near-names.ts";
import { chainsOf, type Piece, piecesOf } from "./pieces.ts";
import { endAtStale, pointsOf } from "./plot.ts";
import { readerOf } from "./readings.ts";
import { answerTopicOf, respondersOf } from "./requests.ts";
import { summaryOf } from "./summary.ts";

/** A sparkline covers a minute, or about this many readings of a slower sensor. */
const sparkReadingCount = 60;
const sparkPointCount = 30;

/** @param all The histories that a sparkline may reach into, with that of `context`. */
export function rowOf(
  context: Context,
  { topic, key }: RowId,
  wantedMs: number | undefined,
  all: readonly Context[],
): RowSummary {
  const atMs = context.momentOf(wantedMs);
  const type = context.pastOf(topic);
  const lines = type === undefined ? [] : linesAt(context, type, atMs, key);
  if (key === undefined) {
    const phrase =
      lines.length === 0 || type?.answerTopic ? phraseOf(context, topic, atMs) : undefined;
    if (phrase !== undefined) return phrase;
    if (type?.hasKeys === true)
      return { text: formatCount(keyCountOf(lines), "key"), tone: "note" };
  }
  const read = readerOf(context, topic, wantedMs);
  const reading = currentOf(
    lines.flatMap((line) => {
      const current = read(line);
      return current === undefined ? [] : { ...current, line };
    }),
  );
  if (type === undefined || reading === undefined) return { text: "no value", tone: "note" };
  const { line } = reading;
  const { text, unit, tone } = summaryOf(type, reading, atMs);
  return {
    text,
    ...(unit !== undefined && { unit }),
    tone,
    ...((reading.problem ?? unseenAt(context, type, wantedMs)) && { tone: "stale" }),
    ...(key !== undefined && entityNameOf(type, line, atMs)),
    ...sparkOf(all, type, reading, atMs),
  };
}

/** The text for a request type, or for a type without a value. */
function phraseOf(context: Context, topic: string, atMs: number): RowSummary | undefined {
  const type = context.typeOf(topic);
  if (type === undefined) return undefined;
  const { past, live } = type;
  if (answerTopicOf(type) !== undefined) {
    const [first, ...others] = respondersOf(context, type, atMs);
    if (first === undefined) {
      if (context.network === undefined) return { text: "request", tone: "note" };
      return { text: "nobody answers", tone: live?.senders.length ? "problem" : "note" };
    }
    const text = others.length === 0 ? `${first} answers` : `${others.length + 1} programs answer`;
    return { text, tone: "note" };
  }
  if (past !== undefined && past.messageCount > 0) return undefined;
  if (isDeviceCommand(topic)) return { text: "command", tone: "note" };
  const isOffline = live === undefined && context.network !== undefined;
  if (isOffline) return { text: "offline", tone: "note" };
  const hasSender = live === undefined ? past?.wasSent : live.senders.length > 0;
  if (hasSender) return { text: "no message yet", tone: "note" };
  // An alarm or a reply has no sender until its first message, so only a near name suggests a mistake.
  return { text: "nobody sends", tone: isMisspelt(context, topic) ? "problem" : "note" };
}

function sparkOf(
  all: readonly Context[],
  type: TypeHistory,
  { track, problem }: Reading,
  toMs: number,
): Pick<RowSummary, "spark" | "isStep"> {
  const { plotted, shown } = rankedFields(type);
  const [field] = plotted;
  const series =
    field === shown && field !== undefined ? track?.seriesAt(field.index, toMs) : undefined;
  if (field === undefined || track === undefined || series === undefined) return {};
  const query = { topic: type.topic, key: track.origin.key, field: field.path };
  const pieces = all
    .flatMap((context) => piecesOf(context, query, toMs))
    .filter((each) => each.field.kind === field.kind)
    // As in the plot, the senders of a durable value share one line.
    .filter((each) => type.kept?.isDurable || each.senderId === track.origin.sender.id);
  const isOwn = (chain: readonly Piece[]): boolean => chain.some((each) => each.series === series);
  const group = groupsOf(chainsOf(pieces)).find((each) => each.some(isOwn)) ?? [];
  const chain = group.find(isOwn);
  if (chain === undefined) return {};
  // A young type fills the whole width.
  const ageMs = toMs - Math.min(toMs, ...group.map(([first]) => first?.series.firstMs ?? toMs));
  const { usualMs } = chain.findLast((each) => each.track.count >= 5)?.track ?? track;
  const wanted = Math.round(Math.log2(Math.max(8, (sparkReadingCount * usualMs) / 7_500)));
  const fitting = Math.ceil(Math.log2(Math.max(1, ageMs / 7_500)));
  const widthMs = (7_500 * 2 ** Math.min(wanted, fitting)) / sparkPointCount;
  const fromMs = (Math.floor(toMs / widthMs) + 1 - sparkPointCount) * widthMs;
  const slots = Array.from({ length: sparkPointCount + 1 }, (): number[] => []);
  const states = [
    ...new Set(group.flat().flatMap((each) => statesOf(each.type, each.field) ?? [])),
  ];
  const span = { fromMs, toMs, widthMs };
  const points = pointsInForce(
    group.map((each) => ({ chain: each, ...pointsOf(each, span, states) })),
  );
  const last = chain.at(-1);
  if (last !== undefined) endAtStale(last, points, stalenessOf({ problem }));
  const { times, values: read } = points;
  for (const [at, timeMs] of times.entries()) {
    slots[Math.max(0, Math.floor((timeMs - fromMs) / widthMs) + 1)]?.push(read[at] ?? Number.NaN);
  }
  const lastMs = times.at(-1) ?? -Infinity;
  const endMs = !type.isKept && track.isOverdue(toMs - lastMs) ? lastMs : Infinity;
  let held = slots.shift()?.at(-1) ?? Number.NaN;
  const spark = slots.map((values, index) => {
    const value = index === slots.length - 1 ? (values.at(-1) ?? held) : farthestFrom(held, values);
    held = values.at(-1) ?? held;
    return fromMs + index * widthMs > endMs || Number.isNaN(value) ? null : value;
  });
  return { spark, ...((type.isKept || field.kind !== "number") && { isStep: true }) };
}

/** Of the extremes of an interval, the one that makes a spike visible. */
function farthestFrom(held: number, values: readonly number[]): number {
  const numbers = values.filter((value) => !Number.isNaN(value));
  if (numbers.length === 0) return values.length === 0 ? held : Number.NaN;
  return numbers.reduce((far, each) => (Math.abs(each - held) > Math.abs(far - held) ? each : far));
}
