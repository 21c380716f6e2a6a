/** Axon: a typed handle for publishing and subscribing to one neuron in one ganglion. */

import { checkOptions, type OptionTable } from "../util/checks/options.ts";
import { ClosedError } from "../util/errors.ts";
import {
  type AdaptOptions,
  checkGanglion,
  type Ganglion,
  type ReadyOptions,
  type TransmitOptions,
} from "./ganglion.ts";
import type { Impulse } from "./impulse.ts";
import { checkNeuron, type Neuron } from "./neuron.ts";
import { type QueueOptions, queueOptionTable } from "./queue.ts";
import type { RawReactant, Reactant, ReactOptions } from "./reactant.ts";
import { untaken } from "./receptor.ts";
import type { Subscription } from "./subscription.ts";

/** Options of `values()`. */
export interface ValuesOptions {
  /** Ends the iteration. */
  readonly signal?: AbortSignal | undefined;
  /** Buffers values until the loop reads them. Default: 1000 messages, policy `block`. */
  readonly queue?: QueueOptions | undefined;
}

const valuesOptionTable: OptionTable<ValuesOptions> = {
  signal: "an AbortSignal",
  queue: queueOptionTable,
};

/** Options of `once()`. */
export interface OnceOptions {
  /** Cancels the wait. */
  readonly signal?: AbortSignal | undefined;
}

const onceOptionTable: OptionTable<OnceOptions> = { signal: "an AbortSignal" };

/** An async iterator over incoming values. */
export interface AxonValues<T> extends AsyncIterableIterator<T> {
  /** Resolves once the subscription is in effect; see `Subscription.ready`. */
  readonly ready: Promise<void>;
}

/**
 * A typed handle for one topic: a neuron bound to a ganglion, so that calls need neither as an
 * argument. Iterate over it to receive values.
 *
 * ```ts
 * for await (const { celsius } of plexus.axon(Temperature)) console.log(celsius);
 * ```
 */
export class Axon<T> implements AsyncIterable<T> {
  readonly neuron: Neuron<T>;
  readonly ganglion: Ganglion;

  /** @throws {UsageError} if the arguments are not a neuron and a ganglion. */
  constructor(neuron: Neuron<T>, ganglion: Ganglion) {
    checkNeuron(neuron, "Axon");
    checkGanglion(ganglion, "Axon");
    this.neuron = neuron;
    this.ganglion = ganglion;
  }

  /** Subscribes: calls the handler `reactant` with every value that arrives from now on. */
  react(reactant: Reactant<T>, options?: ReactOptions): Subscription {
    return this.ganglion.react(this.neuron, reactant, options);
  }

  /** Subscribes without decoding: calls `reactant` with the payload of every message. */
  reactRaw(reactant: RawReactant, options?: ReactOptions): Subscription {
    return this.ganglion.reactRaw(this.neuron, reactant, options);
  }

  /**
   * Publishes a value to all subscribers. The promise resolves when the message is queued, and need
   * not be awaited; see `Ganglion.transmit`.
   */
  transmit(value: T, options?: TransmitOptions): Promise<void> {
    return this.ganglion.transmit(this.neuron, value, options);
  }

  /** Publishes a payload that is already encoded. Do not modify the bytes afterwards. */
  transmitRaw(bytes: Uint8Array, options?: TransmitOptions): Promise<void> {
    return this.ganglion.transmitRaw(this.neuron, bytes, options);
  }

  /** Registers the neuron, so that a plexus forwards its messages between networks. */
  adapt(options?: AdaptOptions): Promise<void> {
    return this.ganglion.adapt(this.neuron, options);
  }

  /** Resolves when a message sent now would reach a subscriber; see `Ganglion.ready`. */
  ready(options?: ReadyOptions): Promise<void> {
    return this.ganglion.ready(this.neuron, options);
  }

  /**
   * Iterates over every value that arrives from now on. The iteration ends on `break`, when the
   * signal aborts, or when the ganglion closes.
   *
   * A job of a service is acked when the loop asks for the next value. If the loop ends by an error,
   * `break` or `return`, the job fails and is retried, so abort the signal to stop after a job.
   */
  values(options: ValuesOptions = {}): AxonValues<T> {
    checkOptions("values", options, valuesOptionTable);
    return new Values(this, options);
  }

