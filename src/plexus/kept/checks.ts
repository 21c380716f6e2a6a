/** Checks the arguments of the calls for kept values. */

import { checkNeuron, keepAdvice, type Neuron } from "../../core/neuron.ts";
import { hasFunctions, wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { UsageError } from "../../util/errors.ts";
import type { Store } from "./store.ts";

export function differentKeepError({ name: topic }: Neuron): UsageError {
  return new UsageError(
    `${topic} has two neurons here, one with keep: true and one with keys; give both the same keep`,
    { details: { topic } },
  );
}

export function noNeuronError(topic: string): UsageError {
  return new UsageError(
    `${topic} has durable values here, which only its neuron can replace; pass the neuron instead of the topic`,
    { details: { topic } },
  );
}

/** @throws {UsageError} */
export function checkKept(call: string, neuron: Neuron): void {
  checkNeuron(neuron, call);
  if (neuron.isKept) return;
  throw new UsageError(`${neuron.name} is not kept; give its Neuron the option ${keepAdvice}`, {
    details: { topic: neuron.name },
  });
}

interface WithdrawOptions {
  readonly ownOnly?: boolean | undefined;
}

/** Reads the options of `withdraw`. Undefined if the caller has not chosen. @throws {UsageError} */
export function isOwnOnly(
  options: WithdrawOptions | number | string | null | undefined,
): boolean | undefined {
  // As a callback of `forEach`, `withdraw` also gets an index or a key.
  if (options === null || typeof options === "number" || typeof options === "string")
    return undefined;
  checkOptions("withdraw", options, { ownOnly: "a boolean" });
  return options?.ownOnly;
}

/** @throws {UsageError} */
export function checkStore(store: Store): Store {
  if (hasFunctions(store, ["open"])) return store;
  throw wrongArgument(
    "the option store of Plexus",
    store,
    'fileStore("./state") from "plexo/store"',
  );
}
