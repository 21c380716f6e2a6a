/**
 * Reports the messages of `plexo send` that do not fit the schemas that subscribers announce.
 *
 * Every message is sent all the same, because some receivers announce nothing.
 */
import { CodecError, stringCodec } from "plexo";
import type { Misfit } from "../../../inspect/json-check.ts";
import { disputedIn } from "../../../inspect/schemas/leaves.ts";
import { payloadFormatOf } from "../../../inspect/schemas/payload-format.ts";
import type { Format } from "../../../server/catalog/format.ts";
import { reasonOf } from "../../../util/text/failure-reason.ts";
import type { Message } from "../../input/messages.ts";
import { report, type Shell } from "../../shell.ts";
import type { Subscriber, SubscriberDiscovery } from "./subscriber-discovery.ts";

/** What one subscriber's schema says of one message. */
interface Verdict {
  readonly subscriber: Subscriber;
  /** Why the subscriber may refuse the message; empty if the message fits. */
  readonly reasons: readonly string[];
  readonly isRefused: boolean;
  /** Absent if the schema has not decoded the message. */
  readonly reading?: { readonly format: Format; readonly value: unknown };
}

/** Further messages are only counted. */
const linesMax = 10;
/** The most subscribers, and the most schema violations, that one line names. */
const namedMax = 3;
/** Truncates a violation, because a key or a rule can be as long as the message or the schema. */
const misfitLengthMax = 200;

/** How far the sender may run ahead of the reports. A message counts as at least `messageBytesMin`. */
const backlogBytesMax = 1024 * 1024;
const messageBytesMin = 1024;

/** Whether the messages of a topic can be checked against a schema. */
export function isCheckable(topic: string): boolean {
  const { isDecodable, codecName } = payloadFormatOf(topic);
  return isDecodable && codecName !== stringCodec.name;
}

export class RefusalReporter {
  /** True once a message has violated the schema of every subscriber. */
  hasFailed = false;
  readonly #subscribers: SubscriberDiscovery;
  readonly #shell: Shell;
  readonly #isQuiet: boolean;
  /** The texts of the schemas that have turned out to be malformed or too slow. */
  readonly #unusable = new Set<string>();
  /** Resolves when all messages so far are reported, in order. */
  #reported: Promise<void> = Promise.resolve();
  #backlogBytes = 0;
  #lineCount = 0;
  #hasWarnedOfUnits = false;

  constructor(
    subscribers: SubscriberDiscovery,
    shell: Shell,
    { quiet }: { readonly quiet: boolean },
  ) {
    this.#subscribers = subscribers;
    this.#shell = shell;
    this.#isQuiet = quiet;
  }

