/**
 * Impulse (plain term: message): one message in flight. Its value and its bytes are each made at
 * most once.
 */

import { wrongArgument } from "./checks/given.ts";
import type { Codec } from "./codec/codec.ts";
import type { Delivery, Receipt } from "./delivery.ts";
import { CodecError } from "./errors.ts";
import type { Ganglion } from "./ganglion/ganglion.ts";
import type { ImpulseId, Label } from "./identity.ts";
import type { Neuron } from "./neuron.ts";
import { because } from "./text/cause.ts";
import { inspectAs } from "./text/inspect-as.ts";
import type { TraceContext } from "./trace-context.ts";

/** What travels with a message if its sender asks for it. */
interface Marks {
  readonly trace?: TraceContext | undefined;
  /** Milliseconds since 1970. */
  readonly sentAtMs?: number | undefined;
  /** Identifies a request or a reply; see `protocol/questions/call-mark.ts`. */
  readonly call?: Uint8Array | undefined;
}

/** What a transport knows about an incoming message besides its bytes and its id. */
export interface ArrivalNotes extends Marks {
  readonly delivery?: Delivery | undefined;
  /** Waits for the outcome of the message. */
  readonly receipt?: Receipt | undefined;
  /** True if its sender expects an answer by the transport's own means; see `Requests`. */
  readonly isRequest?: boolean | undefined;
  /** True if a stream had stored it before the subscription began. */
  readonly isReplayed?: boolean | undefined;
}

/**
 * One message in flight. Reactants get it as their second argument, with the topic, the id and the
 * source.
 */
export class Impulse<T = unknown> {
  // One impulse is made for each message. So it has few fields: the neuron stands for its topic, and
  // what is true or false of an impulse is in the bits of `state`. And they are declared only: fields
  // that are defined, or private by `#`, take more of the code that the engine puts into one function.
  // With them a message within the process took half as long again. A method that is private by `#`
  // would be one more field of each impulse.

  /** The external ganglion it arrived through; undefined if it was transmitted here. */
  declare readonly source: Ganglion | undefined;
  /** @internal The id as it is used internally. */
  declare label: Label | undefined;
  declare private address: Neuron<T> | string;
  // With `severalCodecs` a Map of the values by their codec, else a T.
  declare private value: T | undefined;
  declare private knownBytes: Uint8Array | undefined;
  declare private state: number;
  // Only messages with marks have this field at all.
  declare private marks?: Marks;

  /** @internal */
  protected constructor(
    address: Neuron<T> | string,
    source: Ganglion | undefined,
    label: Label | undefined,
    bytes: Uint8Array | undefined,
    value: T | undefined,
    state: number,
  ) {
    this.source = source;
    this.address = address;
    this.value = value;
    this.knownBytes = bytes;
    this.label = label;
    this.state = state;
  }

  /** A message with a value that is transmitted here. */
  static ofValue<T>(neuron: Neuron<T>, value: T): Impulse<T> {
    return new Impulse(neuron, undefined, undefined, undefined, value, states.sentValue);
  }

  /**
   * A message with bytes that are transmitted here, or arrived from `source`.
   * @param address The neuron, or the topic if no neuron is known.
   */
  static ofBytes<T>(
    address: Neuron<T> | string,
    bytes: Uint8Array,
    source?: Ganglion,
    label?: Label,
    notes?: ArrivalNotes,
  ): Impulse<T> {
    return notes === undefined
      ? new Impulse(address, source, label, bytes, undefined, 0)
      : new NotedImpulse(address, source, label, bytes, notes);
  }

  get topic(): string {
    const address = this.address;
    return typeof address === "string" ? address : address.name;
  }

  /** The neuron; undefined for a topic that only a pattern matches. */
  get neuron(): Neuron<T> | undefined {
    const address = this.address;
    return typeof address === "string" ? undefined : address;
  }

  /** The message's id. Undefined if it never left this process, or if its sender gives none. */
  get id(): ImpulseId | undefined {
    const label = this.label;
    if (label === undefined) return undefined;
    const origin = (BigInt(label.originHigh >>> 0) << 32n) | BigInt(label.originLow >>> 0);
    return { origin, sequence: label.sequence, hops: label.hops };
  }

