/**
 * Reports the messages of `plexo send` that subscribers refuse as invalid.
 *
 * A schema can be stricter than the check behind it: `z.coerce.number()` and `z.number()` have the same
 * JSON Schema. And some receivers announce nothing. So every message is sent, and one that violates a
 * schema counts as refused only when the counters of that subscriber confirm it.
 */
import { CodecError, stringCodec } from "plexo";
import type { TypeListener } from "plexo/network";
import type { Misfit } from "../../../inspect/json-check.ts";
import { disputedIn } from "../../../inspect/schemas/leaves.ts";
import { payloadFormatOf } from "../../../inspect/schemas/payload-format.ts";
import type { Format } from "../../../server/catalog/format.ts";
import { reasonOf } from "../../../util/text/failure-reason.ts";
import type { Message } from "../../input/messages.ts";
import { report, type Shell } from "../../shell.ts";
import type { SubscriberDiscovery } from "./subscriber-discovery.ts";
import { SubscriberModel, type Verdict } from "./subscriber-model.ts";

interface Target {
  readonly listener: TypeListener;
  readonly subscriber: SubscriberModel;
  /**
   * A string is the reason why the subscriber's schema cannot be read; undefined if it announces
   * none.
   */
  readonly reader: Format | string | undefined;
}

/** One message at one subscriber. */
interface Delivery extends Target {
  misfits: readonly Misfit[];
  /** Undefined while the verdict is pending. */
  verdict: Verdict | undefined;
}

/** Further messages are only counted. */
const linesMax = 10;
/** The most subscribers, and the most schema violations, that one line names. */
const namedMax = 3;
/** Truncates a violation, because a key or a rule can be as long as the message or the schema. */
const misfitLengthMax = 200;
const pollMs = 100;

/** Whether the messages of a topic can be checked against a schema. */
export function isCheckable(topic: string): boolean {
  const { isDecodable, codecName } = payloadFormatOf(topic);
  return isDecodable && codecName !== stringCodec.name;
}

export class RefusalReporter {
  /** True once every subscriber has refused one message. */
  hasFailed = false;
  readonly #subscribers: SubscriberDiscovery;
  readonly #shell: Shell;
  readonly #isQuiet: boolean;
  /** The listeners from which `#targets` was built. */
  #listeners: readonly TypeListener[] = [];
  #targets: readonly Target[] = [];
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

