/** Reads one or more files as one recording. */

import type { MonitorEvent } from "../../inspect/monitor/events.ts";
import { nextImmediate } from "../../io/immediate.ts";
import { fileExists, siblingsOf } from "../../io/large-file.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { ClosedError, StoreError, UsageError } from "../../util/errors.ts";
import { isGone } from "../moment.ts";
import { RecordedSchemas } from "../recorded-schemas.ts";
import { lateStretchesOf } from "../send-order/late-reader.ts";
import { type Batches, type Chunks, SendOrder } from "../send-order/send-order.ts";
import { type BootStep, unmarkedStepOf, warningOfGuesses, wasBehind } from "./boot-clock.ts";
import { asClosed, breaksOf, eventsBetween, warningOfBreaks } from "./break.ts";
import { loadZstd } from "./compression.ts";
import { Contents } from "./contents.ts";
import type { Stretch } from "./late-index.ts";
import { Part, type PartChunk } from "./part.ts";
import { parsePartPath, partPath } from "./part-names.ts";
import { credibleSpanOf, overlaps, rangeOf, warningOfSteps } from "./periods.ts";
import { flatten, Selection } from "./selection.ts";
import type {
  OpenRecordingOptions,
  RecordedPeriod,
  Recording,
  RecordingEventsOptions,
  RecordingInfo,
} from "./types.ts";

/**
 * Opens a recording, also one that is cut or still being written. Several files are read as one, and so
 * are the parts of a rotating recorder if you give the name that the recorder got.
 * @throws {StoreError} if a file cannot be read, is not a recording, or has a later format.
 * @throws {UsageError} if the files overlap in time.
 */
export async function openRecording(
  pathOrPaths: string | readonly string[],
  options: OpenRecordingOptions = {},
): Promise<Recording> {
  checkOptions("openRecording", options, {
    verify: "a boolean",
    span: "a function",
    earlier: "an object",
    signal: "an AbortSignal",
  });
  const given = [pathOrPaths].flat();
  if (given.length === 0 || given.some((path) => typeof path !== "string")) {
    throw wrongArgument("the path of a recording", pathOrPaths, "a string, or a list of strings");
  }
  const zstd = await loadZstd();
  const parts: Part[] = [];
  const known = PartsRecording.completePartsOf(options.earlier);
  const warnings: string[] = [];
  const unreadable: StoreError[] = [];
  const open = async (path: string, isNewest = false): Promise<Part[]> => {
    try {
      return [await Part.open(path, zstd, options, isNewest)];
    } catch (error) {
      if (given.includes(path) || !(error instanceof StoreError)) throw error;
      // A running recorder deletes its oldest parts.
      if (await fileExists(path)) unreadable.push(error);
      return [];
    }
  };
  for (const name of given) {
    // A part has no parts, and a shell may pass thousands of them from one directory.
    const partPaths = parsePartPath(name) === undefined ? await partPathsOf(name) : [];
    const isFile = partPaths.length === 0 || (await fileExists(name));
    const hidden = isFile ? partPaths.filter((path) => !given.includes(path)) : [];
    if (hidden.length > 0) {
      warnings.push(
        `${name} is a file, so the parts of that name, such as ${hidden[0]}, are not read; rename the file to read them`,
      );
    }
    const paths = isFile ? [name] : partPaths.sort();
    for (const path of paths) {
      const part = known.get(path);
      if (part !== undefined) {
        parts.push(part);
        continue;
      }
      // Opening a complete part blocks.
      if (parts.length % 4 === 3) await nextImmediate();
      options.signal?.throwIfAborted();
      const maySkip = options.span !== undefined && !options.verify && path !== paths.at(-1);
      const outline = maySkip && (await Part.outline(path, zstd));
      const isNewest = name === given.at(-1) && path === paths.at(-1);
      parts.push(...(outline ? [outline] : await open(path, isNewest)));
    }
  }
  const guesses = new Map<number, BootStep>();
  await correctBootClocks(parts, guesses);
  putInOrder(parts);
  // Opening a part can change the times, and with them the span.
  while (options.span !== undefined && parts.some(({ isOutline }) => isOutline)) {
    const span = options.span(new PartsRecording(parts, [], true).info);
    Selection.check(span);
    const wanted = new Set(partsFor(parts, span).map(({ at }) => at));
    for (const [at, { mayHideLate, all }] of parts.entries()) {
      if (mayHideLate && all.endMs >= (span.fromMs ?? 0)) wanted.add(at);
    }
    if (!parts.some(({ isOutline }, at) => isOutline && wanted.has(at))) break;
    for (const [at, part] of parts.splice(0).entries()) {
      if (at % 64 === 63) await nextImmediate();
      parts.push(...(part.isOutline && wanted.has(at) ? await open(part.file.path) : [part]));
    }
    await correctBootClocks(parts, guesses);
  }
  warnings.push(...warningOfGuesses([...guesses.values()]));
  // One bad part must not cost the whole log.
  if (parts.length === 0 && unreadable[0] !== undefined) throw unreadable[0];
  for (const { message } of unreadable) warnings.push(`a part is left out: ${message}`);
  return new PartsRecording(parts, warnings, unreadable.length === 0);
}

