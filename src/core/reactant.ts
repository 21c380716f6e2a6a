/** Reactant: a message handler, and the options of a subscription. */

import type { OptionTable } from "../util/checks/options.ts";
import type { Impulse } from "./impulse.ts";
import { type QueueOptions, queueOptionTable } from "./queue.ts";

/**
 * A message handler, called with each decoded value. If it returns a promise (or any thenable), the
 * next call waits until that settles. Any other return value is ignored.
 */
export type Reactant<T> = (value: T, impulse: Impulse<T>) => unknown;

/**
 * A message handler, called with each undecoded payload. The bytes are a view into a larger, reused
 * buffer, so copy them if you keep them. Return values are treated as for `Reactant`.
 */
export type RawReactant = (bytes: Uint8Array, impulse: Impulse) => unknown;

/** Options of `react` and `reactRaw`. */
export interface ReactOptions {
  /** Ends the subscription when it aborts. */
  readonly signal?: AbortSignal | undefined;
  /** How many calls may run at once. Default: 1, which preserves the order. */
  readonly concurrency?: number | undefined;
  /** Buffers messages while the handler is busy. Default: 1000 messages, policy `block`. */
  readonly queue?: QueueOptions | undefined;
  /**
   * The maximum number of bytes in the queue. A single message is accepted whatever its size. Local
   * values that were never encoded count as 0 bytes. Default: 64 MiB.
   */
  readonly queueBytesMax?: number | undefined;
  /**
   * For a neuron with `keep`: first delivers the fresh value of each key (like a retained message), or
   * without keys, that of each sender. The handler then gets the messages, and the state's fresh value
   * whenever that is not the last one that it has got. A value that is not durable repeats only after
   * an older one, and never in a client. Only on a `Plexus` or a client. Default: false.
   */
  readonly kept?: boolean | undefined;
}

export const reactOptionTable: OptionTable<ReactOptions> = {
  signal: "an AbortSignal",
  concurrency: "a number",
  queue: queueOptionTable,
  queueBytesMax: "a number",
  kept: "a boolean",
};
