/** Synapse (plain term: channel): one neuron in one ganglion. */
import { Dendrite } from "./dendrite.ts";
import type { Ganglion } from "./ganglion/ganglion.ts";
import {
  type Label,
  type Origin,
  type OriginWindow,
  RepeatFilter,
  type RepeatWindowPool,
  type Verdict,
} from "./identity.ts";
import type { Impulse } from "./impulse.ts";
import { type DropReason, dropIncident, failureIncident, type Incident } from "./incident.ts";
import type { Neuron } from "./neuron.ts";

/** The ganglion a synapse belongs to, as far as a synapse needs it. */
export interface SynapseOwner {
  readonly name: string;
  /** Holds the windows of its synapses, within one limit. */
  readonly repeatWindows: RepeatWindowPool;
  report(incident: Incident): void;
}

/** No message has this number. */
const noSequence = -1;

/**
 * One object holds all that a message needs of a topic, hence the chain of base classes. With
 * thousands of topics in use, each further object would be another cache miss. For the same reason
 * the fields that each message needs are the first of their class.
 */
export class Synapse extends Dendrite {
  /** Undefined for a topic that came in by a pattern. */
  neuron: Neuron | undefined;
  /**
   * The id of the next message, if that comes from the same origin and in order, as nearly all do.
   * `#window` learns of such messages only when a different one comes, so that each touches one
   * object less.
   */
  #nextHigh = 0;
  #nextLow = 0;
  #nextSequence = noSequence;
  readonly topic: string;
  /** The number of the next message sent from here. */
  sequence = 0;
  /** The neuron's next older synapse; see `Neuron.synapseIn`. */
  older: Synapse | undefined;
  readonly owner: SynapseOwner;
  #repeats: RepeatFilter | undefined;
  /** The window of the last message's origin, which `#repeats` may have forgotten. */
  #window: OriginWindow | undefined;
  /** Those of other neurons with this topic; undefined if there is none. */
  otherCodecs: Set<Neuron["codec"]> | undefined;

  constructor(topic: string, neuron: Neuron | undefined, owner: SynapseOwner) {
    super();
    this.topic = topic;
    this.neuron = neuron;
    this.owner = owner;
  }

  /** Sets the number of the first message. */
  startAt(sequence: number): void {
    this.sequence = sequence;
  }

  /** Grows with each message. */
  get activity(): number {
    return this.received + this.sent + this.delivered + this.sequence;
  }

  /** True if nothing is under way, so that the ganglion may forget the topic until its next message. */
  get isIdle(): boolean {
    return this.queueDepth === 0;
  }

  /**
   * Notes the id of an arrived impulse and tells whether it was seen before. A message that a stream
   * redelivers on purpose counts as new. A duplicate is counted as dropped.
   * @param self The origin of messages sent from here, which are duplicates whenever they come back.
   */
  recognise(impulse: Impulse, label: Label, self: Origin): Verdict {
    const isOwn = self.made(label);
    const verdict = isOwn ? "duplicate" : this.#accept(label);
    if (verdict === "fresh" || (impulse.isRepeated && !isOwn)) return "fresh";
    // No incident: nothing is lost, and with several paths it happens to every message.
    if (verdict === "duplicate") this.countDropped("duplicate", 1);
    return verdict;
  }

  /** True unless the id of a request or a reply was seen before. It may arrive as a frame and as a copy. */
  isNew(impulse: Impulse, self: Origin): boolean {
    const { label } = impulse;
    return label !== undefined && !self.made(label) && this.#accept(label) !== "duplicate";
  }

  #accept(label: Label): Verdict {
    const { originHigh, originLow, sequence } = label;
    if (
      sequence !== this.#nextSequence ||
      originLow !== this.#nextLow ||
      originHigh !== this.#nextHigh
    ) {
      return this.#acceptAnother(label);
    }
    this.#nextSequence = sequence + 1;
    return "fresh";
  }

  #acceptAnother(label: Label): Verdict {
    this.#window?.extendTo(this.#nextSequence - 1);
    const verdict = this.#acceptByWindow(label);
    this.#nextHigh = label.originHigh;
    this.#nextLow = label.originLow;
    this.#nextSequence = this.#window?.next ?? noSequence;
    return verdict;
  }

  #acceptByWindow(label: Label): Verdict {
    if (this.#window?.isOf(label)) return this.#window.accept(label.sequence);
    // Made with the first id.
    this.#repeats ??= new RepeatFilter(this.owner.repeatWindows);
    const verdict = this.#repeats.accept(label);
    this.#window = this.#repeats.last;
    return verdict;
  }

  override dropped(reason: DropReason, count = 1, cause?: unknown): void {
    this.countDropped(reason, count);
    this.tellDropped(reason, count, cause);
  }

  /** Reports dropped messages, which are counted already. */
  protected tellDropped(reason: DropReason, count: number, cause?: unknown): void {
    this.#report(dropIncident(reason, count, cause));
  }

  override reactantFailed(cause: unknown): void {
    this.rare.failed += 1;
    this.#report(failureIncident("reactant-failed", "a reactant failed", cause));
  }

  override unreadable(impulse: Impulse, cause: unknown): void {
    impulse.receipt?.failed(cause);
    if (impulse.holdsSentValue) {
      this.rare.encodeErrors += 1;
      const what = "a message was not delivered to reactants that take its bytes";
      this.#report(failureIncident("transmit-failed", what, cause));
      return;
    }
    this.rare.decodeErrors += 1;
    this.countDropped("undecodable", 1);
    const incident = dropIncident("undecodable", 1, cause);
    // The incident names the ganglion through which the message arrived, not a plexus that passed it on.
    const { source } = impulse;
    if (source === undefined) this.#report(incident);
    else this.#report({ ...incident, ganglion: source.name, ...remoteOf(source) });
  }

  /** As `unreadable`, unless a reactant with the same codec has reported the message. */
  unreadableOnce({ codec }: Neuron, impulse: Impulse, cause: unknown): void {
    if (!this.receptors.some(({ neuron }) => neuron?.codec === codec))
      this.unreadable(impulse, cause);
  }

  /** Reports that a `transmit` has failed. */
  transmitFailed(cause: unknown): void {
    this.#report(failureIncident("transmit-failed", "a message was not sent", cause));
  }

  #report(incident: Incident): void {
    // In this order: properties after a spread take ten times as long (Node 20).
    this.owner.report({ topic: this.topic, ganglion: this.owner.name, ...incident });
  }
}

function remoteOf({ remote }: Ganglion): Pick<Incident, "remote"> {
  return remote === undefined ? {} : { remote };
}
