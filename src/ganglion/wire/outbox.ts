/** Outbox: messages that wait because there is no peer, or a slow one. */

import type { UsageError } from "../../errors.ts";
import type { Impulse } from "../../impulse.ts";
import { byReferenceBytesMin } from "../../io/send-buffer.ts";
import {
  BoundedQueue,
  completeQueueOptions,
  type Patience,
  type QueueOptions,
} from "../../queue.ts";
import { countBy } from "../../stats.ts";
import { type Gate, makeGate } from "../../waiting/gate.ts";
import type { Wait } from "../../waiting/wait.ts";
import type { WireSynapse } from "../transport.ts";

/** Sends messages to the peer. */
export interface Carrier<S> {
  readonly isWritable: boolean;
  /** The longest message that the peer accepts. Default: any. */
  readonly messageBytesMax?: number;
  /** Why the peer would refuse a payload of this length; undefined if it accepts it. */
  objectionTo?(synapse: S, payloadByteCount: number): UsageError | undefined;
  carry(synapse: S, impulse: Impulse): void;
}

interface Letter<S> {
  readonly synapse: S;
  readonly impulse: Impulse;
  readonly number: number;
}

/** A call frame that waits for the messages before it. */
interface WaitingFrame {
  readonly send: () => void;
  readonly byteCount: number;
  /** The number of the last message before it. */
  readonly after: number;
}

/** Beyond either limit, the senders of call frames have to wait. */
const framesMax = 1_000;
const frameBytesMax = 1024 * 1024;

/** @typeParam S What the transport keeps for each topic. */
export class Outbox<S extends WireSynapse> {
  readonly #queue: BoundedQueue<Letter<S>>;
  #carrier: Carrier<S> | undefined;
  #letterCount = 0;
  readonly #frames: WaitingFrame[] = [];
  #frameBytes = 0;
  /** Opens when no call frame waits any more. */
  #framesSent: Gate | undefined;

  /**
   * @param what Names the queue in errors.
   * @param bytesMax Limits the bytes of the waiting payloads. A single one is accepted whatever its
   *   length.
   */
  constructor(what: string, options: QueueOptions | undefined, bytesMax: number) {
    this.#queue = new BoundedQueue<Letter<S>>({
      what,
      ...completeQueueOptions(options),
      bytes: { max: bytesMax, countOf: ({ impulse }) => impulse.bytes.length },
      dropped: ({ synapse }, reason, cause) => {
        synapse.queueDepth -= 1;
        synapse.dropped(reason, 1, cause);
      },
    });
  }

  /** Sends the waiting messages, and then all others, by `carrier`. Undefined if there is none now. */
  connect(carrier: Carrier<S> | undefined): void {
    this.#carrier = carrier;
    if (carrier === undefined) this.#dropFrames();
    this.flush();
  }

  offer(synapse: S, impulse: Impulse, patience: Patience | undefined): Wait {
    if (this.#carrier?.isWritable && this.isEmpty) {
      this.#send(this.#carrier, synapse, impulse);
      return undefined;
    }
    synapse.queueDepth += 1;
    return this.#queue.offer({ synapse, impulse, number: ++this.#letterCount }, patience);
  }

  /**
   * Sends a call frame after the messages that wait now. The policy of the queue does not apply to
   * it. It is dropped if there is no peer, because its session detects and repairs that.
   * @param send Called while the carrier has room.
   * @returns A promise while the caller should pass no further frame.
   */
  after(send: () => void, byteCount: number): Wait {
    if (this.#carrier === undefined) return undefined;
    if (this.#carrier.isWritable && this.isEmpty && this.#frames.length === 0) {
      send();
      return undefined;
    }
    this.#frames.push({ send, byteCount, after: this.#letterCount });
    this.#frameBytes += byteCount;
    if (this.#frames.length < framesMax && this.#frameBytes < frameBytesMax) return undefined;
    this.#framesSent ??= makeGate();
    return this.#framesSent.opened;
  }

  /** True while call frames wait. */
  get hasFrames(): boolean {
    return this.#frames.length > 0;
  }

  /** @returns False if a message is before the next call frame. */
  #sendFrame(): boolean {
    const [frame] = this.#frames;
    const nextNumber = this.#queue.peek()?.number ?? Number.POSITIVE_INFINITY;
    if (frame === undefined || nextNumber <= frame.after) return false;
    this.#frames.shift();
    this.#frameBytes -= frame.byteCount;
    if (this.#frames.length === 0) this.#dropFrames();
    frame.send();
    return true;
  }

  #dropFrames(): void {
    this.#frames.length = 0;
    this.#frameBytes = 0;
    this.#framesSent?.open();
    this.#framesSent = undefined;
  }

  /** Sends waiting messages while the carrier has room. */
  flush(): void {
    while (this.#carrier?.isWritable) {
      if (this.#frames.length > 0 && this.#sendFrame()) continue;
      const letter = this.#queue.shift();
      if (letter === undefined) break;
      letter.synapse.queueDepth -= 1;
      this.#send(this.#carrier, letter.synapse, letter.impulse);
    }
  }

  /** Drops a message that is too long for the peer, which would end the connection. */
  #send(carrier: Carrier<S>, synapse: S, impulse: Impulse): void {
    const objection = carrier.objectionTo?.(synapse, impulse.bytes.length);
    if (objection === undefined) carrier.carry(synapse, impulse);
    else synapse.dropped("unsendable", 1, objection);
  }

  /**
   * True if the next message of less than `byReferenceBytesMin` may be given to the carrier itself,
   * because nothing waits and the peer accepts messages of that length.
   */
  get isPassable(): boolean {
    const carrier = this.#carrier;
    if (carrier === undefined || !carrier.isWritable || !this.isEmpty) return false;
    return (carrier.messageBytesMax ?? byReferenceBytesMin) >= byReferenceBytesMin;
  }

  get isEmpty(): boolean {
    return this.#queue.depth === 0;
  }

  /** The number of bytes in the waiting payloads. */
  get bytes(): number {
    return this.#queue.bytes;
  }

  payloads(): Uint8Array[] {
    return this.#queue.items().map(({ impulse }) => impulse.bytes);
  }

  /**
   * Resolves when all messages that wait now have been sent or dropped.
   * Rejects with the error given to `close`, if that drops them, or when `signal` is aborted.
   */
  passed(signal?: AbortSignal): Promise<void> {
    return this.#queue.passed(signal);
  }

  /** Resolves when no message waits, for whatever reason. */
  async empty(): Promise<void> {
    while (!this.isEmpty) await this.passed().catch(() => {});
  }

  /** Lets waiting senders keep the process alive until their patience is over; the default. */
  ref(): void {
    this.#queue.ref();
  }

  unref(): void {
    this.#queue.unref();
  }

  /**
   * Drops the waiting messages, and counts them as `closed`.
   * @param why Rejects the promises of waiting senders. Without it they resolve.
   */
  close(why?: Error): void {
    this.#carrier = undefined;
    this.#dropFrames();
    const left = this.#queue.clear(why);
    for (const [synapse, count] of countBy(left, (letter) => letter.synapse)) {
      synapse.queueDepth -= count;
      synapse.dropped("closed", count);
    }
  }
}