async function partPathsOf(path: string): Promise<string[]> {
  return (await siblingsOf(path)).filter((each) => {
    const number = parsePartPath(each)?.number;
    return number !== undefined && partPath(path, number) === each;
  });
}

/** By how much the number of `part` exceeds that of `other`; undefined unless they are siblings. */
function distance(other: Part | undefined, { name }: Part): number | undefined {
  return name && other?.name?.stem === name.stem ? name.number - other.name.number : undefined;
}

/** @param guesses Collects the uncertain corrections, by the time of their step. */
async function correctBootClocks(
  parts: readonly Part[],
  guesses: Map<number, BootStep>,
): Promise<void> {
  for (const [at, last] of parts.entries()) {
    const before = distance(parts[at - 1], last) === 1 ? parts[at - 1] : undefined;
    const step = last.own.bootStep ?? (await unmarkedStepOf(last, before?.all.endMs));
    if (step === undefined) continue;
    const previous = parts.find((part) => distance(part, last) === step.partCount + 1);
    const verdict = wasBehind(step, previous?.all.endMs);
    if (verdict === "no") continue;
    if (verdict === "probably") guesses.set(step.timeMs, step);
    for (const part of parts) {
      const count = part === last ? 0 : (distance(part, last) ?? -1);
      if (count >= 0 && count <= step.partCount) await part.correct(step);
    }
  }
}

function putInOrder(parts: Part[]): void {
  // The numbers hold even if the clock was set back between two runs of a recorder.
  const areSiblings = parts.every((part) => distance(parts[0], part) !== undefined);
  parts.sort((one, other) => {
    return (areSiblings ? 0 : one.all.endMs - other.all.endMs) || (distance(other, one) ?? 0);
  });
  const filled = parts.filter(({ all }) => !all.isEmpty);
  for (const [at, part] of filled.entries()) {
    const before = filled[at - 1];
    if (before === undefined) continue;
    const paths = [before.file.path, part.file.path];
    if (
      paths[0] === paths[1] ||
      (!areSiblings && (part.all.periods.at(-1)?.firstMs ?? 0) < before.all.endMs)
    ) {
      const message = `${paths.join(" and ")} overlap in time; open them separately`;
      throw new UsageError(message, { details: { paths } });
    }
  }
}

function warningsBetween(before: Part | undefined, part: Part): string[] {
  const missingCount = (distance(before, part) ?? 1) - 1;
  if (missingCount <= 0) return [];
  const parts = missingCount === 1 ? "1 part is" : `${missingCount} parts are`;
  return [`${parts} missing before ${part.file.path}`];
}

