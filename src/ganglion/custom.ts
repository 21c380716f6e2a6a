/**
 * "plexo/custom": CustomGanglion, which builds a transport on any channel that carries byte
 * messages.
 *
 * Each message is an envelope, as on a pair: topic, payload, id and optional fields.
 */

import type { ArrivalMetadata, Impulse } from "../core/impulse.ts";
import { arrivedLabel } from "../core/impulse-id.ts";
import { fieldsOf, metadataOf, withSchemaOf } from "../core/metadata-fields.ts";
import type { Neuron } from "../core/neuron.ts";
import { type Patience, type QueueOptions, queueOptionTable } from "../core/queue.ts";
import type { Talk } from "../core/talk.ts";
import { topicBytesMax } from "../core/topic.ts";
import { type AsyncContext, captureContext } from "../io/async-context.ts";
import { runDueTimersSoon } from "../io/due-timers.ts";
import { decodeTopic } from "../protocol/decode-topic.ts";
import { EnvelopeReader } from "../protocol/envelope.ts";
import { frameOf } from "../protocol/requests/call-mark.ts";
import { Span } from "../protocol/span.ts";
import { hasFunctions, wrongArgument } from "../util/checks/arguments.ts";
import { checkOptions, type OptionTable } from "../util/checks/options.ts";
import { ClosedError, PeerError, type PlexoError, UsageError } from "../util/errors.ts";
import { DrainCounter } from "../util/waiting/drain-counter.ts";
import { isThenable } from "../util/waiting/thenable.ts";
import type { Wait } from "../util/waiting/wait.ts";
import { controlTopic, MessageControl } from "./control/message-control.ts";
import { type GanglionOptions, ganglionOptionTable } from "./options.ts";
import { TransportGanglion } from "./transport.ts";
import { EnvelopeSynapse } from "./wire/envelope-synapse.ts";
import { type Carrier, Outbox } from "./wire/outbox.ts";

/** The channel that carries the messages of a `CustomGanglion` to its peers. */
export interface Medium {
  /**
   * Sends one message. You may keep or modify the bytes. If `send` returns a promise, the next
   * message waits for it. If it throws or rejects, the message is dropped and counted as
   * `unsendable`.
   */
  // With `void`, an arrow function may return the result of any call.
  // The type is `Uint8Array<ArrayBuffer>`, which the DOM requires, in a form that TypeScript 5.4 reads.
  send(message: ReturnType<Uint8Array["slice"]>): Promise<void> | void;
  /**
   * Called once, when all messages are sent or `lingerMs` has elapsed. The ganglion's `close`
   * awaits the returned promise, but takes at most `lingerMs` in total.
   */
  close?(): Promise<void> | void;
  /** Keeps the process alive, like `ref` in Node. */
  ref?(): void;
  /** Lets the process exit. */
  unref?(): void;
}

/** Options of a `CustomGanglion`. */
export interface CustomOptions extends GanglionOptions {
  /**
   * The send queue, used while `send` is busy. It holds at most 64 MiB. Default: 1000 messages,
   * policy `block`.
   */
  readonly queue?: QueueOptions | undefined;
}

const customOptionTable: OptionTable<CustomOptions> = {
  ...ganglionOptionTable,
  queue: queueOptionTable,
};

const queueBytesMax = 64 * 1024 * 1024;

/**
 * A transport over your own channel. Provide a `send` function, and pass incoming messages to
 * `receive`.
 *
 * ```ts
 * const channel = new BroadcastChannel("brewery");
 * const ganglion = new CustomGanglion({
 *   send: (message) => channel.postMessage(message),
 *   close: () => channel.close(),
 * });
 * channel.onmessage = ({ data }) => void ganglion.receive(data);
 * ```
 */
export class CustomGanglion extends TransportGanglion<EnvelopeSynapse> {
  readonly #medium: Medium;
  readonly #outbox: Outbox<EnvelopeSynapse>;
  readonly #control: MessageControl;
  readonly #envelope = new EnvelopeReader();
  /** True until `send` has finished. Messages that `send` itself transmits are queued too. */
  #isBusy = false;
  /** The synapse of the message whose `send` promise is pending. */
  #sending: EnvelopeSynapse | undefined;
  readonly #sent = new DrainCounter();
  /** The async contexts in which the queued messages were transmitted. */
  readonly #contexts = new WeakMap<Impulse, AsyncContext>();
  #isFlushing = false;
  #isShut = false;

