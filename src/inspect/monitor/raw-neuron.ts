/** Creates neurons for topics whose types the monitor does not know. */

import { Namespace } from "../../core/namespace.ts";
import { Neuron, type NeuronOptions } from "../../core/neuron.ts";
import { UsageError } from "../../util/errors.ts";

const asIs = (bytes: Uint8Array): Uint8Array => bytes;

/** Its values are payloads, which are not copied. @throws {UsageError} if the topic is malformed. */
export function rawNeuron(
  topic: string,
  options: NeuronOptions<Uint8Array>,
  decode: (bytes: Uint8Array) => Uint8Array = asIs,
): Neuron<Uint8Array> {
  const parts = topic.split(".");
  const [type = "", name = ""] = parts.slice(-2);
  const namespace = new Namespace(parts.slice(0, -2).join("."));
  return new Neuron(type, namespace, { name, encode: asIs, decode, isRaw: true }, options);
}

/** How the values of a type are kept. */
export type Keeping = Pick<Neuron, "hasKeys" | "staleAfterMs" | "isDurable">;

/**
 * A neuron whose messages carry their keys.
 * @param keyOf For a received value that has none.
 */
export function keptRawNeuron(
  topic: string,
  keeping: Keeping,
  keyOf?: (payload: Uint8Array) => string | undefined,
): Neuron<Uint8Array> {
  const { hasKeys, staleAfterMs, isDurable: durable } = keeping;
  const readKey = (payload: Uint8Array): string => {
    const key = keyOf?.(payload);
    if (key === undefined) throw new UsageError(`a value of ${topic} has come without its key`);
    return key;
  };
  const keep = !hasKeys || readKey;
  return rawNeuron(topic, { keep, usesSentKeys: true, staleAfterMs, durable });
}

export function keepsAs(neuron: Neuron, keeping: Keeping): boolean {
  return (
    neuron.hasKeys === keeping.hasKeys &&
    neuron.staleAfterMs === keeping.staleAfterMs &&
    neuron.isDurable === keeping.isDurable
  );
}
