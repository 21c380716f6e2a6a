/** Subscribes to the topics of `plexo echo`, and prints their messages in order of arrival. */
import { ClosedError, type Impulse, type Neuron, type Plexus, type Subscription } from "plexo";
import type { LineOutput } from "../../output/line-output.ts";
import type { Decoding, SenderSchemas } from "../../payload/sender-schemas.ts";
import { formatMessage, type MessageMetadata } from "./format-message.ts";

/**
 * How many messages of each topic or pattern are queued if the reader of the output is slow. As
 * many transports may be blocked in addition.
 */
const queue = { limit: 64, policy: "block" } as const;

/** If more bytes are held back, the transports are blocked. */
const heldBytesMax = 64 * 1024 * 1024;
/** The approximate overhead of a held message. */
const heldBytesEach = 500;

interface Message {
  readonly bytes: Uint8Array;
  readonly impulse: MessageMetadata;
  readonly arrival: Date;
  readonly reading: Decoding;
}

export interface PrinterOptions {
  readonly plexus: Plexus;
  readonly output: LineOutput;
  readonly readings: SenderSchemas;
  /** The most messages to print. */
  readonly count: number | undefined;
}

export class MessagePrinter {
  /** Resolves when `count` messages were printed. */
  readonly full: Promise<void>;
  readonly #options: PrinterOptions;
  readonly #subscriptions: Subscription[] = [];
  // Overlapping topics and patterns deliver the same impulse more than once.
  readonly #seen = new WeakSet<Impulse>();
  /** A message that waits for its schema, followed by all later messages. */
  readonly #held = new Set<Message>();
  #heldBytes = 0;
  #caughtUp: Promise<void> | undefined;
  #received = 0;
  #printed = 0;
  #isClosed = false;
  #resolveFull: () => void = () => {};

  constructor(options: PrinterOptions) {
    this.#options = options;
    this.full = new Promise((resolve) => {
      this.#resolveFull = resolve;
    });
  }

  /** How many messages have arrived. */
  get received(): number {
    return this.#received;
  }

  get printed(): number {
    return this.#printed;
  }

  /** Resolves when all messages so far are printed; undefined if they already are. */
  get caughtUp(): Promise<void> | undefined {
    return this.#caughtUp;
  }

  add(topic: string): void {
    const receive = (bytes: Uint8Array, impulse: Impulse): Promise<void> | undefined =>
      this.#receive(bytes, impulse);
    this.#subscriptions.push(this.#options.plexus.reactRaw(topic, receive, { queue }));
  }

  /**
   * Prints the kept values of a topic, and then subscribes as `add` does.
   * @returns How many plexuses did not reply.
   */
  async addKept(neuron: Neuron<Uint8Array>): Promise<number> {
    const { plexus } = this.#options;
    const state = plexus.state(neuron);
    // No backpressure meanwhile, because the snapshots arrive over the same transports.
    const receive = (bytes: Uint8Array, impulse: Impulse): void =>
      void this.#receive(bytes, impulse);
    const snapshot = plexus.react(neuron, receive, { kept: true });
    try {
      const { missingCount } = await state.ready;
      this.add(neuron.name);
      return missingCount;
    } catch (cause) {
      if (cause instanceof ClosedError) return 0;
      throw cause;
    } finally {
      snapshot.unsubscribe();
      state.close();
    }
  }

  /** Stops accepting messages. */
  close(): void {
    this.#isClosed = true;
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
  }

  /** Returns a promise for backpressure if the reader of the output is slow. */
  #receive(bytes: Uint8Array, impulse: Impulse): Promise<void> | undefined {
    if (this.#isClosed || this.#received === this.#options.count) return undefined;
    if (this.#seen.has(impulse)) return undefined;
    this.#seen.add(impulse);
    this.#received += 1;
    const reading = this.#options.readings.of(impulse);
    const arrival = new Date();
    if (this.#caughtUp === undefined && reading.ready === undefined) {
      return this.#print({ bytes, impulse, arrival, reading });
    }
    const { topic, id, sentAt, delivery } = impulse;
    const metadata = { topic, id, sentAt, delivery };
    // Copy the bytes, because the transport reuses its buffer.
    this.#held.add({ bytes: Uint8Array.from(bytes), impulse: metadata, arrival, reading });
    this.#heldBytes += bytes.length + heldBytesEach;
    this.#caughtUp ??= this.#catchUp();
    // Block only at the limit, because the awaited schema arrives over the same transports.
    return this.#heldBytes > heldBytesMax ? this.#caughtUp : undefined;
  }

  async #catchUp(): Promise<void> {
    for (const message of this.#held) {
      await message.reading.ready;
      await this.#print(message);
      this.#held.delete(message);
      this.#heldBytes -= message.bytes.length + heldBytesEach;
    }
    this.#caughtUp = undefined;
  }

  #print({ bytes, impulse, arrival, reading }: Message): Promise<void> | undefined {
    const line = formatMessage(bytes, impulse, arrival, reading.decode);
    const wait = this.#options.output.write(line);
    this.#printed += 1;
    if (this.#printed === this.#options.count) this.#resolveFull();
    return wait;
  }
}
