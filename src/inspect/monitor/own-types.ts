/** Describes the types that the monitored plexus sends itself, which a hidden plexus does not announce. */

import type { Neuron } from "../../core/neuron.ts";
import { identityOf } from "../../core/schema-identity.ts";
import type { PlexusInternals } from "../../plexus/internals.ts";
import type { PlexusSynapse } from "../../plexus/plexus-synapse.ts";
import type { EventQueue } from "./event-queue.ts";
import type { KeptTopics } from "./kept-topics.ts";
import type { MessageSchemas } from "./message-schemas.ts";
import type { TopicTable } from "./topic-table.ts";

interface OwnTypesOwner {
  readonly internals: PlexusInternals;
  readonly queue: EventQueue;
  readonly schemas: MessageSchemas;
  readonly topics: TopicTable;
  readonly kept: KeptTopics;
}

export class OwnTypes {
  readonly #owner: OwnTypesOwner;
  readonly #reported = new WeakSet<Neuron>();

  constructor(owner: OwnTypesOwner) {
    this.#owner = owner;
  }

  /** Finds the kept values that came without a message, from a broker or a store. */
  check(): void {
    const { internals, topics } = this.#owner;
    for (const synapse of internals.synapses.values()) {
      const mayKeep = synapse.sequence > 0 && synapse.kept !== undefined;
      if (mayKeep && topics.isMonitored(synapse.topic)) this.sent(synapse);
    }
  }

  sent({ topic, neuron, kept: keptNeuron }: PlexusSynapse): void {
    const { internals, queue, schemas, topics, kept } = this.#owner;
    const described = keptNeuron ?? neuron;
    if (described === undefined || this.#reported.has(described)) return;
    this.#reported.add(described);
    const sender = internals.host.origin.text;
    const { isKept, hasKeys, keyField, isDurable, staleAfterMs, codec } = described;
    if (isKept) {
      topics.sequenceOfSender(topic, sender).isKept = true;
      kept.subscribe(topic, hasKeys);
    }
    const schema = identityOf(codec).schema;
    const isHidden = internals.host.senderName === undefined;
    if (schema === undefined || !isHidden) return;
    schemas.reportType({
      kind: "type",
      timeMs: queue.nowMs(),
      topic,
      sender,
      schema,
      kept: isKept ? { hasKeys, keyField, isDurable, staleAfterMs, keyCount: 1 } : undefined,
      answerTopic: undefined,
    });
  }
}
