/** Publishes the durable values of clients. They belong to the server's store, and outlive their clients. */
import type { Neuron } from "../../core/neuron.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { Refusal } from "../../protocol/client/check-header.ts";
import { sentKeys } from "../monitor/raw-neuron.ts";
import { SentStore } from "../monitor/sent-store.ts";
import type { DeclaredType } from "./declared-type.ts";
import type { Hub } from "./hub.ts";
import { impulseOf, type Value } from "./member.ts";

/** Resolves when the value is stored. */
export async function storeValue(hub: Hub, value: Value): Promise<void> {
  const [publisher, neuron] = publisherOf(hub, value.type);
  const { host } = publisher.internals;
  const synapse = host.synapseOf(neuron);
  sentKeys.set(value.payload, value.key);
  const send = async (): Promise<void> =>
    await host.transmit(synapse, impulseOf(value, neuron, synapse));
  await (SentStore.of(hub.plexus)?.watch(send()) ?? send());
}

/** Resolves when the withdrawal is stored. */
export async function deleteValue(hub: Hub, type: DeclaredType, key: string): Promise<void> {
  const [publisher, neuron] = publisherOf(hub, type);
  publisher.withdraw(neuron, key);
  await (publisher.internals.cache().store ?? publisher).flush();
}

function publisherOf({ plexus, declarations }: Hub, type: DeclaredType): [Plexus, Neuron] {
  const { topic, keep, staleAfterMs } = type;
  const store = SentStore.of(plexus);
  const declared = declarations.get(topic)?.neuron;
  if (store === undefined && declared?.isDurable) return [plexus, declared];
  const problem = store ? store.open() : "it is not a durable neuron in the server's types";
  if (store?.publisher === undefined)
    throw new Refusal("unavailable", `${topic} cannot be stored: ${problem}`);
  const keeping = { hasKeys: keep !== true, staleAfterMs, isDurable: true };
  return [store.publisher, store.neuronOf(topic, keeping)];
}
