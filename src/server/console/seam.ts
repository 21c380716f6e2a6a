/** Joins a log and the network, so that each message is in exactly one of them. */
import type { MessageEvent, MonitorEvent, StatusEvent } from "plexo/monitor";
import type { History } from "./history/index.ts";
import type { Source } from "./history/source.ts";
import { seamMs } from "./queries/pieces.ts";
import type { RecordingLoader, Rollups, Seam, Span } from "./recording-loader.ts";

/** The logger and the console receive a message at slightly different times. */
const jitterMs = 20;

/** The network provides a sender's key from the first message on that the console has received. */
export function seamOf(live: () => History, timeMs: number): Seam {
  const sourceOf = ({ topic, key, sender }: MessageEvent | StatusEvent): Source | undefined => {
    const lines = live().types.get(topic)?.lines;
    const id = key ?? lines?.senders.get(sender);
    return id === undefined
      ? undefined
      : lines?.get(id)?.sources.find((each) => each.sender.id === sender);
  };
  const isLive = (event: MonitorEvent): boolean => {
    if (event.timeMs < timeMs - seamMs || event.kind === "type") return false;
    if (event.kind === "loss") return event.timeMs >= timeMs;
    if (event.kind === "program") return event.timeMs >= timeMs && event.status !== "running";
    const source = sourceOf(event);
    if (source === undefined) {
      // The live plot still has the readings of a forgotten source, such as an earlier run of a cron job.
      const fromMs = live().types.get(event.topic)?.lines.forgottenFromMs ?? Infinity;
      return event.timeMs >= fromMs - jitterMs;
    }
    const isLater = event.timeMs >= source.firstMs - jitterMs;
    // Like a status, because without its status a snapshot would pass as fresh.
    if (isLater && event.kind === "message" && event.role === "snapshot") return true;
    const sequence = event.kind === "message" ? event.sequence : undefined;
    if (sequence !== undefined && source.firstSequence !== undefined)
      return sequence >= source.firstSequence;
    return isLater;
  };
  return { timeMs, isLive };
}

/** The events of a span in time order: those of the log, and then those of the network. */
export async function* joinedEvents(
  log: RecordingLoader | undefined,
  live: readonly History[],
  span: Span,
  topics: readonly string[] | undefined,
  rollups?: Rollups,
): AsyncGenerator<MonitorEvent> {
  const { fromMs, toMs } = span;
  const reached = live.filter(
    ({ firstMs = Infinity, endMs }) => firstMs <= toMs && endMs >= fromMs,
  );
  const streams = reached.map((history) => history.events(fromMs, toMs));
  const seamStartMs = (reached[0]?.firstMs ?? Infinity) - seamMs;
  /** The last event of each kept value. The network repeats a message as a snapshot. */
  const logged = new Map<string, MessageEvent | StatusEvent>();
  const kept = new Set([...(reached[0]?.types ?? [])].flatMap(([id, it]) => (it.isKept ? id : [])));
  const idOf = (it: MessageEvent | StatusEvent): string => `${it.topic} ${it.sender} ${it.key}`;
  let isGap = false;
  const statusOf = ({ timeMs, topic, key, sender }: MessageEvent | StatusEvent) =>
    ({ kind: "status", timeMs, topic, key, sender, status: "fresh", sinceMs: undefined }) as const;
  const late: MonitorEvent[] = [];
  if (log !== undefined && fromMs <= log.span.toMs) {
    const logSpan = { fromMs, toMs: Math.min(toMs, log.span.toMs) };
    for await (const batch of log.batches(logSpan, topics, rollups)) {
      for (const event of batch) {
        if (event.kind === "type" && event.kept !== undefined) kept.add(event.topic);
        if (event.kind === "message" && event.role === "snapshot") kept.add(event.topic);
        if (event.kind === "message" && kept.has(event.topic)) logged.set(idOf(event), event);
        if (event.kind === "status") logged.set(idOf(event), event);
        if (event.timeMs < seamStartMs) yield event;
        else late.push(event);
      }
    }
    // Nobody has seen whether the kept values held between the log and the network.
    const timeMs = logSpan.toMs;
    isGap = live.length > 0 && timeMs < toMs && (live[0]?.firstMs ?? toMs) > timeMs + seamMs;
    for (const last of isGap ? logged.values() : []) {
      if (last.kind === "status" && last.status !== "fresh") continue;
      yield { ...statusOf(last), timeMs, status: "connection-lost", sinceMs: timeMs };
    }
  }
  late.reverse();
  for (const stream of streams) {
    for (const event of stream) {
      for (let next = late.at(-1); next && next.timeMs <= event.timeMs; next = late.at(-1)) {
        yield next;
        late.pop();
      }
      const isSnapshot = event.kind === "message" && event.role === "snapshot";
      const last = isSnapshot && event.sequence !== undefined ? logged.get(idOf(event)) : undefined;
      if (!(isSnapshot && last?.kind === "message" && last.sequence === event.sequence))
        yield event;
      else if (isGap && stream === streams[0]) yield statusOf(event);
    }
  }
  yield* late.reverse();
}
