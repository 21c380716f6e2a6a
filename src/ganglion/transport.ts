/** TransportGanglion: what all ganglia that reach other processes have in common. */

import { ClosedError, PeerError } from "../errors.ts";
import { type Label, Origin } from "../identity.ts";
import { type ArrivalNotes, Impulse } from "../impulse.ts";
import type { Neuron } from "../neuron.ts";
import { headsFor, isCopy, roleOnly } from "../protocol/questions/call-mark.ts";
import type { Patience } from "../queue.ts";
import { Synapse } from "../synapse.ts";
import { Utf8Writer } from "../text/utf8-writer.ts";
import { isPattern, type TopicPattern, TopicSet } from "../topic.ts";
import { both, type Wait } from "../waiting/wait.ts";
import { GanglionBase } from "./base.ts";
import type { CarrierHost } from "./call-carrier.ts";
import { Opening } from "./opening.ts";
import type { Talk } from "./talk.ts";

/** A synapse of a transport, with the topic's bytes and whether the plexus wants it. */
export class WireSynapse extends Synapse {
  /** True while the plexus wants the topic. */
  wantedAbove = false;
  /**
   * The plexus's own entry for the topic, which saves a look-up; see `Junction.entryOf`. Undefined
   * until asked for.
   */
  entry: object | undefined;
  #topicBytes: Uint8Array | undefined;

  /** The topic in UTF-8, made at first use: receiving does not need it. */
  get topicBytes(): Uint8Array {
    this.#topicBytes ??= utf8.write(this.topic);
    return this.#topicBytes;
  }
}

// One writer for all topics: with separate memory for each, thousands in use cost one more cache miss a
// message.
const utf8 = new Utf8Writer();

/**
 * Subclasses begin their `opening`, send what `offer` gives them and call `arrived` with incoming
 * messages.
 * @typeParam S What the transport keeps for each topic.
 */
export abstract class TransportGanglion<
  S extends WireSynapse = WireSynapse,
