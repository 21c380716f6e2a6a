/** FailSafe: commands for one device, with a value that the adapter sends when this program has gone. */

import type { Neuron } from "../../core/neuron.ts";
import type { Answer, AskOptions, Question } from "../../core/question.ts";
import type { State } from "../../core/state.ts";
import { systemClock } from "../../io/clock.ts";
import { randomUint32 } from "../../io/entropy.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import { checkRange } from "../../util/checks/ranges.ts";
import { ClosedError, NoAnswerError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { ArmFallback, Fallback, FallbackLease, silenceMsMax } from "./fallback-types.ts";
import { SetFlag, SetNumber, SetText } from "./types.ts";

/** The methods of a `Plexus` that a `FailSafe` uses. */
export interface FailSafePlexus {
  transmit<T>(neuron: Neuron<T>, value: T): Promise<void>;
  withdraw(neuron: Neuron, key?: string): boolean;
  state<T>(neuron: Neuron<T>): State<T>;
  askAll<Asked, Answered>(
    question: Question<Asked, Answered>,
    value: Asked,
    options?: AskOptions<Asked, Answered>,
  ): AsyncIterable<Answer<Answered>>;
}

/** Whether the device would get the fallback value if this program failed now. */
export interface FailSafeStatus {
  /** `firing`: the adapter is sending the fallback value. `fired`: the device has it. */
  readonly status: "armed" | "not-armed" | "firing" | "fired";
  /** Why it is not armed, rests, or has fired. */
  readonly reason?: string | undefined;
}

/** Options of a `FailSafe`. */
export interface FailSafeOptions<T> {
  /** The key of the entity, such as `switch/chiller`, `tasmota/chiller/1` or `shelly/plug/0`. */
  readonly entity: string;
  /** The safe value. */
  readonly fallback: T;
  /** The shortest time for which the device stays at `fallback`, as a compressor needs. Default: 0. */
  readonly restMs?: number | undefined;
  /** Called when the status or its reason changes. */
  readonly onChange?: ((status: FailSafeStatus) => unknown) | undefined;
}

const optionTable: OptionTable<Omit<FailSafeOptions<unknown>, "fallback">> = {
  entity: "a string",
  restMs: "a number",
  onChange: "a function",
};

/** Feeds a timer in the device, and corrects a device that does not report its state. */
const repeatMs = 30_000;
const ranking = ["armed", "not-armed", "refused", "unknown"];

/**
 * Commands a device so that it fails safe. Its adapter, such as a program with `?devices`, sends `fallback`
 * when this program closes, dies or falls silent, and when it closes itself.
 *
 * ```ts
 * const chiller = new FailSafe(plexus, SetFlag, { entity: "switch/chiller", fallback: false });
 * setInterval(() => chiller.set(isTooWarm()), 1_000);
 * ```
 */
export class FailSafe<T extends boolean | number | string> implements Disposable {
  readonly #plexus: FailSafePlexus;
  readonly #command: Neuron<{ readonly entity: string; readonly value: T }>;
  readonly #options: FailSafeOptions<T>;
  readonly #lease = [randomUint32(), randomUint32()].map((part) => part.toString(16)).join("-");
  readonly #state: State<Fallback>;
  #status: FailSafeStatus = { status: "not-armed", reason: "no command has been sent" };
  #hasLease = false;
  #isClosed = false;
  /** True if the adapter's last report since the last request began is not `armed` for this lease. */
  #isContested = false;
  /** The command that is on its way. */
  #pending: { value: T; cancel: AbortController; result: Promise<FailSafeStatus> } | undefined;
  /** The command that the adapter has sent, while nothing has replaced it. */
  #current: { readonly value: T; readonly atMs: number } | undefined;

  /**
   * @param command `SetFlag`, `SetNumber` or `SetText`.
   * @throws {UsageError} if an argument is wrong. @throws {CodecError} if `fallback` has another type.
   */
  constructor(
    plexus: FailSafePlexus,
    command: Neuron<{ readonly entity: string; readonly value: T }>,
    options: FailSafeOptions<NoInfer<T>>,
  ) {
    if (typeof plexus?.askAll !== "function")
      throw wrongArgument("the first argument of FailSafe", plexus, "a Plexus");
    if (![SetFlag, SetNumber, SetText].some(({ name }) => name === command?.name))
      throw wrongArgument(
        "the command given to FailSafe",
        command,
        "SetFlag, SetNumber or SetText; for Tasmota or Shelly, SetFlag with an entity like tasmota/chiller/1",
      );
    const { fallback, ...others } = options;
    checkOptions("FailSafe", others, optionTable);
    checkRange("restMs", options.restMs ?? 0, 0, Number.MAX_SAFE_INTEGER);
    command.codec.encode({ entity: options.entity, value: fallback });
    this.#plexus = plexus;
    this.#command = command;
    this.#options = options;
    this.#state = plexus.state(Fallback);
    const watch = this.#state.on(
      "change",
      ({ key }) => key === options.entity && this.#adapterChanged(),
    );
    void watch.ended.then(() => this.close());
  }

  get status(): FailSafeStatus {
    return this.#status;
  }

  /**
   * Sends the value, and arms the fallback. Call it in each cycle of a control loop: a value that is
   * in effect is sent again only every 30 s. Nothing else rearms a fallback, since only the caller
   * knows whether the value is still right.
   * @returns The status afterwards. A failure of the network or the device does not reject.
   * @throws {CodecError} (rejects) if the value has another type. @throws {ClosedError} (rejects)
   */
  async set(value: T): Promise<FailSafeStatus> {
    if (this.#isClosed) throw new ClosedError("the FailSafe was closed");
    this.#command.codec.encode({ entity: this.#options.entity, value });
    if (this.#pending?.value === value) return await this.#pending.result;
    if (this.#current?.value === value && systemClock.nowMs() < this.#current.atMs + repeatMs)
      return this.#status;
    this.#pending?.cancel.abort();
    this.#current = undefined;
    const cancel = new AbortController();
    const result = this.#send(value, cancel.signal).finally(() => {
      if (this.#pending?.cancel === cancel) this.#pending = undefined;
    });
    this.#pending = { value, cancel, result };
    return await result;
  }

  /** Makes the adapter send the fallback value. Closing the plexus does that too. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#pending?.cancel.abort();
    this.#state.close();
    this.#status = { status: "not-armed", reason: "it was closed" };
    try {
      this.#plexus.withdraw(FallbackLease, this.#lease);
    } catch (cause) {
      if (!(cause instanceof ClosedError)) throw cause;
    }
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async #send(value: T, signal: AbortSignal): Promise<FailSafeStatus> {
    const { entity, fallback, restMs } = this.#options;
    const [plexus, lease] = [this.#plexus, this.#lease];
    const values = { value: JSON.stringify(value), fallback: JSON.stringify(fallback) };
    const rest = restMs ? { restMs, value: values.fallback, valueAfterRest: values.value } : {};
    const request = { entity, lease, command: this.#command.typeName, ...values, ...rest };
    try {
      if (!this.#hasLease) await plexus.transmit(FallbackLease, { lease });
      this.#hasLease = true;
      const { reply, isComplete } = await this.#ask(request, signal);
      if (signal.aborted || (reply.status === "armed" && this.#isContested)) return this.#status;
      if (isComplete && reply.status.endsWith("armed"))
        this.#current = { value, atMs: systemClock.nowMs() };
      this.#adopt(reply);
    } catch (cause) {
      if (cause instanceof ClosedError) this.close();
      if (signal.aborted) return this.#status;
      const isUnanswered = cause instanceof NoAnswerError;
      const why = "no program with ?devices, ?discover or routes replies";
      this.#setStatus("not-armed", isUnanswered ? why : reasonOf(cause));
      // Only the fallback value is safe without an armed fallback. The status has reported the failure.
      if (isUnanswered && value === fallback)
        plexus.transmit(this.#command, { entity, value }).catch(() => {});
    }
    return this.#status;
  }

  /** Every adapter gets every command, so that none is left with an older one. Returns the best reply. */
  async #ask(
    request: ArmFallback,
    signal: AbortSignal,
  ): Promise<{ reply: Fallback; isComplete: boolean }> {
    this.#isContested = false;
    const replies: Fallback[] = [];
    let failure: Error | undefined;
    const options = { timeoutMs: silenceMsMax, signal };
    for await (const { value, error } of this.#plexus.askAll(ArmFallback, request, options)) {
      if (error === undefined) replies.push(value);
      else failure = error;
    }
    const [reply] = ranking.flatMap((status) => replies.filter((each) => each.status === status));
    if (reply === undefined)
      throw failure ?? new Error("the adapter's reply has an unknown status");
    return { reply, isComplete: failure === undefined };
  }

  #adapterChanged(): void {
    const entry = this.#state.entry(this.#options.entity);
    const isOwn = entry?.value.lease === this.#lease;
    const hasFired = isOwn && entry.value.status.startsWith("fir");
    this.#isContested = entry?.isStale === false && (!isOwn || hasFired);
    if (isOwn && !hasFired && !entry.isStale) {
      // The report of an earlier firing may have followed the reply.
      this.#adopt(entry.value);
      return;
    }
    const wasInEffect = this.#status.status === "armed" || this.#current !== undefined;
    this.#current = undefined;
    if (hasFired) this.#adopt(entry.value);
    else if (!wasInEffect) return;
    else if (this.#isContested) this.#setStatus("not-armed", "another sender has taken over");
    else this.#setStatus("not-armed", "the adapter has closed, or cannot be reached");
  }

  #adopt({ status, reason }: Fallback): void {
    if (status === "firing" || status === "fired") this.#setStatus(status, reason);
    else if (status !== "armed") this.#setStatus("not-armed", reason);
    else this.#setStatus("armed", reason);
  }

  #setStatus(status: FailSafeStatus["status"], reason: string | undefined): void {
    if (this.#isClosed) return;
    if (status === this.#status.status && reason === this.#status.reason) return;
    const changed = reason === undefined ? { status } : { status, reason };
    this.#status = changed;
    // An error of the listener must not count as a failed command.
    queueMicrotask(() => this.#options.onChange?.(changed));
  }
}