  /** @throws {UsageError} if the medium has no `send` function, or an option is invalid. */
  constructor(medium: Medium, options: CustomOptions = {}) {
    if (!hasFunctions(medium, ["send"])) {
      throw wrongArgument(
        "the medium given to CustomGanglion",
        medium,
        "an object with a function send",
      );
    }
    checkOptions("CustomGanglion", options, customOptionTable);
    super(options, "custom");
    this.#medium = medium;
    this.#outbox = new Outbox(`send queue of ${this.name}`, options.queue, queueBytesMax);
    const carrier = this.#carrier();
    this.#outbox.connect(carrier);
    this.#control = new MessageControl(this, {
      host: this.carrierHost,
      carrier,
      messages: this.#outbox,
    });
  }

  /**
   * Delivers one incoming message: the bytes that a peer's `send` was given, as an `ArrayBuffer` or
   * any view of one. Do not modify them afterwards. Any other input, even a string or a `Blob`, is
   * dropped and counted as `malformed`.
   * @returns A promise while the queue of a slow reactant (handler) is full. If you can, deliver
   *   nothing more until it settles. Otherwise as many further messages wait as the reactant's
   *   queue holds, and the rest are dropped and counted.
   */
  receive(data: ArrayBufferLike | ArrayBufferView): Promise<void> | undefined {
    if (this.#isShut) return undefined;
    runDueTimersSoon();
    const message = bytesOf(data);
    // Never throw here: the input is untrusted, and the caller is an event listener of the channel.
    if (message === undefined) {
      const expected =
        'a Uint8Array or an ArrayBuffer (on a WebSocket, set binaryType to "arraybuffer")';
      this.#dropMalformed(wrongArgument("the message given to receive", data, expected));
      return undefined;
    }
    // An array whose buffer was transferred to another thread is also empty.
    if (message.length === 0) {
      this.#dropMalformed(new PeerError("the message is empty"));
      return undefined;
    }
    let topic: string;
    let notes: ArrivalMetadata | undefined;
    try {
      topic = this.#read(message);
      const { fields } = this.#envelope;
      notes = fields && metadataOf(fields);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      this.#dropMalformed(cause);
      return undefined;
    }
    const { payload, labelled } = this.#envelope;
    if (topic === controlTopic) {
      this.#receiveControl(payload);
      return undefined;
    }
    if (notes?.call !== undefined && this.#receiveCall(topic, payload, notes.call))
      return undefined;
    const label = labelled ? arrivedLabel(this.#envelope) : undefined;
    const wait = this.arrived(topic, payload, label, notes);
    if (wait !== undefined) void this.#control.pauseUntil(wait);
    return wait;
  }

  /**
   * @returns False if the request or reply is addressed to another peer, but has local subscribers.
   */
  #receiveCall(topic: string, payload: Uint8Array, mark: Uint8Array): boolean {
    const heads = this.framesIn(mark);
    for (const head of heads) {
      const [frame, sender] = frameOf(head, payload);
      this.junction?.heard?.(frame, this, sender);
    }
    if (heads.length > 0) return true;
    return !this.wantsUnknown(topic) && this.synapses.find(topic)?.hasReceptors !== true;
  }

  /** Passes a peer's control message to the plexus. */
  #receiveControl(frame: Uint8Array): void {
    try {
      const control = this.#control.read(frame);
      if (control !== undefined) this.junction?.heard?.(control.message, this, control.from);
    } catch (cause) {
      if (!(cause instanceof PeerError)) throw cause;
      this.#dropMalformed(cause);
    }
  }

  protected override get plexusTalk(): Talk {
    return this.#control;
  }

  #dropMalformed(cause: PlexoError): void {
    this.otherCounters.received += 1;
    this.droppedElsewhere("malformed", undefined, cause);
  }

  /** @returns The topic. The other parts are in `#envelope`. @throws {PeerError} */
  #read(message: Uint8Array): string {
    this.#envelope.read(Span.of(message));
    const { topic } = this.#envelope;
    if (topic.byteCount <= topicBytesMax) return decodeTopic(topic);
    throw new PeerError(`topic of ${topic.byteCount} bytes, at most ${topicBytesMax} accepted`);
  }

  protected override makeWireSynapse(topic: string, neuron: Neuron | undefined): EnvelopeSynapse {
    return new EnvelopeSynapse(topic, neuron, this);
  }

  protected override checkSize({ envelopes }: EnvelopeSynapse, byteCount: number): void {
    envelopes.checkPayload(byteCount);
  }

  /** @internal */
  protected override hasQueuedMessages(synapse: EnvelopeSynapse): boolean {
    return super.hasQueuedMessages(synapse) || this.#sending === synapse;
  }

  protected override offer(
    synapse: EnvelopeSynapse,
    impulse: Impulse,
    patience: Patience | undefined,
  ): Wait {
    if (this.#isBusy || !this.#outbox.isEmpty) this.#contexts.set(impulse, captureContext());
    return this.#outbox.offer(synapse, impulse, patience);
  }

  #carrier(): Carrier<EnvelopeSynapse> {
    const isWritable = (): boolean => !this.#isBusy;
    return {
      get isWritable() {
        return isWritable();
      },
      carry: (synapse, impulse) => {
        this.#isBusy = true;
        try {
          const hasSchema = impulse.schemaRecord !== undefined;
          const sent = hasSchema
            ? this.#sendWithSchema(synapse, impulse)
            : this.#send(synapse, impulse, fieldsOf(impulse));
          if (isThenable(sent)) {
            void this.#awaitSend(sent, synapse);
            return;
          }
        } catch (cause) {
          synapse.dropped("unsendable", 1, cause);
        }
        this.#sendNext();
      },
    };
  }

  #send({ envelopes }: EnvelopeSynapse, impulse: Impulse, fields: Uint8Array | undefined): unknown {
    // "as": each envelope is written into a new `ArrayBuffer`.
    const message = envelopes.encode(
      impulse.bytes,
      impulse.label,
      fields,
    ) as Uint8Array<ArrayBuffer>;
    const context = this.#contexts.get(impulse);
    const send = (): unknown => this.#medium.send(message);
    return context === undefined ? send() : context.runInAsyncScope(send);
  }

  /** The medium's size limit is unknown, so a message that it refuses goes again without the schema. */
  #sendWithSchema(synapse: EnvelopeSynapse, impulse: Impulse): unknown {
    const fields = fieldsOf(impulse);
    const sendWithout = (): unknown =>
      this.#isShut ? undefined : this.#send(synapse, impulse, fields);
    try {
      const sent = this.#send(synapse, impulse, withSchemaOf(impulse, fields, Infinity));
      return isThenable(sent) ? sent.then(undefined, sendWithout) : sent;
    } catch {
      return sendWithout();
    }
  }

  async #awaitSend(sent: PromiseLike<unknown>, synapse: EnvelopeSynapse): Promise<void> {
    this.#sending = synapse;
    try {
      await sent;
    } catch (cause) {
      // After `shut`, the message is already counted.
      if (!this.#isShut) synapse.dropped("unsendable", 1, cause);
    }
    this.#sending = undefined;
    this.#sent.left(1, 0);
    this.#sendNext();
  }

  /** Continues with the queued messages after `send` has finished. */
  #sendNext(): void {
    this.#isBusy = false;
    // The running loop in `flush` sends the next message. Recursing would overflow the stack.
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    try {
      do {
        this.#control.outbox.flush();
        this.#outbox.flush();
        // `send` itself may have queued control messages.
      } while (!this.#isBusy && (!this.#control.outbox.isEmpty || this.#control.outbox.hasFrames));
    } finally {
      this.#isFlushing = false;
    }
  }

  protected override async flushed(signal: AbortSignal | undefined): Promise<void> {
    await this.#outbox.passed(signal);
    if (this.#sending !== undefined) await this.#sent.wait(1, signal);
  }

  /** The ganglion cannot know which peers the medium reaches. */
  protected override receivers(): undefined {
    return undefined;
  }

  protected override isReady(topic: string, receivers: number | undefined): boolean {
    if (receivers === undefined) return true;
    throw new UsageError(`${this.name} cannot count the receivers of ${topic}`, {
      details: { topic, receivers },
    });
  }

  protected override async shut(endsMs: number): Promise<void> {
    await this.linger(endsMs, async (lingerOver) => {
      await Promise.race([this.#allSent(), lingerOver]);
      this.#control.outbox.close();
      this.#outbox.close(new ClosedError("the ganglion was closed while the message waited"));
      this.#isShut = true;
      this.#sending?.dropped("unconfirmed");
      this.#sending = undefined;
      this.#sent.rejectAll(
        new ClosedError("the ganglion was closed while the message was being sent"),
      );
      await Promise.race([this.#medium.close?.(), lingerOver]);
    });
  }

  async #allSent(): Promise<void> {
    await this.#outbox.empty();
    await this.#control.outbox.empty();
    await this.flushed(undefined);
    // Call frames are queued only while `send` is busy.
    while (this.#sending !== undefined) await this.#sent.wait(1);
  }

  override ref(): void {
    this.#outbox.ref();
    this.#medium.ref?.();
  }

  override unref(): void {
    this.#outbox.unref();
    this.#medium.unref?.();
  }
}

/** Views the bytes without copying them. Unlike `instanceof`, it accepts those of other realms. */
function bytesOf(data: unknown): Uint8Array | undefined {
  if (data instanceof Uint8Array) return data;
  try {
    if (ArrayBuffer.isView(data))
      return new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
    const isBuffer = Object.prototype.toString.call(data).endsWith("ArrayBuffer]");
    // "as": just checked.
    return isBuffer ? new Uint8Array(data as ArrayBuffer) : undefined;
  } catch {
    // The buffer was transferred to another thread.
    return new Uint8Array();
  }
}