  /** The trace it belongs to, if its sender provided one; see `PlexusOptions.traceContext`. */
  get trace(): TraceContext | undefined {
    return this.marks?.trace;
  }

  /**
   * When it was transmitted, by the sender's clock, if it says so; see `PlexusOptions.timestamps`.
   */
  get sentAt(): Date | undefined {
    const { sentAtMs } = this;
    return sentAtMs === undefined ? undefined : new Date(sentAtMs);
  }

  /** @internal The same in milliseconds since 1970. */
  get sentAtMs(): number | undefined {
    return this.marks?.sentAtMs;
  }

  /** @internal The call mark of a request or a reply. */
  get call(): Uint8Array | undefined {
    return this.marks?.call;
  }

  /** @internal Notes what travels with a message that is transmitted here. */
  mark(marks: Marks): void {
    this.marks = marks;
  }

  /** How it was delivered, if it came from a server that stores messages (JetStream). */
  get delivery(): Delivery | undefined {
    return undefined;
  }

  /** @internal Waits for its reactants to finish. */
  get receipt(): Receipt | undefined {
    return undefined;
  }

  /** @internal True if its sender expects an answer by the transport's own means. */
  get isRequest(): boolean {
    return false;
  }

  /** @internal True if a stream had stored it before the subscription began. */
  get isReplayed(): boolean {
    return false;
  }

  /** @internal True if a server delivered it again on purpose. */
  get isRepeated(): boolean {
    return (this.delivery?.attempt ?? 1) > 1;
  }

  /**
   * The payload: the received bytes, or the encoded value. Received bytes are a view into a buffer
   * that is reused, so copy what you keep.
   * @throws {CodecError} if the value does not fit its codec.
   */
  get bytes(): Uint8Array {
    return this.knownBytes ?? this.encode();
  }

  /** @internal The length of the payload, or 0 while the value has not been encoded. */
  get heldByteCount(): number {
    return this.knownBytes?.length ?? 0;
  }

  /**
   * @internal Encodes the value, unless the bytes exist already.
   * @throws {CodecError} if the value does not fit its codec.
   */
  encode(): Uint8Array {
    if (this.knownBytes !== undefined) return this.knownBytes;
    try {
      // Without bytes it was made by `ofValue`, which has a neuron and its value.
      const neuron = this.address as Neuron<T>;
      const bytes = neuron.codec.encode(this.value as T);
      // Checked here, because a transport may read them when nobody can catch the error.
      if (!isBytes(bytes)) throw wrongArgument("the result of encode", bytes, "a Uint8Array");
      this.knownBytes = bytes;
      return bytes;
    } catch (cause) {
      throw codecErrorOf(cause, "encoded", this.topic);
    }
  }

  /** @internal True if it arrived from a peer that gives no ids, even if it got one here. */
  get cameWithoutId(): boolean {
    // On arrival a peer's id has crossed one transport, and one of this process none.
    return this.source !== undefined && (this.label === undefined || this.label.hops === 0);
  }

  /** @internal True once a reactant has it, or has it in its queue. */
  get isClaimed(): boolean {
    return (this.state & states.claimed) !== 0;
  }

  /** @internal */
  claim(): void {
    this.state |= states.claimed;
  }

  /** @internal True if it must not be sent to other processes any more. */
  get staysInProcess(): boolean {
    return (this.state & states.staysInProcess) !== 0;
  }

  /** @internal Keeps it from being sent to other processes. */
  keepInProcess(): void {
    this.state |= states.staysInProcess;
  }

  /** @internal True if it holds the value that was transmitted here, whatever the codec. */
  get holdsSentValue(): boolean {
    return (this.state & states.sentValue) !== 0;
  }

  /** @internal That value. */
  get sentValue(): unknown {
    return this.value;
  }

