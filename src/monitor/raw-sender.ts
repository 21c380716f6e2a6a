/** Sends encoded values, and keeps them as a program with their neuron would. */

import { wrongArgument } from "../checks/arguments.ts";
import { UsageError } from "../errors.ts";
import type { Network } from "../network/network.ts";
import type { Plexus } from "../plexus.ts";
import { checkTopic } from "../topic.ts";
import { rawNeuron } from "./raw-neuron.ts";

/**
 * The key of each payload that is being sent. A plexus stays with the first `keep` of a topic, which
 * may be that of an earlier monitor.
 */
const keys = new WeakMap<Uint8Array, string>();

/** @throws {UsageError | ClosedError} */
export function sendRaw(
  plexus: Plexus,
  network: Network,
  { topic, payload, key }: { topic: string; payload: Uint8Array; key: string | undefined },
): Promise<void> {
  if (typeof topic !== "string") throw wrongArgument("the topic given to send", topic, "a string");
  checkTopic(topic);
  const own = plexus.internals.synapses.find(topic)?.kept;
  const kept = own ?? network.type(topic)?.kept;
  // The program's own neuron computes the key itself.
  const needsKey = kept?.hasKeys === true && (own === undefined || own.usesSentKeys);
  if (needsKey && key === undefined) {
    throw new UsageError(`send needs a key: ${topic} has one value per key`, {
      details: { topic },
    });
  }
  if (kept?.hasKeys === false && key !== undefined) {
    throw new UsageError(`send was given a key, but ${topic} has one value and no keys`, {
      details: { topic, key },
    });
  }
  if (key !== undefined && ArrayBuffer.isView(payload)) keys.set(payload, key);
  if (own !== undefined) return plexus.transmitRaw(own, payload);
  if (kept === undefined && key === undefined) return plexus.transmitRaw(topic, payload);
  // "as": for a payload that did not come from here, `transmitRaw` rejects the missing key.
  const keep = key === undefined || ((bytes: Uint8Array): string => keys.get(bytes) as string);
  const options = { keep, usesSentKeys: true, staleAfterMs: kept?.staleAfterMs };
  return plexus.transmitRaw(rawNeuron(topic, options), payload);
}
