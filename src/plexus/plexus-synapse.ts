/** The state of one topic in a plexus: a synapse that also knows which ganglia carry the topic. */

import type { SchemaText } from "../codec/schema.ts";
import type { Impulse } from "../core/impulse.ts";
import { unproxiedError } from "../core/native-requests.ts";
import type { Neuron } from "../core/neuron.ts";
import type { Patience } from "../core/queue.ts";
import { identityOf } from "../core/schema-identity.ts";
import type { SentSchemas } from "../core/sent-schemas.ts";
import type { Counts } from "../core/stats.ts";
import { Synapse, type SynapseOwner } from "../core/synapse.ts";
import { systemClock } from "../io/clock.ts";
import type { HistoryBuffer } from "../protocol/history/buffer.ts";
import { callRoles } from "../protocol/requests/call-mark.ts";
import { evictOldest } from "../util/collections/evict-oldest.ts";
import type { AttachedGanglion } from "./attached-ganglion.ts";
import type { ArrivalSample } from "./loops/arrival-sample.ts";
import { LoopBreaker } from "./loops/loop-breaker.ts";
import type { Segment } from "./loops/segment.ts";
import { Routes } from "./routes.ts";

interface Responding {
  readonly responder: { serves(topic: string): boolean };
}

/** The history of a topic with `historyMs`. */
export interface SenderHistory {
  readonly buffer: HistoryBuffer;
  /** The `historyMs` in the type's description; undefined until a message is held. */
  readonly announcedMs: number | undefined;
  /** Holds a message, unless another plexus has given it its id. @throws {CodecError} */
  hold(impulse: Impulse): void;
  /** How a message of this process waits for the queue of a ganglion. */
  patienceAt(attached: AttachedGanglion, patience: Patience | undefined): Patience | undefined;
}

/** How many schemas of one topic are remembered. */
const schemasMax = 16;
const noRoutes = new Routes([]);

export class PlexusSynapse extends Synapse {
  /** Where its messages may go; see `AttachedGanglia.routesOf`. */
  routes: Routes = noRoutes;
  /** True while messages can only go to reactants of this plexus. */
  isLocal = false;
  /**
   * The neuron that gives the keys of the messages transmitted here; undefined if they are not
   * kept.
   */
  kept: Neuron | undefined;
  /** Set by a server, whose states may have only a reader's word that the type is kept. */
  isKeptByProgram: (() => boolean) | undefined;
  history: SenderHistory | undefined;
  /** True while it serves values from a store. */
  isRestored = false;
  /**
   * How many sequence numbers below `sequence` belong to messages that were not transmitted here.
   */
  othersCount = 0;
  /** The number of the next forwarded message that came without an id. */
  anonymousSequence = 0;
  /** The schema ids of the values that were transmitted here; `undefined` for a codec without one. */
  sentSchemaIds: Set<string | undefined> | undefined;
  /** By id, the schemas of the messages and stored values that it serves. */
  servedSchemas: Map<string, SchemaText> | undefined;
  /** By id, the other schemas that have last come with messages. */
  receivedSchemas: Map<string, SchemaText> | undefined;
  /** Increases when one of the three changes. */
  schemaRevision = 0;
  /** Undefined while no present reader has had a schema. */
  sentSchemas: SentSchemas | undefined;
  /** In a bridge: when a request for a plexo responder last arrived. */
  calledMs: number | undefined = undefined;
  #hasReportedRequest = false;
  #breaker: LoopBreaker<Segment> | undefined;
  readonly #arrivals: ArrivalSample<Segment>;

  constructor(
    topic: string,
    neuron: Neuron | undefined,
    owner: SynapseOwner,
    arrivals: ArrivalSample<Segment>,
  ) {
    super(topic, neuron, owner);
    this.#arrivals = arrivals;
  }

  setRoutes(routes: Routes): void {
    if (routes.networks.length > this.routes.networks.length) this.sentSchemas = undefined;
    this.routes = routes;
  }

  override get unusedSequence(): number {
    return Math.max(this.sequence, this.anonymousSequence);
  }

  override startAt(sequence: number): void {
    super.startAt(sequence);
    this.othersCount = sequence;
    this.anonymousSequence = sequence;
  }

  protected override neuronSent({ codec }: Neuron): void {
    const { id, schema } = identityOf(codec);
    this.noteSent(id, schema);
  }

  override markSchema(impulse: Impulse, schema: SchemaText): void {
    super.markSchema(impulse, schema);
    this.noteSent(impulse.schemaId, schema);
  }

  /** Notes that a message with this schema is sent, so that the plexus announces it. */
  noteSent(id: string | undefined, schema: SchemaText | undefined): void {
    this.sentSchemaIds ??= new Set();
    if (!this.sentSchemaIds.has(id)) this.schemaRevision += 1;
    evictOldest(this.sentSchemaIds.add(id), schemasMax);
    if (id !== undefined && schema !== undefined) this.noteServed(id, schema);
  }

  /** Notes that a stored value has this schema. */
  noteServed(id: string, schema: SchemaText): void {
    this.servedSchemas ??= new Map();
    if (this.servedSchemas.has(id)) return;
    evictOldest(this.servedSchemas.set(id, schema), schemasMax);
    this.schemaRevision += 1;
  }

  /** How many messages were transmitted here for other processes. */
  get sentCount(): number {
    return this.sequence - this.othersCount;
  }

  /**
   * Omits `received`, which the ganglia count. Here that counter only shows how busy the topic is.
   */
  override snapshot(): Counts {
    return { ...super.snapshot(), received: 0 };
  }

  /** Updates `calledMs` if a message that has arrived is such a request, or its copy. */
  noteCall(impulse: Impulse): void {
    const { call } = impulse;
    if (call?.[0] === callRoles.request && this.routes.networks.length > 1)
      this.calledMs = systemClock.nowMs();
  }

  /** A bridge counts each native request that it does not pass to a responder, and reports the first. */
  nativeRequestArrived(services: readonly (Responding | undefined)[]): void {
    const isServed = services.some((service) => service?.responder.serves(this.topic));
    if (isServed || this.routes.networks.length < 2) return;
    if (this.#hasReportedRequest) return this.countDropped("unclaimed", 1);
    this.#hasReportedRequest = true;
    this.dropped("unclaimed", 1, unproxiedError(this.topic));
  }

  /** True once a message has arrived that has no id and could be forwarded. */
  get hasBreaker(): boolean {
    return this.#breaker !== undefined;
  }

  /** Created with the first such message. */
  get breaker(): LoopBreaker<Segment> {
    this.#breaker ??= new LoopBreaker(this.topic, this.#arrivals);
    return this.#breaker;
  }
}
