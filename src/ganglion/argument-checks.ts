/** Runtime checks for the arguments of a ganglion's methods, for callers without type checking. */

import type {
  AdaptOptions,
  CloseOptions,
  FlushOptions,
  ReadyOptions,
  TransmitOptions,
} from "../core/ganglion.ts";
import type { Neuron } from "../core/neuron.ts";
import type { Patience } from "../core/queue.ts";
import { type ReactOptions, reactOptionTable } from "../core/reactant.ts";
import { checkFunction, wrongArgument } from "../util/checks/arguments.ts";
import { checkOptions, type OptionTable, withUnlisted } from "../util/checks/options.ts";
import { checkMilliseconds } from "../util/checks/ranges.ts";
import { UsageError } from "../util/errors.ts";

const transmitOptionTable: OptionTable<TransmitOptions> = withUnlisted<
  OptionTable<TransmitOptions>
>(
  {
    signal: "an AbortSignal",
    timeoutMs: "a number",
    confirm: "a boolean",
    idempotencyKey: "a string",
    schema: "an object",
  },
  "schema",
);

const keyLengthMax = 256;

export const adaptOptionTable: OptionTable<AdaptOptions> = { signal: "an AbortSignal" };

export const readyOptionTable: OptionTable<ReadyOptions> = {
  receivers: "a number",
  watchers: "a boolean",
  signal: "an AbortSignal",
};

export const flushOptionTable: OptionTable<FlushOptions> = withUnlisted<OptionTable<FlushOptions>>(
  { signal: "an AbortSignal", since: "a number" },
  "since",
);

const closeOptionTable: OptionTable<CloseOptions> = { lingerMs: "a number" };

/** @throws {UsageError} */
export function checkReactant(
  call: "react" | "reactRaw",
  reactant: unknown,
  options: ReactOptions,
): void {
  checkFunction(`the reactant given to ${call}`, reactant);
  checkOptions(call, options, reactOptionTable);
  if (call === "react" || !options.kept) return;
  throw new UsageError("reactRaw has no option kept; use react, or plexus.state()");
}

/** @throws {UsageError} if the topic or pattern is empty. */
export function checkTarget(call: "reactRaw" | "adapt", target: string): void {
  if (target !== "") return;
  throw new UsageError(
    `the target given to ${call} is empty; give a topic, or a pattern: > matches all`,
    {
      details: { target },
    },
  );
}

/**
 * How long a call waits for room in a queue: `defaults`, unless its options override that.
 * @throws {UsageError} if an option is invalid.
 * @throws the signal's reason if the signal is already aborted.
 */
export function patienceOf(
  call: "transmit" | "transmitRaw",
  options: TransmitOptions | undefined,
  defaults: Patience,
): Patience {
  if (options === undefined) return defaults;
  checkOptions(call, options, transmitOptionTable);
  options.signal?.throwIfAborted();
  const { timeoutMs = defaults.timeoutMs, signal, confirm, idempotencyKey } = options;
  if (timeoutMs !== undefined) checkMilliseconds("timeoutMs", timeoutMs);
  if (idempotencyKey !== undefined) checkKey(idempotencyKey);
  // By default, a job outlasts an outage, instead of using up its attempts.
  const confirmTimeoutMs = confirm === true ? timeoutMs : options.timeoutMs;
  const isDeadline = options.timeoutMs !== undefined;
  return { timeoutMs, signal, confirm, confirmTimeoutMs, idempotencyKey, isDeadline };
}

/** An empty key is mostly a missing one, and would make all such messages duplicates. */
function checkKey(key: string): void {
  if (key !== "" && key.length <= keyLengthMax && !/\p{Surrogate}/u.test(key)) return;
  throw new UsageError(
    `idempotencyKey has ${key.length} characters; give well-formed text of 1 to ${keyLengthMax}`,
  );
}

/** @throws {UsageError} */
export function checkPayload(bytes: Uint8Array): void {
  if (bytes instanceof Uint8Array) return;
  throw wrongArgument("the payload given to transmitRaw", bytes, "a Uint8Array");
}

/** @throws {UsageError} */
export function checkClose(options: CloseOptions): void {
  checkOptions("close", options, closeOptionTable);
  if (options.lingerMs !== undefined) checkMilliseconds("lingerMs", options.lingerMs);
}

/** @throws {UsageError} */
export function checkListener(event: string, listener: unknown): void {
  if (event !== "incident") throw wrongArgument("the event given to on", event, '"incident"');
  checkFunction('the listener given to on("incident")', listener);
}

/**
 * Checks that the codec accepts `undefined`. Most do not, and then the caller forgot the value.
 * @throws {UsageError}
 */
export function checkUndefined({ name, codec }: Neuron): void {
  try {
    codec.encode(undefined);
  } catch (cause) {
    throw new UsageError(`transmit got no value for ${name}: use transmit(neuron, value)`, {
      cause,
      details: { topic: name },
    });
  }
}
