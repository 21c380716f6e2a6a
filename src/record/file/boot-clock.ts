/**
 * A machine without a clock battery boots in the past, and gets the time later. The recorder marks that
 * step, and a recording moves the earlier events of the run when it reads them. No file is changed.
 */
import { stepMsMin } from "../../inspect/monitor/event-queue.ts";
import type { BootRun, MessageEvent, MonitorEvent } from "../../inspect/monitor/events.ts";
import { hasRecorderClock, type Moment, withoutStep } from "../moment.ts";
import type { DecodedChunk } from "./chunk-decoder.ts";
import type { FileIndex } from "./file-index.ts";
import type { Part } from "./part.ts";
import { listedMax, setClockMs } from "./periods.ts";

export interface BootStep extends BootRun {
  /** Of the first event after the step. */
  readonly timeMs: number;
  readonly stepMs: number;
}

/**
 * The longest time from a boot to the recorder's start, and from there to the step. A later step more
 * likely ends the pause of a virtual machine, whose clock was right before.
 */
const bootMsMax = 3_600_000;

/**
 * Whether the clock was behind until the step.
 * @param previousEndMs When the previous run has ended.
 */
export function wasBehind(step: BootStep, previousEndMs = 0): "certainly" | "probably" | "no" {
  const { isSet, startMs, timeMs, stepMs, uptimeMs = 0 } = step;
  if (!isSet) return "no";
  if (startMs < Math.max(setClockMs, previousEndMs)) return "certainly";
  return uptimeMs <= bootMsMax && timeMs - stepMs - startMs <= bootMsMax ? "probably" : "no";
}

/** One warning for all corrections of a clock that was only probably behind. */
export function warningOfGuesses(steps: readonly BootStep[]): string[] {
  if (steps.length === 0) return [];
  const moves = steps.slice(-listedMax).map(({ timeMs, stepMs }) => {
    const seconds = Math.round(stepMs / 1_000).toLocaleString("en-US");
    return `by ${seconds} s at ${new Date(timeMs).toJSON()}`;
  });
  const others = steps.length > listedMax ? ` (the last of ${steps.length} steps)` : "";
  return [
    `the clock was set ahead ${moves.join(", and ")}${others}, so the run's earlier events were moved by as much; that is right after a boot, but wrong after a pause of a virtual machine`,
  ];
}

/**
 * A writer repeats kept values after the step, where a reader cannot tell which clock has stamped them.
 *
 * The writer moves those send times, unless only the previous run's end shows that the step is a
 * correction. Readers do not use the rollups of the parts that they correct.
 */
export function correctMoment(moment: Moment, event: MonitorEvent): void {
  const { bootRun, timeMs, clockStepMs: stepMs = 0 } = event;
  if (bootRun !== undefined && wasBehind({ ...bootRun, timeMs, stepMs }) !== "no")
    moment.moveSendTimes(stepMs);
}

/**
 * Release 0.6 has marked no step. Its clock was behind if the missed readings precede the shutdown.
 *
 * The step must be in the run's first part, and that part must have late readings that seem to
 * precede the end of the previous run: by over half of the step, unless the run's start precedes it
 * too.
 */
export async function unmarkedStepOf(part: Part, previousEndMs = 0): Promise<BootStep | undefined> {
  const { late, periods, startMs } = part.own;
  const timeMs = periods[1]?.firstMs;
  if (timeMs === undefined || part.repeatsState || !late.hasLate) return undefined;
  const overlapMs = previousEndMs - (late.stretches[0]?.fromMs ?? 0);
  if (overlapMs <= 0) return undefined;
  for await (const { events } of part.chunksWhere(
    ({ firstMs }) => Math.abs(firstMs - timeMs) < 1,
  )) {
    const stepMs = events[0]?.clockStepMs ?? 0;
    // With a right clock, a backlog can begin just before the shutdown too. The step is then a wake.
    const explainsOverlap = startMs < previousEndMs || overlapMs > stepMs / 2;
    if (stepMs > 0 && explainsOverlap)
      return { isSet: true, startMs, partCount: 0, timeMs, stepMs };
  }
  return undefined;
}

/** For a time before the step. The limit keeps the order, although the step is rounded. */
export function correctedTime(timeMs: number, step: BootStep): number {
  return Math.min(timeMs + step.stepMs, step.timeMs);
}

export function correctedIndex(index: FileIndex, step: BootStep): FileIndex {
  // A step begins a chunk. The index has rounded times.
  const after = index.chunks.findIndex(({ firstMs }) => firstMs > step.timeMs - 1);
  const endOffset = index.chunks[after]?.offset ?? Infinity;
  const chunks = index.chunks.map((place, at) => {
    if (after >= 0 && at >= after) return place;
    const [firstMs, lastMs] = [
      correctedTime(place.firstMs, step),
      correctedTime(place.lastMs, step),
    ];
    return { ...place, firstMs, lastMs, isBehind: true };
  });
  const checkpoints = index.checkpoints.filter(({ offset }) => offset > endOffset);
  return { ...index, chunks, checkpoints };
}

/** A chunk after the step only loses the report of that step. */
export function correctedChunk(
  chunk: DecodedChunk,
  step: BootStep,
  isBehind = false,
): DecodedChunk {
  const repeated = new Set<MonitorEvent>();
  const events = chunk.events.map((given) => {
    if (given.clockStepMs !== undefined && given.timeMs === step.timeMs) return withoutStep(given);
    const event = isBehind ? correctedEvent(given, step) : given;
    if (chunk.repeated.has(given)) repeated.add(event);
    return event;
  });
  return { events, repeated };
}

function correctedEvent(event: MonitorEvent, step: BootStep): MonitorEvent {
  const timeMs = correctedTime(event.timeMs, step);
  // The time of a restored value is from an earlier run.
  if ("sinceMs" in event && event.sinceMs !== undefined && event.status !== "restored")
    return { ...event, timeMs, sinceMs: correctedTime(event.sinceMs, step) };
  if (event.kind === "loss" && event.periodMs !== undefined) {
    const [fromMs, toMs] = event.periodMs;
    return { ...event, timeMs, periodMs: [correctedTime(fromMs, step), correctedTime(toMs, step)] };
  }
  if (event.kind === "message") return { ...withCorrectedStamps(event, step), timeMs };
  return { ...event, timeMs };
}

/**
 * The clock of a stream or a sender that agrees with the wrong one is just as wrong.
 *
 * `storedAtMs` moves only if it is within a second of `timeMs`, as with a stream on the same
 * machine. `sentAtMs` moves only if it is within a second of `timeMs` minus the age, as with a
 * server's clients, and never in a snapshot.
 */
function withCorrectedStamps(given: MessageEvent, { stepMs }: BootStep): MessageEvent {
  const { timeMs, storedAtMs, sentAtMs } = given;
  const event = { ...given };
  if (storedAtMs !== undefined && Math.abs(storedAtMs - timeMs) < stepMsMin)
    event.storedAtMs = storedAtMs + stepMs;
  if (sentAtMs !== undefined && hasRecorderClock(given)) event.sentAtMs = sentAtMs + stepMs;
  return event;
}
