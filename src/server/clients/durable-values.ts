/** Publishes the durable values of clients. They belong to the server's store, and outlive their clients. */
import type { Neuron } from "../../core/neuron.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { Refusal } from "../../protocol/client/check-header.ts";
import type { CachedValue } from "../../protocol/kept/topic-cache.ts";
import { sentKeys } from "../../tools/monitor/raw-neuron.ts";
import { SentStore } from "../../tools/monitor/sent-store.ts";
import type { DeclaredType } from "./declared-type.ts";
import type { Hub } from "./hub.ts";
import { impulseOf, type Value } from "./relayed-impulse.ts";
import type { Session } from "./sessions.ts";

/** By the payload of a cached value, the client that has sent it. */
const writers = new WeakMap<Uint8Array, Session>();

/**
 * Resolves when the value is stored.
 * @throws {Refusal} (rejects) if another writer has set its key while it waited.
 */
export async function storeValue(hub: Hub, value: Value, session: Session): Promise<void> {
  const [publisher, neuron] = publisherOf(hub, value.type);
  const { host, cache, control } = publisher.internals;
  const synapse = host.synapseOf(neuron);
  const current = (): CachedValue | undefined =>
    cache().topics.get(neuron.name)?.byKey.get(value.key);
  const impulse = impulseOf(value, neuron, synapse);
  if (impulse.heldAtMs !== undefined && isOvertaken(value, session, current())) {
    const message = `a value of ${neuron.name} was not stored: a newer one was set while it waited`;
    throw new Refusal("invalid", message, "ageMs");
  }
  sentKeys.set(value.payload, value.key);
  const send = async (): Promise<void> => {
    const storing = host.transmit(synapse, impulse);
    const cached = current();
    if (cached !== undefined) writers.set(cached.payload, session);
    // A message carries no age, so other processes learn that from a snapshot.
    if (cached !== undefined && impulse.heldAtMs !== undefined)
      control.services?.router.publishChanges(neuron.name, cached.sequence - 1);
    await storing;
  };
  await (SentStore.of(hub.plexus)?.watch(send()) ?? send());
}

function isOvertaken(
  { sentMs }: Value,
  session: Session,
  current: CachedValue | undefined,
): boolean {
  // A restored value has no known writer, and its age depends on the wall clock.
  if (current?.sentIndex === undefined) return false;
  return writers.get(current.payload) !== session && sentMs < (current.keptAtMs ?? sentMs);
}

/** Resolves when the withdrawal is stored. */
export async function deleteValue(hub: Hub, type: DeclaredType, key: string): Promise<void> {
  const [publisher, neuron] = publisherOf(hub, type);
  publisher.withdraw(neuron, key);
  await (publisher.internals.cache().store ?? publisher).flush();
}

function publisherOf({ plexus, catalog }: Hub, type: DeclaredType): [Plexus, Neuron] {
  const { topic, keep, staleAfterMs } = type;
  const store = SentStore.of(plexus);
  const declared = catalog.declarations.get(topic)?.neuron;
  if (store === undefined && declared?.isDurable) return [plexus, declared];
  const problem = store ? store.open() : "it is not a durable neuron in the server's types";
  if (store?.publisher === undefined)
    throw new Refusal("unavailable", `${topic} cannot be stored: ${problem}`);
  const keeping = { hasKeys: keep !== true, staleAfterMs, isDurable: true };
  return [store.publisher, store.neuronOf(topic, keeping)];
}