/** Each part begins with the state, so the parts outside the span are not needed. */
function partsFor(
  parts: readonly Part[],
  { fromMs = 0, toMs = Number.POSITIVE_INFINITY }: RecordingEventsOptions,
): { part: Part; at: number }[] {
  const filled = parts.flatMap((part, at) => (part.all.isEmpty ? [] : { part, at }));
  const periods = filled.flatMap((each) => each.part.all.periods.map((one) => ({ ...one, each })));
  const span = { fromMs, toMs };
  const [first] = rangeOf(periods, span);
  const wanted = periods.filter((period, at) => {
    // The span may begin in the pause before a part.
    const isBefore = at === first - 1 && period.lastMs < fromMs;
    if (isBefore) return (periods[first]?.firstMs ?? fromMs) >= fromMs;
    return at === first || overlaps(period, span);
  });
  const found = [...new Set(wanted.map(({ each }) => each))];
  // A break after the last part begins within the span.
  const last = found.at(-1);
  const next = last && last.part.all.endMs <= toMs && filled[filled.indexOf(last) + 1];
  return next ? [...found, next] : found;
}

/** The first period begins with the earliest message that it has received, as from a stream's backlog. */
function withBacklog(
  [first, ...rest]: readonly RecordedPeriod[],
  late: readonly Stretch[],
): RecordedPeriod[] {
  if (first === undefined) return [];
  const own = late.filter(({ firstMs }) => firstMs >= first.firstMs && firstMs <= first.lastMs);
  const firstMs = own.reduce((least, { fromMs }) => Math.min(least, fromMs), first.firstMs);
  return [{ ...first, firstMs }, ...rest];
}

async function* withoutRepeated(chunks: AsyncIterable<PartChunk>): AsyncGenerator<PartChunk> {
  for await (const chunk of chunks) {
    const { events, repeated } = chunk;
    yield repeated.size > 0
      ? { ...chunk, events: events.filter((each) => !repeated.has(each)) }
      : chunk;
  }
}

async function* eventsOf(chunks: Chunks): AsyncGenerator<readonly MonitorEvent[]> {
  for await (const { events } of chunks) yield events;
}

class PartsRecording implements Recording {
  readonly info: RecordingInfo;
  readonly #parts: readonly Part[];
  readonly #readers = new Set<AsyncGenerator>();
  #isClosed = false;