  /**
   * Starts the check of a message. Waits only if too many are pending, because a worker thread tests
   * patterns, and is fast only in batches.
   * @param hasSchemaId Without one, no subscriber can notice another unit.
   */
  async check(message: Message, hasSchemaId: boolean): Promise<void> {
    const bytes = Math.max(message.payload.length, messageBytesMin);
    const verdicts = this.#judge(message.payload);
    this.#backlogBytes += bytes;
    this.#reported = this.#reported.then(async () => {
      await this.#conclude(message, await verdicts, hasSchemaId);
      this.#backlogBytes -= bytes;
    });
    if (this.#backlogBytes > backlogBytesMax) await this.#reported;
  }

  /** Completes the pending checks. */
  async end(): Promise<void> {
    await this.#reported;
    const count = this.#lineCount - linesMax;
    if (count > 0) report(this.#shell, `more messages that do not fit a schema: ${count}`);
  }

  async #conclude(
    { place, payload }: Message,
    firstVerdicts: readonly Verdict[],
    hasSchemaId: boolean,
  ): Promise<void> {
    let verdicts = firstVerdicts;
    if (!this.hasFailed && isRefusedByAll(verdicts)) {
      // A subscriber that accepts the message may not have described itself yet. The caller notices
      // an interruption by itself.
      await this.#subscribers.finishDiscovery().catch(() => {});
      verdicts = await this.#judge(payload);
    }
    if (verdicts.some(({ reasons }) => reasons.length > 0)) await this.#report(place, verdicts);
    if (!hasSchemaId) this.#warnOfUnits(place, verdicts);
  }

  #judge(payload: Uint8Array): Promise<readonly Verdict[]> {
    return Promise.all(this.#subscribers.all.map((each) => this.#judgeFor(each, payload)));
  }

  async #judgeFor(subscriber: Subscriber, payload: Uint8Array): Promise<Verdict> {
    const { name, schema } = subscriber;
    const unchecked = { subscriber, reasons: [], isRefused: false };
    if (schema === undefined || this.#unusable.has(schema.text)) return unchecked;
    let problem: string;
    try {
      const format = await this.#subscribers.readerOf(schema);
      if (typeof format !== "string") return await verdictOf(subscriber, format, payload);
      problem = format;
    } catch (cause) {
      problem = reasonOf(cause);
    }
    if (!this.#isQuiet && !this.#unusable.has(schema.text))
      report(this.#shell, `warning: the schema of ${name} cannot be used: ${problem}`);
    this.#unusable.add(schema.text);
    return unchecked;
  }

  async #report(place: string, verdicts: readonly Verdict[]): Promise<void> {
    const isByAll =
      isRefusedByAll(verdicts) && (this.hasFailed || !(await this.#subscribers.hasUnknown()));
    // The reason for the exit code is always printed.
    const isFirstFailure = isByAll && !this.hasFailed;
    this.hasFailed ||= isByAll;
    if (this.#isQuiet && !isByAll) return;
    if (!isFirstFailure) this.#lineCount += 1;
    if (!isFirstFailure && this.#lineCount > linesMax) return;
    const unfit = verdicts.filter((each) => each.reasons.length > 0);
    const names = listFirst(
      unfit.map(({ subscriber }) => subscriber.name),
      ", ",
    );
    const reasons = listFirst(
      unfit.flatMap((each) => each.reasons),
      "; ",
    );
    const fact = `${place} does not fit the schema of ${names}`;
    if (isByAll) report(this.#shell, `${fact}: ${reasons}`);
    else if (unfit.every(({ isRefused }) => isRefused))
      report(this.#shell, `warning: ${fact}, but may reach other subscribers: ${reasons}`);
    else report(this.#shell, `warning: ${names} may refuse ${place}: ${reasons}`);
  }

  #warnOfUnits(place: string, verdicts: readonly Verdict[]): void {
    if (this.#isQuiet || this.#hasWarnedOfUnits) return;
    if (new Set(verdicts.map(({ reading }) => reading?.format)).size < 2) return;
    const readings = verdicts.flatMap(({ subscriber, isRefused, reading }) => {
      if (isRefused || reading?.format.units === undefined) return [];
      try {
        return { subscriber, leaves: reading.format.leavesOf(reading.value) };
      } catch {
        // The schema is malformed.
        return [];
      }
    });
    const [name] = disputedIn(readings.map(({ leaves }) => leaves));
    if (name === undefined) return;
    this.#hasWarnedOfUnits = true;
    const units = readings.flatMap(({ subscriber, leaves }) => {
      const unit = leaves.find((leaf) => leaf.name === name)?.unit?.slice(0, misfitLengthMax);
      return unit === undefined ? [] : `${unit} for ${subscriber.name}`;
    });
    const fact = `the subscribers read ${name || "the value"} of ${place} in different units`;
    report(this.#shell, `warning: ${fact}: ${listFirst(units, ", ")}`);
  }
}

/** @throws {Error} (rejects) if the schema is malformed, or takes too long. */
async function verdictOf(
  subscriber: Subscriber,
  format: Format,
  payload: Uint8Array,
): Promise<Verdict> {
  try {
    // Rules that stay unchecked, such as refinements, would warn of valid messages.
    const { value, violations, doubts } = await format.judge(payload);
    const certain = violations.filter((each) => !each.hasFallback && !each.mayHaveFallback);
    const reasons = (certain.length > 0 ? certain : [...violations, ...doubts]).map(textOf);
    const isRefused = certain.length > 0 && !subscriber.isClient;
    return { subscriber, reasons, isRefused, reading: { format, value } };
  } catch (cause) {
    if (!(cause instanceof CodecError)) throw cause;
    // A subscriber of a binary format may read the message by the schema of its writer.
    const isRefused = format.schema?.notation === "json-schema" && !subscriber.isClient;
    return { subscriber, reasons: [textOf(undecodable(cause))], isRefused };
  }
}

/** A client receives only what its server has accepted, so the verdict of that server counts. */
function isRefusedByAll(verdicts: readonly Verdict[]): boolean {
  const programs = verdicts.filter(({ subscriber }) => !subscriber.isClient);
  return programs.length > 0 && programs.every(({ isRefused }) => isRefused);
}

function undecodable({ details: { pointer, reason }, message }: CodecError): Misfit {
  return {
    pointer: typeof pointer === "string" ? pointer : "",
    reason: `cannot be decoded: ${typeof reason === "string" ? reason : message}`,
  };
}

function textOf({ pointer, reason }: Misfit): string {
  const text = `${pointer === "" ? "the value" : pointer} ${reason}`;
  return text.length > misfitLengthMax ? `${text.slice(0, misfitLengthMax)}…` : text;
}

function listFirst(texts: readonly string[], separator: string): string {
  const distinct = [...new Set(texts)];
  const rest = distinct.length - namedMax;
  return distinct.slice(0, namedMax).join(separator) + (rest > 0 ? ` and ${rest} more` : "");
}
