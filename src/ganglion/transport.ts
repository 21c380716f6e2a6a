/** The base class of all ganglia that reach other processes. */

import type { CarrierHost } from "../core/call-carrier.ts";
import type { FlushOptions } from "../core/ganglion.ts";
import { type ArrivalMetadata, Impulse } from "../core/impulse.ts";
import { type Label, Origin } from "../core/impulse-id.ts";
import { closeWithin, type Sending } from "../core/linger.ts";
import type { Neuron } from "../core/neuron.ts";
import type { Patience } from "../core/queue.ts";
import { identityOf } from "../core/schema-identity.ts";
import { messageRecordOf } from "../core/schema-record.ts";
import { SentSchemas } from "../core/sent-schemas.ts";
import { Synapse } from "../core/synapse.ts";
import type { Talk } from "../core/talk.ts";
import { isPattern, type TopicPattern, TopicSet } from "../core/topic.ts";
import { yieldIfDue } from "../io/long-tick.ts";
import { headsFor, isCopy, roleOnly } from "../protocol/requests/call-mark.ts";
import { ClosedError, PeerError } from "../util/errors.ts";
import { Utf8Writer } from "../util/text/utf8-writer.ts";
import { joinWaits, type Wait } from "../util/waiting/wait.ts";
import { GanglionBase } from "./base.ts";
import { Opening } from "./opening.ts";
import { UnsentMessages } from "./unsent-messages.ts";
import { TopicBacklogs, type Upstream } from "./wire/topic-backlogs.ts";

/** A transport's per-topic state, including the topic's bytes and whether the plexus subscribes. */
export class WireSynapse extends Synapse {
  /** True while the enclosing plexus subscribes to the topic. */
  isWantedByPlexus = false;
  /**
   * The cached result of `Junction.entryOf`, which saves a lookup. Undefined until first needed.
   */
  entry: object | undefined;
  /** @internal The part of `queueDepth` that waits to be sent. */
  outboxDepth = 0;
  /** @internal See `UnsentMessages`. */
  mayBeBuffered = false;
  /** @internal Undefined for control messages. */
  unsent: UnsentMessages | undefined;
  /** @internal Undefined while no present reader has had a schema from the transport itself. */
  sentSchemas: SentSchemas | undefined;
  #topicBytes: Uint8Array | undefined;

  /** The topic in UTF-8, encoded on first use because receiving does not need it. */
  get topicBytes(): Uint8Array {
    this.#topicBytes ??= utf8.write(this.topic);
    return this.#topicBytes;
  }
}

// All topics share one buffer. With thousands of topics, separate allocations cost an extra cache
// miss per message.
const utf8 = new Utf8Writer();

/**
 * A subclass calls `opening.begin`, sends the messages passed to `offer`, calls `arrived` with
 * incoming messages, and chooses a carrier for control messages in `plexusTalk`.
 * @typeParam S The transport's per-topic state.
 */
export abstract class TransportGanglion<
  S extends WireSynapse = WireSynapse,
