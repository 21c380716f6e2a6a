/**
 * A nested plexus that stands in for one recorded sender. It has an id, schemas and a last-value
 * cache of its own. So the senders of one key stay apart, and the neurons and stores of the user's
 * plexus play no part.
 */

import { Impulse } from "../../core/impulse.ts";
import type { Neuron } from "../../core/neuron.ts";
import { idOfSchema } from "../../core/schema-identity.ts";
import type { Talk } from "../../core/talk.ts";
import type { MessageEvent } from "../../inspect/monitor/events.ts";
import { NestedControl } from "../../plexus/control/nested-control.ts";
import type { PlexusInternals } from "../../plexus/internals.ts";
import { Plexus } from "../../plexus/plexus.ts";
import type { PlexusSynapse } from "../../plexus/plexus-synapse.ts";

export type Value = Pick<
  MessageEvent,
  "topic" | "payload" | "key" | "sentAtMs" | "olderThan" | "schemaId" | "schema"
>;

/** As many values as the state of one type holds. */
const keptLimits = { keysMax: 100_000, bytesMax: 256 * 1024 * 1024 };

export class ReplayedSender extends Plexus {
  /** The sender in the recording, as `olderThan` names it. */
  readonly recordedId: string;
  readonly #internals: PlexusInternals = this.internals;
  readonly #isForbidden: () => boolean;

  /** @param isForbidden True if what it sends could reach a network without permission. */
  constructor(name: string, isForbidden: () => boolean, recordedId = "") {
    super({ name, kept: keptLimits });
    this.recordedId = recordedId;
    this.#isForbidden = isForbidden;
  }

  get isClosed(): boolean {
    return this.isClosing;
  }

  /**
   * Kept values outlast the replay. If the plexus gets a transport afterwards, requests for
   * snapshots would fetch them into that network.
   */
  protected override get plexusTalk(): Talk {
    const { host, control } = this.#internals;
    return new NestedControl("outer", host.origin.text, (message, peer) => {
      if (this.#isForbidden()) this.close({ lingerMs: 0 }).catch(() => {});
      else void control.obtain().receive(message, undefined, peer);
    });
  }

  /**
   * Creates the message for a value. It has an id already, so no other plexus keeps or stores it.
   * @param kept Where this sender keeps it, and with which version; undefined if it does not.
   * @throws {UsageError} if the cache is full.
   */
  prepare(
    neuron: Neuron | undefined,
    value: Value,
    kept?: { readonly cacheKey: string; readonly version: number },
  ): Impulse {
    const { topic, payload, key, sentAtMs, schemaId, schema } = value;
    const synapse = this.#synapseOf(topic);
    // Assigned directly, because a type's description can change during a recording.
    synapse.neuron = neuron;
    synapse.kept = neuron?.isKept ? neuron : undefined;
    // Without the neuron, which the outer plexus would adopt.
    const impulse = Impulse.ofBytes(topic, payload);
    const version = kept?.version;
    if ((key ?? sentAtMs ?? version ?? schemaId) !== undefined) {
      impulse.mark({ key, sentAtMs, version, schemaId });
    }
    // A message without an id is announced too, since tools read it by its sender's only schema.
    const announcedId = schemaId ?? (schema && idOfSchema(schema));
    if ((announcedId ?? synapse.sentSchemaIds) !== undefined) synapse.noteSent(announcedId, schema);
    if (kept === undefined) impulse.label = this.impulseOrigin.label(synapse.sequence++);
    else this.#internals.cache().keepInMemory(synapse, kept.cacheKey, impulse);
    // A recording usually has types that nobody wants now.
    impulse.claim();
    return impulse;
  }

  /** Sends the changes after a sequence number to the states, as a snapshot. */
  publishChanges(topic: string, after: number): void {
    this.#internals.control.services?.router.publishChanges(topic, after);
  }

  /** The payload that it keeps under a key. */
  keptPayload(topic: string, cacheKey: string): Uint8Array | undefined {
    return this.#internals.cache().topics.get(topic)?.byKey.get(cacheKey)?.payload;
  }

  remove(topic: string, cacheKey: string): void {
    if (!this.isClosing) this.#internals.cache().forget(this.#synapseOf(topic), cacheKey);
  }

  mark(topic: string, cacheKey: string): void {
    if (!this.isClosing) this.#internals.cache().markStale(this.#synapseOf(topic), cacheKey);
  }

  #synapseOf(topic: string): PlexusSynapse {
    return this.synapses.find(topic) ?? this.obtainSynapse(topic, undefined);
  }
}