> extends GanglionBase<S> {
  readonly external = true;
  protected readonly opening: Opening = new Opening(this);
  readonly #origin = new Origin();
  readonly #wantedAbove = new TopicSet();

  /**
   * Resolves when it is open: it listens or has begun to connect, is connected to its server, or has
   * joined its network. Rejects if it cannot be opened. If you do not await it, an incident reports
   * the failure.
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

  /** Puts an impulse into the queue of the transport; a promise while there is no place. */
  protected abstract offer(synapse: S, impulse: Impulse, patience: Patience | undefined): Wait;

  /** @throws the reason why nothing can be sent now, if there is one. */
  protected checkSends(): void {
    this.opening.check();
  }

  /** @throws {UsageError} if the transport cannot carry a payload of so many bytes. */
  protected checkSize(_synapse: S, _byteCount: number): void {}

  protected override conduct(synapse: S, impulse: Impulse, patience: Patience): Wait {
    impulse.label = this.#origin.label(synapse.sequence++);
    return this.#send(synapse, impulse, patience);
  }

  override transduce(impulse: Impulse, patience?: Patience): Wait {
    if (impulse.staysInProcess) return undefined;
    const { neuron } = impulse;
    // By the neuron: with thousands of topics in use, comparing their texts would be a cache miss.
    const known = neuron && this.synapseOf(neuron);
    const synapse = known ?? this.obtainSynapse(impulse.topic, neuron);
    return this.#send(synapse, impulse, patience);
  }

  #send(synapse: S, impulse: Impulse, patience: Patience | undefined): Wait {
    this.checkSends();
    let byteCount: number;
    try {
      byteCount = impulse.bytes.length;
    } catch (cause) {
      synapse.rare.encodeErrors += 1;
      throw cause;
    }
    this.checkSize(synapse, byteCount);
    synapse.sent += 1;
    synapse.bytesSent += byteCount;
    return this.offer(synapse, impulse, patience);
  }

  /**
   * Passes on a message that has arrived.
   * @returns A promise if a receiver's queue is full: pass on nothing more until it is settled.
   */
  protected arrived(
    topic: string,
    bytes: Uint8Array,
    label: Label | undefined,
    notes?: ArrivalNotes,
  ): Wait {
    const synapse = this.synapseForArrival(topic);
    if (typeof synapse === "string") {
      this.otherCounters.received += 1;
      this.otherCounters.bytesReceived += bytes.length;
      this.droppedElsewhere(synapse, topic);
      return undefined;
    }
    return this.arrivedAt(synapse, bytes, label, notes);
  }

  /** The same for a known synapse. */
  protected arrivedAt(
    synapse: S,
    bytes: Uint8Array,
    label: Label | undefined,
    notes?: ArrivalNotes,
  ): Wait {
    if (notes?.call !== undefined) {
      if (this.framesIn(notes.call).length > 0) return undefined;
      notes = { ...notes, call: roleOnly(notes.call) };
    }
    synapse.received += 1;
    synapse.bytesReceived += bytes.length;
    const impulse = Impulse.ofBytes(synapse.neuron ?? synapse.topic, bytes, this, label, notes);
    const wait = this.#handOn(synapse, impulse);
    // The queue that refused the message has counted it, and there is no sender here to notify.
    return wait?.catch(() => {});
  }

  /**
   * The heads of the call frames for this ganglion in a call mark. If there are any, the plexus gets
   * the message as a frame, and passes it to its subscribers then.
   */
  protected framesIn(mark: Uint8Array): readonly Uint8Array[] {
    try {
      return headsFor(mark, this.plexusTalk.name);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      return [];
    }
  }

  /** For the carrier of its call frames. */
  protected get carrierHost(): CarrierHost<S> {
    const synapseOf = ({ neuron, topic }: Impulse): S =>
      (neuron && this.synapseOf(neuron)) ??
      this.synapses.find(topic) ??
      this.obtainPassing(topic, neuron);
    return {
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

  #handOn(synapse: S, impulse: Impulse): Wait {
    const above = this.junction;
    if (above === undefined || !synapse.wantedAbove) return this.#deliver(synapse, impulse);
    synapse.entry ??= above.entryOf(synapse.topic);
    const there = above.arrive(impulse, this, undefined, synapse.entry);
    return !synapse.hasReceptors ? there : both(this.#deliver(synapse, impulse), there);
  }

  #deliver(synapse: S, impulse: Impulse): Wait {
    if (!synapse.hasReceptors) {
      if (isCopy(impulse.call)) return undefined;
      synapse.dropped("unclaimed");
      impulse.receipt?.failed(new ClosedError(`nobody reacts to ${synapse.topic} any more`));
      return undefined;
    }
    if (impulse.label !== undefined) {
      const verdict = synapse.recognise(impulse, impulse.label, this.#origin);
      if (verdict === "duplicate") return undefined;
      if (verdict === "late") synapse.rare.late += 1;
    }
    return synapse.transduce(impulse);
  }

  /**
   * The synapse of a topic that has arrived. Made if the plexus has asked for the topic by name, which
   * saves the check of a valid one. Undefined for others that are unknown: give them to `arrived`.
   */
  protected synapseAskedFor(topic: string): S | undefined {
    const known = this.synapses.find(topic);
    if (known !== undefined || !this.#wantedAbove.names(topic) || isPattern(topic)) return known;
    return this.obtainPassing(topic, undefined);
  }

  protected override makeSynapse(topic: string, neuron: Neuron | undefined): S {
    // The neuron travels with an incoming message, so that other transports find their synapse by it.
    const synapse = this.makeWireSynapse(topic, neuron ?? this.junction?.neuronOf(topic));
    synapse.wantedAbove = this.#wantedAbove.has(topic);
    return synapse;
  }

  protected abstract makeWireSynapse(topic: string, neuron: Neuron | undefined): S;

  protected override wantsUnknown(topic: string): boolean {
    return super.wantsUnknown(topic) || this.#wantedAbove.has(topic);
  }

  protected override isNamedAround(target: TopicPattern): boolean {
    return this.#wantedAbove.names(target);
  }

  protected override junctionChanged(): void {
    this.entriesForgotten();
  }

  protected override entriesForgotten(): void {
    for (const synapse of this.synapses.values()) synapse.entry = undefined;
  }

  protected override junctionWants(target: TopicPattern, wanted: boolean): void {
    if (wanted) this.#wantedAbove.add(target);
    else this.#wantedAbove.delete(target);
    for (const synapse of this.synapses.matching(target)) {
      synapse.wantedAbove = this.#wantedAbove.has(synapse.topic);
    }
    this.interestChanged(target, wanted);
  }
}