  constructor(parts: readonly Part[], warnings: readonly string[], areAllReadable: boolean) {
    this.#parts = parts;
    const contents = new Contents();
    for (const [at, part] of parts.entries())
      contents.merge(this.#follows(at) ? part.own : part.all);
    const files = parts.flatMap(({ file, isOutline }) => (isOutline ? [] : file));
    const { info } = contents;
    const last = parts.findLast(({ all }) => !all.isEmpty);
    const remaining = new Set(last?.all.info.programs.map(({ id }) => id));
    const late = lateStretchesOf(parts);
    const breaks = breaksOf(parts, late);
    const periods = withBacklog(info.periods, late);
    this.info = {
      ...info,
      periods,
      ...credibleSpanOf(periods),
      programs: info.programs.map((each) =>
        isGone(each) || remaining.has(each.id) ? each : asClosed(each),
      ),
      byteCount: files.reduce((sum, { byteCount }) => sum + byteCount, 0),
      isComplete: areAllReadable && files.every(({ isComplete }) => isComplete),
      files,
      breaks,
      warnings: [
        ...warnings,
        ...parts.flatMap((part, at) => warningsBetween(parts[at - 1], part)),
        ...warningOfSteps(info.periods),
        ...warningOfBreaks(breaks),
      ],
    };
  }

  /** By their paths. */
  static completePartsOf(recording: Recording | undefined): Map<string, Part> {
    const parts = recording instanceof PartsRecording ? recording.#parts : [];
    const complete = parts.filter(({ file, isOutline }) => file.isComplete && !isOutline);
    return new Map(complete.map((part) => [part.file.path, part]));
  }

  get rolledUpCount(): number {
    return this.#parts.reduce((sum, part) => sum + (part.hasRollup ? part.own.messageCount : 0), 0);
  }

  events(options: RecordingEventsOptions = {}): AsyncIterable<MonitorEvent> {
    return flatten(this.batches(options));
  }

  batches(options: RecordingEventsOptions = {}): AsyncIterable<readonly MonitorEvent[]> {
    Selection.check(options);
    this.#checkOpen();
    if (partsFor(this.#parts, options).some(({ part }) => part.isOutline)) {
      throw new UsageError("these times exceed the span for which the recording was opened");
    }
    return {
      [Symbol.asyncIterator]: () => {
        const reader: AsyncGenerator<MonitorEvent[]> = this.#read(options, () => {
          this.#readers.delete(reader);
        });
        this.#readers.add(reader);
        return {
          next: async () => {
            const result = await reader.next();
            // A reader that close() has ended must not look like the end of the recording.
            this.#checkOpen();
            return result;
          },
          return: () => reader.return(undefined),
        };
      },
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#readers].map((reader) => reader.return(undefined)));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async *#read(options: RecordingEventsOptions, onEnd: () => void): AsyncGenerator<MonitorEvent[]> {
    const { fromMs, toMs = Number.POSITIVE_INFINITY } = options;
    const selection = new Selection(options, this.info.periods.length > 1);
    const wanted = partsFor(this.#parts, options);
    const schemas = new RecordedSchemas();
    const span = { fromMs: fromMs ?? 0, toMs };
    const order =
      options.bySendTime && this.#parts.some(({ own }) => own.late.hasLate)
        ? new SendOrder(
            this.#parts,
            this.info,
            span,
            (event) => selection.isWanted(event),
            options.rollups,
          )
        : undefined;
    async function* selected(batches: Batches): AsyncGenerator<MonitorEvent[]> {
      for await (const events of schemas.complete(batches)) {
        const batch = selection.select(events);
        if (batch.length > 0) yield batch;
      }
    }
    let before: Part | undefined;
    try {
      this.#checkOpen();
      for (const [index, { part, at }] of wanted.entries()) {
        const follows = before !== undefined && before === this.#parts[at - 1] && this.#follows(at);
        // After a part that was deleted, the reader lacks the state.
        const skipsRepeated = follows && before?.isDeleted === false;
        if (before !== undefined && !(skipsRepeated && part.repeatsState)) {
          options.onBreak?.(before.all.endMs);
          const between = await eventsBetween(before, part);
          yield* selected(order?.mergeBreak(between, before, part) ?? [between]);
        }
        const mayRollUp =
          (skipsRepeated || !part.repeatsState) &&
          part.all.firstMs >= Math.max(span.fromMs, before?.all.endMs ?? 0) &&
          part.all.lastMs <= toMs;
        before = part;
        const isLast = index === wanted.length - 1;
        if (isLast && index > 0 && !part.all.periods.some((each) => overlaps(each, span))) break;
        // The selection needs the state at the end of a part that it leaves early.
        const chunks = part.chunks(index === 0 ? fromMs : undefined, toMs, !isLast);
        const rollup = mayRollUp && options.rollups && (await part.rollup(options.rollups));
        const own = skipsRepeated ? withoutRepeated(chunks) : chunks;
        const usesRollup = rollup && order?.canMerge(rollup, part) !== false;
        const recorded = usesRollup ? [{ events: rollup, setBackCount: 0 }] : own;
        yield* selected(order?.merge(recorded, part) ?? eventsOf(recorded));
      }
      if (order !== undefined) yield* selected(order.finish());
      const rest = selection.finish();
      if (rest.length > 0) yield rest;
    } finally {
      onEnd();
    }
  }

  /** Whether the previous part has all that led to the state at the start of this one. */
  #follows(at: number): boolean {
    const [before, part] = [this.#parts[at - 1], this.#parts[at]];
    if (before === undefined || part === undefined || before.wasCut) return false;
    return distance(before, part) === 1;
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new ClosedError("the recording is closed");
  }
}