  /**
   * Resolves with the next value that arrives. Use `values()` for several, because a value that
   * arrives between two calls of `once` is missed.
   * @throws {ClosedError} (rejects) if the ganglion closes first.
   */
  async once(options: OnceOptions = {}): Promise<T> {
    checkOptions("once", options, onceOptionTable);
    const { signal } = options;
    signal?.throwIfAborted();
    return await new Promise((resolve, reject) => {
      let hasEnded = false;
      const subscription: Subscription = this.react((value) => {
        // An `aroundHandler` hook may have delayed this call.
        if (hasEnded) return Promise.resolve(untaken);
        resolve(value);
        subscription.unsubscribe();
        return undefined;
      }, options);
      void subscription.ended.then(() => {
        hasEnded = true;
        // Has no effect if a value has already resolved the promise.
        reject(signal?.aborted ? signal.reason : this.#closedError());
      });
    });
  }

  #closedError(): ClosedError {
    const { ganglion, neuron } = this;
    return new ClosedError(
      `${ganglion.name} was closed before a message of ${neuron.name} arrived`,
      {
        details: { ganglion: ganglion.name, topic: neuron.name },
      },
    );
  }

  [Symbol.asyncIterator](): AsyncIterator<T> {
    return this.values();
  }
}

/** A call of the iterator's reactant that has not ended. */
interface Call<T> {
  readonly value: T;
  readonly isJob: boolean;
  resolve(result?: typeof untaken): void;
  reject(cause: Error): void;
}

/**
 * The iterator of `values()`. Its reactant stays busy until the consumer takes the value, or for a job
 * until the consumer asks for the next.
 */
class Values<T> implements AxonValues<T> {
  readonly #subscription: Subscription;
  // At most one value is held here; further ones are in the reactant's queue.
  #held: Call<T> | undefined;
  /** The job that the consumer works on. */
  #running: Call<T> | undefined;
  // Pending `next()` calls, in order; empty while a value is held.
  readonly #pendingReads: ((result: IteratorResult<T>) => void)[] = [];
  #ended = false;

  constructor(axon: Axon<T>, options: ValuesOptions) {
    this.#subscription = axon.react((value, impulse) => this.#take(value, impulse), options);
    void this.#subscription.ended.then(() => this.#end());
  }

  get ready(): Promise<void> {
    return this.#subscription.ready;
  }

  next(): Promise<IteratorResult<T>> {
    this.#running?.resolve();
    this.#running = undefined;
    const held = this.#held;
    if (held !== undefined) {
      this.#held = undefined;
      if (held.isJob) this.#running = held;
      else held.resolve();
      return Promise.resolve({ done: false, value: held.value });
    }
    if (this.#ended) return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve) => {
      this.#pendingReads.push(resolve);
    });
  }

  return(): Promise<IteratorResult<T>> {
    this.#subscription.unsubscribe();
    this.#end();
    this.#held?.resolve(untaken);
    // A loop calls this method in the same way for `break` and for an error in its body.
    this.#running?.reject(
      new Error(
        "the loop has ended during a job; to stop after a job, abort the signal of values()",
      ),
    );
    this.#held = this.#running = undefined;
    return Promise.resolve({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #take(value: T, { receipt }: Impulse<T>): void | Promise<unknown> {
    // An `aroundHandler` hook may have delayed this call.
    if (this.#ended) return Promise.resolve(untaken);
    const read = this.#pendingReads.shift();
    read?.({ done: false, value });
    const isJob = receipt?.isShared === true;
    if (read !== undefined && (!isJob || this.#pendingReads.length > 0)) return undefined;
    return new Promise((resolve, reject) => {
      const call = { value, isJob, resolve, reject };
      if (read === undefined) this.#held = call;
      else this.#running = call;
    });
  }

  #end(): void {
    this.#ended = true;
    for (const read of this.#pendingReads.splice(0)) read({ done: true, value: undefined });
  }
}