  /** Calls `transmit`, and reports if subscribers refuse the message. @throws {Interruption} */
  async watch({ place, payload }: Message, transmit: () => Promise<void>): Promise<void> {
    const subscribers = this.#subscribers;
    if (subscribers.listeners !== this.#listeners) await this.#update();
    let deliveries = this.#predict(payload);
    if (deliveries.some(isPending)) {
      await subscribers.finishDiscovery();
      await this.#update();
      deliveries = this.#predict(payload);
    }
    const awaited = deliveries.filter(isPending);
    for (const { listener, subscriber } of awaited) {
      subscriber.catchUp(listener, subscribers.refusedCountOf(listener.node));
    }
    await transmit();
    if (awaited.length > 0) await this.#awaitVerdicts(awaited);
    for (const { listener, subscriber, verdict = "unknown" } of deliveries) {
      subscriber.count(listener, verdict);
    }
    for (const each of deliveries) if (each.verdict !== "accepted") await recheck(each, payload);
    if (deliveries.some(({ verdict }) => verdict !== "accepted"))
      await this.#report(place, deliveries);
  }

  /** Call it after `watch`, for a message without a schema id: no subscriber can notice another unit. */
  warnOfUnits({ place, payload }: Message): void {
    if (this.#isQuiet || this.#hasWarnedOfUnits) return;
    if (new Set(this.#targets.map(({ listener }) => listener.schema?.text)).size < 2) return;
    const readings = this.#targets.flatMap((target) => {
      const { listener, subscriber, reader } = target;
      if (typeof reader !== "object" || reader.units === undefined) return [];
      const isRefused = this.#misfitsAt(target, payload).some(({ isDoubt }) => !isDoubt);
      if (isRefused || !subscriber.isChecked) return [];
      return { node: listener.node, leaves: reader.leavesOf(reader.decode(payload)) };
    });
    const [name] = disputedIn(readings.map(({ leaves }) => leaves));
    if (name === undefined) return;
    this.#hasWarnedOfUnits = true;
    const units = readings.flatMap(({ node, leaves }) => {
      const unit = leaves.find((leaf) => leaf.name === name)?.unit?.slice(0, misfitLengthMax);
      return unit === undefined ? [] : `${unit} for ${this.#subscribers.nameOf(node)}`;
    });
    const fact = `the subscribers read ${name || "the value"} of ${place} in different units`;
    report(this.#shell, `warning: ${fact}: ${listFirst(units, ", ")}`);
  }

  end(): void {
    const count = this.#lineCount - linesMax;
    if (count > 0) report(this.#shell, `more messages that do not fit a schema: ${count}`);
  }

  /** Rebuilds the targets after subscribers have joined, left or reported their counters. */
  async #update(): Promise<void> {
    const subscribers = this.#subscribers;
    this.#listeners = subscribers.listeners;
    const known = new Map(
      this.#targets.map(({ listener, subscriber }) => [listener.node, subscriber]),
    );
    const targets = this.#listeners.map(async (listener) => {
      const { node, schema } = listener;
      const subscriber =
        known.get(node) ?? new SubscriberModel(listener, subscribers.refusedCountOf(node));
      return { listener, subscriber, reader: schema && (await subscribers.readerOf(schema)) };
    });
    this.#targets = await Promise.all(targets);
  }

  #predict(payload: Uint8Array): readonly Delivery[] {
    return this.#targets.map((target) => {
      const { subscriber } = target;
      const misfits = subscriber.relevant(this.#misfitsAt(target, payload));
      return { ...target, misfits, verdict: subscriber.expected(misfits) };
    });
  }

  #misfitsAt({ listener, subscriber, reader }: Target, payload: Uint8Array): readonly Misfit[] {
    if (reader === undefined || !subscriber.isChecked) return [];
    let reason = typeof reader === "string" ? reader : "";
    try {
      if (typeof reader !== "string") return reader.suspectsOf(reader.decode(payload));
    } catch (cause) {
      if (cause instanceof CodecError) return [undecodable(cause)];
      reason = reasonOf(cause);
    }
    subscriber.isChecked = false;
    const name = this.#subscribers.nameOf(listener.node);
    if (!this.#isQuiet)
      report(this.#shell, `warning: the schema of ${name} cannot be used: ${reason}`);
    return [];
  }

  async #awaitVerdicts(deliveries: readonly Delivery[]): Promise<void> {
    const subscribers = this.#subscribers;
    let elapsedMs = 0;
    while (deliveries.some(isPending)) {
      const beforeMs = performance.now();
      await subscribers.changed(pollMs);
      // Time in which this process was paused does not count: it could not receive a report.
      elapsedMs += Math.min(performance.now() - beforeMs, pollMs);
      for (const delivery of deliveries.filter(isPending)) {
        const { subscriber, misfits } = delivery;
        const now = subscribers.listeners.find(({ node }) => node === delivery.listener.node);
        delivery.verdict =
          now === undefined
            ? "unknown"
            : subscriber.verdictBy(now, subscribers.refusedCountOf(now.node), elapsedMs, misfits);
        if (delivery.verdict !== undefined) subscriber.learn(misfits, delivery.verdict);
      }
    }
  }

  async #report(place: string, deliveries: readonly Delivery[]): Promise<void> {
    const unfit = deliveries.filter(({ verdict }) => verdict !== "accepted");
    const isByAll =
      deliveries.every(({ verdict }) => verdict === "refused") &&
      (this.hasFailed || !(await this.#subscribers.hasUnknown()));
    // The reason for the exit code is always printed.
    const isFirstFailure = isByAll && !this.hasFailed;
    this.hasFailed ||= isByAll;
    if (this.#isQuiet && !isByAll) return;
    if (!isFirstFailure) this.#lineCount += 1;
    if (!isFirstFailure && this.#lineCount > linesMax) return;
    const names = listFirst(
      unfit.map(({ listener }) => this.#subscribers.nameOf(listener.node)),
      ", ",
    );
    const reasons = listFirst(
      unfit.flatMap(({ misfits }) => misfits.map(textOf)),
      "; ",
    );
    if (isByAll) report(this.#shell, `${place} was refused by ${names}: ${reasons}`);
    else if (unfit.some(({ verdict }) => verdict === "unknown")) {
      report(this.#shell, `warning: ${place} does not fit the schema of ${names}: ${reasons}`);
    } else {
      const fact = `${place} was refused by ${names}, but may have reached other subscribers`;
      report(this.#shell, `warning: ${fact}: ${reasons}`);
    }
  }
}

/** Drops the suspicions that a server would not share, unless only they explain a confirmed refusal. */
async function recheck(delivery: Delivery, payload: Uint8Array): Promise<void> {
  const { reader, subscriber } = delivery;
  if (typeof reader !== "object") return;
  try {
    const misfits = subscriber.relevant((await reader.verdictOf(reader.decode(payload))).misfits);
    if (misfits.length > 0) delivery.misfits = misfits;
    else if (delivery.verdict === "unknown") delivery.verdict = "accepted";
  } catch {
    // The suspected violations are reported.
  }
}

function undecodable({ details: { pointer, reason }, message }: CodecError): Misfit {
  return {
    pointer: typeof pointer === "string" ? pointer : "",
    reason: `cannot be decoded: ${typeof reason === "string" ? reason : message}`,
  };
}

function isPending({ verdict }: Delivery): boolean {
  return verdict === undefined;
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
