/** Subscribes to the topics of `plexo echo`, and prints their messages in order of arrival. */
import type { Impulse, Plexus, Subscription } from "plexo";
import type { LineOutput } from "../../output/line-output.ts";
import type { Decoding, SenderSchemas } from "../../payload/sender-schemas.ts";
import { formatMessage, type MessageMetadata, textOfId } from "./format-message.ts";

/**
 * How many messages of each topic or pattern are queued if the reader of the output is slow. As
 * many transports may be blocked in addition.
 */
const queue = { limit: 64, policy: "block" } as const;

/** If more bytes are held back, the transports are blocked. */
const heldBytesMax = 64 * 1024 * 1024;
/** The approximate overhead of a held message. */
const heldBytesEach = 500;
/** At least this many ids are remembered, to recognise a printed message in a snapshot. */
const recentIdsMax = 10_000;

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
  /** True if a message may arrive both live and in a snapshot of kept values. */
  readonly hasSnapshots: boolean;
}

export class MessagePrinter {
  /** Resolves when `count` messages were printed. */
  readonly full: Promise<void>;
  readonly #options: PrinterOptions;
  readonly #subscriptions: Subscription[] = [];
  // Overlapping topics and patterns deliver the same impulse more than once.
  readonly #seen = new WeakSet<MessageMetadata>();
  #recentIds = new Set<string>();
  #olderIds = new Set<string>();
  /** What the last write returned. */
  #drained: Promise<void> | undefined;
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

  /** Subscribes to a topic or pattern. */
  add(topic: string): void {
    if (this.#isClosed) return;
    const receive = (bytes: Uint8Array, impulse: Impulse): Promise<void> | undefined => {
      this.print(bytes, impulse);
      return this.#backpressure;
    };
    this.#subscriptions.push(this.#options.plexus.reactRaw(topic, receive, { queue }));
  }

  /** Stops accepting messages. */
  close(): void {
    this.#isClosed = true;
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
  }

  /** Prints a message, unless it has been printed before. */
  print(bytes: Uint8Array, impulse: MessageMetadata): void {
    if (this.#isOver || !this.#isNew(impulse)) return;
    this.#received += 1;
    const { topic, id, staleEntry } = impulse;
    const reading = this.#options.readings.of({ topic, id }, staleEntry?.sender);
    const arrival = new Date();
    if (this.#caughtUp === undefined && reading.ready === undefined) {
      this.#print({ bytes, impulse, arrival, reading });
      return;
    }
    const { sentAt, delivery, key } = impulse;
    const metadata = { topic, id, sentAt, delivery, key, staleEntry };
    // Copy the bytes, because the transport reuses its buffer.
    this.#held.add({ bytes: Uint8Array.from(bytes), impulse: metadata, arrival, reading });
    this.#heldBytes += bytes.length + heldBytesEach;
    this.#caughtUp ??= this.#catchUp();
  }

  /** Prints a line that does not count as a message, after all messages so far. */
  async printLine(line: string): Promise<void> {
    if (this.#isOver) return;
    if (this.#caughtUp !== undefined) await this.#caughtUp;
    await this.#options.output.write(line);
  }

  get #isOver(): boolean {
    return this.#isClosed || this.#received === this.#options.count;
  }

  /** A promise while the reader of the output is slow. */
  get #backpressure(): Promise<void> | undefined {
    if (this.#caughtUp === undefined) return this.#drained;
    // Block only at the limit, because the awaited schema arrives over the same transports.
    return this.#heldBytes > heldBytesMax ? this.#caughtUp : undefined;
  }

  #isNew(impulse: MessageMetadata): boolean {
    if (this.#seen.has(impulse)) return false;
    this.#seen.add(impulse);
    if (!this.#options.hasSnapshots || impulse.id === undefined) return true;
    const id = `${impulse.topic} ${textOfId(impulse.id)}`;
    if (this.#recentIds.has(id) || this.#olderIds.has(id)) return false;
    if (this.#recentIds.add(id).size >= recentIdsMax) {
      [this.#olderIds, this.#recentIds] = [this.#recentIds, new Set()];
    }
    return true;
  }

  async #catchUp(): Promise<void> {
    for (const message of this.#held) {
      await message.reading.ready;
      this.#print(message);
      await this.#drained;
      this.#held.delete(message);
      this.#heldBytes -= message.bytes.length + heldBytesEach;
    }
    this.#caughtUp = undefined;
  }

  #print({ bytes, impulse, arrival, reading }: Message): void {
    const line = formatMessage(bytes, impulse, arrival, reading.decode);
    this.#drained = this.#options.output.write(line);
    this.#printed += 1;
    if (this.#printed === this.#options.count) this.#resolveFull();
  }
}