> extends GanglionBase<S> {
  readonly external = true;
  protected readonly opening: Opening = new Opening(this);
  readonly #origin = new Origin();
  /** True once it has sent a schema that it repeats only for a new reader. */
  #sendsSchemasOnce = false;
  readonly #wantedByPlexus = new TopicSet();
  /** Those of its topics that only states read. They arrive through `subscribeState`. */
  readonly #wantedForStates = new Set<string>();
  readonly #backlogs = new TopicBacklogs<S>((synapse, impulse) => this.#receive(synapse, impulse));
  readonly #unsent = new UnsentMessages({
    queuedTopics: () =>
      [...this.synapses.values()]
        .filter((each) => this.hasQueuedMessages(each))
        .map(({ topic }) => topic),
    hasBufferedBytes: () => this.hasBufferedBytes(),
  });

  /**
   * Resolves when the ganglion is open: it is listening or has started to connect, is connected to
   * its server, or has joined its network. Rejects if it cannot be opened. If you do not await this
   * promise, a failure is reported as an incident.
   */
  get opened(): Promise<void> {
    return this.opening.watched;
  }

  /**
   * Carries control messages, which kept values, request/reply and `plexo why` depend on. Use a
   * carrier from `control/`: `ConnectionControl` if the transport has one connection per peer,
   * `MessageControl` if it delivers whole messages to all peers. Return the same object each time.
   */
  protected abstract override get plexusTalk(): Talk;

  /** Puts an impulse into the send queue. Returns a promise while the queue is full. */
  protected abstract offer(synapse: S, impulse: Impulse, patience: Patience | undefined): Wait;

  /** @throws the error that prevents sending now, if any. */
  protected checkSends(): void {
    this.opening.check();
  }

  /** @throws {UsageError} if a payload of this size is too large for the transport. */
  protected checkSize(_synapse: S, _byteCount: number): void {}

  /** @internal Whether messages of the topic wait to be sent. */
  protected hasQueuedMessages(synapse: S): boolean {
    return synapse.outboxDepth > 0;
  }

  /** @internal Whether a write buffer holds bytes that the operating system has not accepted yet. */
  protected hasBufferedBytes(): boolean {
    return false;
  }

  /** @internal */
  override async flush(options?: FlushOptions): Promise<void> {
    const succeeded = this.#unsent.beginFlush();
    await super.flush(options);
    succeeded();
  }

  /**
   * @internal Like `closeWithin`. Unless the user has given `lingerMs`, the time lasts while the peers
   * take the remaining messages.
   */
  protected linger(
    endsMs: number,
    close: (lingerOver: Promise<void>) => Promise<void>,
  ): Promise<void> {
    return closeWithin(endsMs, close, this.isLingerFixed ? undefined : () => this.sending());
  }

  /** @internal */
  protected sending(): Sending {
    let progress = 0;
    for (const { outboxDepth } of this.synapses.values()) progress += outboxDepth;
    return { progress, isAwaited: undefined };
  }

  /** @internal */
  protected override async deliverRest(endsMs: number): Promise<void> {
    const delivered = this.#backlogs.delivered();
    if (delivered === undefined) return;
    await closeWithin(endsMs, (lingerOver) => Promise.race([delivered, lingerOver]));
    this.#backlogs.close();
  }

  /** @internal */
  protected override closeFinished(): void {
    this.#unsent.end();
  }

  protected override conduct(synapse: S, impulse: Impulse, patience: Patience): Wait {
    impulse.label = this.#origin.label(synapse.sequence++);
    this.addSchemaIfDue(synapse, impulse);
    return this.#send(synapse, impulse, patience) ?? yieldIfDue();
  }

  /** @internal For a message that no plexus has routed, and that therefore lacks its schema. */
  protected addSchemaIfDue(synapse: S, impulse: Impulse): void {
    const { schemaId, sentNeuron } = impulse;
    if (schemaId === undefined) return;
    const sent = (synapse.sentSchemas ??= new SentSchemas());
    const { isShared } = this.plexusTalk;
    if (!sent.isDue(impulse, isShared)) return;
    this.#sendsSchemasOnce = !isShared;
    const known = sentNeuron === undefined ? this.schemas.get(schemaId) : undefined;
    const schema = sentNeuron === undefined ? known?.schema : identityOf(sentNeuron.codec).schema;
    sent.add(impulse, schema && messageRecordOf(schema, known ?? { isUndescribed: true }));
  }

  /** @internal */
  override readinessChanged(topic?: string): void {
    if (this.#sendsSchemasOnce) {
      const synapses = topic === undefined ? this.synapses.values() : [this.synapses.find(topic)];
      for (const synapse of synapses) if (synapse !== undefined) synapse.sentSchemas = undefined;
    }
    super.readinessChanged(topic);
  }

  /** @internal True if the message was transmitted on this transport, so that no plexus has seen it. */
  protected isTransmittedHere({ label }: Impulse): boolean {
    return label !== undefined && this.#origin.isOriginOf(label);
  }

  /** @internal */
  override transduce(impulse: Impulse, patience?: Patience): Wait {
    if (impulse.staysInProcess) return undefined;
    const { neuron } = impulse;
    // Look up by neuron: with thousands of topics, comparing topic strings causes a cache miss.
    const known = neuron && this.synapseOf(neuron);
    const synapse = known ?? this.obtainSynapse(impulse.topic, neuron);
    return this.#send(synapse, impulse, patience);
  }

  /** @internal A message that is transmitted on a transport goes only there. */
  protected override reachesStream(topic: string): boolean {
    return this.confirms(topic);
  }

  /** @internal */
  protected override refusalOf({ neuron, topic, bytes }: Impulse): Error | undefined {
    try {
      this.checkSends();
    } catch (cause) {
      // "as": `checkSends` throws only errors.
      return cause as Error;
    }
    const synapse = (neuron && this.synapseOf(neuron)) ?? this.obtainSynapse(topic, neuron);
    this.checkSize(synapse, bytes.length);
    return undefined;
  }

  #send(synapse: S, impulse: Impulse, patience: Patience | undefined): Wait {
    this.checkSends();
    const byteCount = impulse.heldByteCount || synapse.encode(impulse).length;
    this.checkSize(synapse, byteCount);
    synapse.sent += 1;
    synapse.bytesSent += byteCount;
    const wait = this.offer(synapse, impulse, patience);
    this.#unsent.note(synapse);
    return wait;
  }

  /**
   * Delivers an incoming message.
   * @param from If given, a full handler holds back only its own topic.
   * @returns A promise if a receiver's queue is full. Deliver nothing more until it settles.
   */
  protected arrived(
    topic: string,
    bytes: Uint8Array,
    label: Label | undefined,
    notes?: ArrivalMetadata,
    from?: Upstream,
  ): Wait {
    const synapse = this.synapseForArrival(topic);
    if (typeof synapse === "string") {
      this.otherCounters.received += 1;
      this.otherCounters.bytesReceived += bytes.length;
      if (notes !== undefined) this.schemas.receive(notes);
      this.droppedElsewhere(synapse, topic);
      return undefined;
    }
    return this.arrivedAt(synapse, bytes, label, notes, from);
  }

  /** Like `arrived`, for a known synapse. */
  protected arrivedAt(
    synapse: S,
    bytes: Uint8Array,
    label: Label | undefined,
    notes?: ArrivalMetadata,
    from?: Upstream,
  ): Wait {
    if (notes?.call !== undefined) {
      if (this.framesIn(notes.call).length > 0) return undefined;
      notes = { ...notes, call: roleOnly(notes.call) };
    }
    synapse.received += 1;
    synapse.bytesReceived += bytes.length;
    const isBacklogged = from !== undefined && this.#backlogs.has(synapse);
    // A view would keep the whole receive buffer in memory.
    if (isBacklogged && 2 * bytes.length < bytes.buffer.byteLength) bytes = bytes.slice();
    const impulse = Impulse.ofBytes(synapse.neuron ?? synapse.topic, bytes, this, label, notes);
    if (notes?.staysInProcess === true) impulse.keepInProcess();
    if (isBacklogged) return this.#backlogs.add(synapse, impulse, from);
    const wait = this.#receive(synapse, impulse);
    if (wait === undefined || from === undefined) return wait;
    return this.#backlogs.blocked(synapse, impulse, wait);
  }

  /** The queue that refuses the message counts the drop, and there is no local sender to notify. */
  #receive(synapse: S, impulse: Impulse): Wait {
    return this.#dispatch(synapse, impulse)?.catch(() => {});
  }

  /**
   * Extracts the headers of the call frames that a call mark addresses to this ganglion. If there
   * are any, the plexus receives the message as a call frame, and delivers it to subscribers from
   * there.
   */
  protected framesIn(mark: Uint8Array): readonly Uint8Array[] {
    try {
      return headsFor(mark, this.plexusTalk.name);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      return [];
    }
  }

  /** What this transport's `CallCarrier` needs from it. */
  protected get carrierHost(): CarrierHost<S> {
    const synapseOf = ({ neuron, topic }: Impulse): S =>
      (neuron && this.synapseOf(neuron)) ??
      this.synapses.find(topic) ??
      this.obtainPassing(topic, neuron);
    return {
      schemas: this.schemas,
      synapseOf,
      checkSize: (impulse) => this.checkSize(synapseOf(impulse), impulse.bytes.length),
      sent: (impulse) => {
        const synapse = synapseOf(impulse);
        synapse.sent += 1;
        synapse.bytesSent += impulse.bytes.length;
      },
      received: (impulse) => {
        const synapse = synapseOf(impulse);
        synapse.received += 1;
        synapse.bytesReceived += impulse.bytes.length;
        return synapse.hasReceptors ? this.#deliver(synapse, impulse) : undefined;
      },
      offer: (impulse) => {
        const patience = { timeoutMs: this.sendTimeoutMs };
        const synapse = synapseOf(impulse);
        try {
          if (this.isClosing) return;
          this.checkSize(synapse, impulse.bytes.length);
          this.offer(synapse, impulse, patience)?.catch(() => {});
        } catch (cause) {
          synapse.dropped("unsendable", 1, cause);
        }
      },
    };
  }

  #dispatch(synapse: S, impulse: Impulse): Wait {
    const junction = this.junction;
    if (junction === undefined || !synapse.isWantedByPlexus) {
      this.schemas.receive(impulse);
      return this.#deliver(synapse, impulse);
    }
    synapse.entry ??= junction.entryOf(synapse.topic);
    const forwarded = junction.arrive(impulse, this, undefined, synapse.entry);
    return !synapse.hasReceptors
      ? forwarded
      : joinWaits(this.#deliver(synapse, impulse), forwarded);
  }

  #deliver(synapse: S, impulse: Impulse): Wait {
    if (!synapse.hasReceptors) {
      if (isCopy(impulse.call)) return undefined;
      synapse.dropped("unclaimed");
      impulse.receipt?.failed(new ClosedError(`nobody reacts to ${synapse.topic} any more`));
      return undefined;
    }
    if (impulse.label !== undefined) {
      const verdict = synapse.checkDuplicate(impulse, impulse.label, this.#origin);
      if (verdict === "duplicate") return undefined;
      if (verdict === "late") synapse.rare.late += 1;
    }
    return synapse.transduceToAudience(impulse);
  }

  /**
   * The synapse for an incoming topic. Creates it if the plexus subscribes to exactly this topic,
   * which then needs no validation. Returns undefined for other unknown topics: pass those to
   * `arrived`.
   */
  protected synapseAskedFor(topic: string): S | undefined {
    const known = this.synapses.find(topic);
    if (known !== undefined || !this.#wantedByPlexus.hasExactly(topic) || isPattern(topic))
      return known;
    return this.obtainPassing(topic, undefined);
  }

  protected override makeSynapse(topic: string, neuron: Neuron | undefined): S {
    // Incoming messages carry the neuron, so that other transports can find their synapse by it.
    const synapse = this.makeWireSynapse(topic, neuron ?? this.junction?.neuronOf(topic));
    synapse.isWantedByPlexus = this.#wantedByPlexus.has(topic);
    synapse.unsent = this.#unsent;
    return synapse;
  }

  protected abstract makeWireSynapse(topic: string, neuron: Neuron | undefined): S;

  protected override wantsUnknown(topic: string): boolean {
    return super.wantsUnknown(topic) || this.#wantedByPlexus.has(topic);
  }

  protected override isNamedAround(target: TopicPattern): boolean {
    return this.#wantedByPlexus.hasExactly(target);
  }

  protected override junctionChanged(): void {
    this.entriesForgotten();
  }

  protected override entriesForgotten(): void {
    for (const synapse of this.synapses.values()) synapse.entry = undefined;
  }

  protected override junctionWants(target: TopicPattern, wanted: boolean, forStates = false): void {
    const wasForStates = this.#wantedForStates.delete(target);
    const wasSubscribed = this.#wantedByPlexus.hasExactly(target) && !wasForStates;
    if (forStates) this.#wantedForStates.add(target);
    if (wanted) this.#wantedByPlexus.add(target);
    else this.#wantedByPlexus.delete(target);
    for (const synapse of this.synapses.matching(target)) {
      synapse.isWantedByPlexus = this.#wantedByPlexus.has(synapse.topic);
    }
    if (wasSubscribed !== (wanted && !forStates)) this.interestChanged(target, !wasSubscribed);
  }
}
