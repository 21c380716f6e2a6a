/** Tap: the subscriptions to some topics, which print their messages in the order in which they come. */
import { ClosedError, type Impulse, type Neuron, type Plexus, type Subscription } from "plexo";
import { type MessageFacts, printMessage } from "./message.ts";
import type { LineOutput } from "./output.ts";
import type { Reading, Readings } from "./readings.ts";

/**
 * How many messages of each topic or pattern wait if the reader of the output is slow. As many transports
 * may wait besides.
 */
const queue = { limit: 64, policy: "block" } as const;

/** If more is held back, the transports wait. */
const heldBytesMax = 64 * 1024 * 1024;
/** What a held message takes besides its payload, roughly. */
const heldBytesEach = 500;

interface Message {
  readonly bytes: Uint8Array;
  readonly impulse: MessageFacts;
  readonly arrival: Date;
  readonly reading: Reading;
}

export interface TapParts {
  readonly plexus: Plexus;
  readonly output: LineOutput;
  readonly readings: Readings;
  /** The most messages to print. */
  readonly count: number | undefined;
}

export class Tap {
  /** Resolves when `count` messages were printed. */
  readonly full: Promise<void>;
  readonly #parts: TapParts;
  readonly #subscriptions: Subscription[] = [];
  // Overlapping topics and patterns bring the same impulse more than once.
  readonly #seen = new WeakSet<Impulse>();
  /** Messages behind one of which it is not yet known how to read it, that one first. */
  readonly #held = new Set<Message>();
  #heldBytes = 0;
  #caughtUp: Promise<void> | undefined;
  #taken = 0;
  #printed = 0;
  #isClosed = false;
  #tellFull: () => void = () => {};

  constructor(parts: TapParts) {
    this.#parts = parts;
    this.full = new Promise((resolve) => {
      this.#tellFull = resolve;
    });
  }

  /** How many messages have come. */
  get taken(): number {
    return this.#taken;
  }

  get printed(): number {
    return this.#printed;
  }

  /** Resolves when all messages so far are printed; undefined if they are. */
  get caughtUp(): Promise<void> | undefined {
    return this.#caughtUp;
  }

  add(topic: string): void {
    const take = (bytes: Uint8Array, impulse: Impulse): Promise<void> | undefined =>
      this.#take(bytes, impulse);
    this.#subscriptions.push(this.#parts.plexus.reactRaw(topic, take, { queue }));
  }

  /**
   * Prints what senders keep of a topic, and then goes on as `add` does.
   * @returns How many plexuses did not answer.
   */
  async addKept(neuron: Neuron<Uint8Array>): Promise<number> {
    const { plexus } = this.#parts;
    const state = plexus.state(neuron);
    // The transports do not wait meanwhile, since the answers come by them, too.
    const take = (bytes: Uint8Array, impulse: Impulse): void => void this.#take(bytes, impulse);
    const beginning = plexus.react(neuron, take, { kept: true });
    try {
      const { missingCount } = await state.ready;
      this.add(neuron.name);
      return missingCount;
    } catch (cause) {
      if (cause instanceof ClosedError) return 0;
      throw cause;
    } finally {
      beginning.unsubscribe();
      state.close();
    }
  }

  /** Takes no more messages. */
  close(): void {
    this.#isClosed = true;
    for (const subscription of this.#subscriptions) subscription.unsubscribe();
  }

  /**
   * Returns a promise while the transports have to wait, because the reader of the output is slow.
   */
  #take(bytes: Uint8Array, impulse: Impulse): Promise<void> | undefined {
    if (this.#isClosed || this.#taken === this.#parts.count) return undefined;
    if (this.#seen.has(impulse)) return undefined;
    this.#seen.add(impulse);
    this.#taken += 1;
    const reading = this.#parts.readings.of(impulse);
    const arrival = new Date();
    if (this.#caughtUp === undefined && reading.ready === undefined) {
      return this.#print({ bytes, impulse, arrival, reading });
    }
    const { topic, id, sentAt, delivery } = impulse;
    const facts = { topic, id, sentAt, delivery };
    // The transport uses its buffer again.
    this.#held.add({ bytes: Uint8Array.from(bytes), impulse: facts, arrival, reading });
    this.#heldBytes += bytes.length + heldBytesEach;
    this.#caughtUp ??= this.#catchUp();
    // Not before, since the schema that is awaited comes by the same transports.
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
    const line = printMessage(bytes, impulse, arrival, reading.decode);
    const wait = this.#parts.output.write(line);
    this.#printed += 1;
    if (this.#printed === this.#parts.count) this.#tellFull();
    return wait;
  }
}