  /**
   * @internal The value: the transmitted one, or the decoded bytes, once per codec.
   * @throws {CodecError} if the codec cannot decode the bytes.
   */
  valueBy<V>(neuron: Neuron<V>): V {
    const state = this.state;
    const isOwnCodec = (state & states.decoded) !== 0 && this.codec === neuron.codec;
    // The topic is the neuron's, so a value under it is a V by contract.
    if (isOwnCodec || (state & states.sentValue) !== 0) return this.value as unknown as V;
    if ((state & (states.decoded | states.severalCodecs)) !== 0) return this.valueByAnother(neuron);
    const value = this.decodeBy(neuron);
    // From here on the neuron says by which codec the value was made.
    this.address = neuron as unknown as Neuron<T>;
    this.value = value as unknown as T;
    this.state |= states.decoded;
    return value;
  }

  private get codec(): Codec<unknown> | undefined {
    return this.neuron?.codec;
  }

  private decodeBy<V>(neuron: Neuron<V>): V {
    try {
      return neuron.codec.decode(this.bytes);
    } catch (cause) {
      throw codecErrorOf(cause, "decoded", this.topic);
    }
  }

  // Rare: neurons of one name nearly always share their codec. So only from here on is there a Map.
  private valueByAnother<V>(neuron: Neuron<V>): V {
    if ((this.state & states.severalCodecs) === 0) {
      this.value = new Map([[this.codec, this.value]]) as T;
      this.state = (this.state & ~states.decoded) | states.severalCodecs;
    }
    const values = this.value as Map<unknown, unknown>;
    // "as": the Map holds what each codec decoded.
    if (values.has(neuron.codec)) return values.get(neuron.codec) as V;
    const value = this.decodeBy(neuron);
    values.set(neuron.codec, value);
    return value;
  }
}

// Without its value, which might have to be decoded first.
inspectAs(Impulse, ({ topic, id, source, trace, sentAt, delivery }) => {
  return { topic, id, source: source?.name, trace, sentAt, delivery };
});

/** An impulse with notes. It is a class of its own, so that all others need no field for them. */
class NotedImpulse<T> extends Impulse<T> {
  /**
   * Printed, for example by `console.log`, where the name of this class would mean nothing to
   * anybody.
   */
  static override readonly name = "Impulse";
  readonly #notes: ArrivalNotes;

  constructor(
    address: Neuron<T> | string,
    source: Ganglion | undefined,
    label: Label | undefined,
    bytes: Uint8Array,
    notes: ArrivalNotes,
  ) {
    super(address, source, label, bytes, undefined, 0);
    this.#notes = notes;
  }

  override get trace(): TraceContext | undefined {
    return this.#notes.trace;
  }

  override get sentAtMs(): number | undefined {
    return this.#notes.sentAtMs;
  }

  override get call(): Uint8Array | undefined {
    return this.#notes.call;
  }

  override get isReplayed(): boolean {
    return this.#notes.isReplayed === true;
  }

  override get delivery(): Delivery | undefined {
    return this.#notes.delivery;
  }

  override get receipt(): Receipt | undefined {
    return this.#notes.receipt;
  }

  override get isRequest(): boolean {
    return this.#notes.isRequest === true;
  }
}

/** Bits of an impulse's state. */
const states = {
  /** It holds the value that was transmitted here. */
  sentValue: 1,
  /** It holds the value that its neuron's codec decoded. */
  decoded: 2,
  /** It holds one value for each of several codecs. */
  severalCodecs: 4,
  /** See `isClaimed`. */
  claimed: 8,
  /** See `staysInProcess`. */
  staysInProcess: 16,
} as const;

/** Any array of bytes will do: that of an image is a `Uint8ClampedArray`. */
function isBytes(value: unknown): boolean {
  // By its shape: it may come from another realm.
  return ArrayBuffer.isView(value) && "BYTES_PER_ELEMENT" in value && value.BYTES_PER_ELEMENT === 1;
}

/** A custom codec may throw anything. Callers get a `CodecError` that names the topic. */
function codecErrorOf(cause: unknown, done: "encoded" | "decoded", topic: string): CodecError {
  return new CodecError(because(`a message of ${topic} cannot be ${done}`, cause), {
    cause,
    details: { topic },
  });
}
