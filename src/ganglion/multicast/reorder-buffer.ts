/**
 * Restores each sender's order for the messages of one type, even while the type moves to another
 * address. Queues the messages if a reactant is slow.
 */

import type { Clock } from "../../io/clock.ts";
import { Handover } from "../../protocol/consensus/handover.ts";
import type { SourceId } from "../epgm/listener.ts";
import { Backlog, type BacklogOptions } from "../wire/backlog.ts";

export interface ReorderBufferOptions<Message> extends BacklogOptions<Message> {
  /** A sender's old stream did not end in time, so messages may be missing. */
  readonly gap: () => void;
  /** The open PGM sources on all addresses of the type. */
  readonly openSources: () => Iterable<SourceId>;
  /**
   * Whether `other` may be sending to an unrelated group, although the same socket receives it and
   * `source`.
   */
  readonly mayBeOfOtherGroup?: (other: SourceId, source: SourceId) => boolean;
}

/** The two parts of a source id: the sending process, and the stream number within it. */
interface Stream {
  readonly sender: bigint;
  readonly stream: number;
}

export class ReorderBuffer<Message> {
  readonly #options: ReorderBufferOptions<Message>;
  readonly #handover: Handover<Message>;
  /** The sources that messages of the type have come from. */
  readonly #known = new Map<SourceId, Stream>();
  /** Sources that send another type, which temporarily shares the address. */
  readonly #ofOtherTypes = new Set<SourceId>();
  /** Messages that wait for a reactant whose queue is full. Multicast has no backpressure. */
  readonly #backlog: Backlog<Message>;

  constructor(options: ReorderBufferOptions<Message>) {
    this.#options = options;
    this.#handover = new Handover({
      deliver: (_sender, message) => this.#backlog.take(message),
      gap: options.gap,
    });
    this.#backlog = new Backlog(options);
  }

  get deadlineMs(): number | undefined {
    return this.#handover.deadlineMs;
  }

  /** Messages that wait for a reactant. */
  get depth(): number {
    return this.#backlog.depth;
  }

  /**
   * Accepts a message of the type. This may change `deadlineMs`.
   * @param clock Read only for the first message of a source.
   */
  arrive(source: SourceId, message: Message, clock: Pick<Clock, "nowMs">): void {
    const { sender, stream } = this.#known.get(source) ?? this.#begin(source, clock.nowMs());
    this.#handover.arrive(sender, stream, message);
  }

  /** Records that the source has sent a message of another type. */
  markOtherType(source: SourceId): void {
    if (this.#known.has(source) || this.#ofOtherTypes.has(source)) return;
    this.#forgetClosed();
    this.#ofOtherTypes.add(source);
  }

  /** Whether the source sends another type. */
  sendsAnotherType(source: SourceId): boolean {
    return this.#ofOtherTypes.has(source);
  }

  /** Records that everything from a source has arrived. */
  finish(source: SourceId): void {
    this.#ofOtherTypes.delete(source);
    const known = this.#known.get(source);
    // A source without messages can be ignored: it has closed, so no stream will wait for it.
    if (known !== undefined) this.#handover.finish(known.sender, known.stream);
  }

  wake(nowMs: number): void {
    this.#handover.wake(nowMs);
  }

  /** Drops the waiting messages. @returns How many there were. */
  close(): number {
    return this.#backlog.close().length;
  }

  #begin(source: SourceId, nowMs: number): Stream {
    this.#forgetClosed();
    const begun = parse(source);
    this.#ofOtherTypes.delete(source);
    this.#known.set(source, begun);
    const predecessor = this.#predecessorOf(source, begun.sender, nowMs);
    this.#handover.begin(begun.sender, begun.stream, predecessor?.stream, nowMs);
    return begun;
  }

  /** Finds the stream of the same process on another address, which ends when the process moves. */
  #predecessorOf(source: SourceId, sender: bigint, nowMs: number): Stream | undefined {
    for (const other of this.#options.openSources()) {
      if (other === source || this.#ofOtherTypes.has(other)) continue;
      const known = this.#known.get(other);
      const stream = known ?? parse(other);
      if (stream.sender !== sender) continue;
      if (known === undefined) {
        if (this.#options.mayBeOfOtherGroup?.(other, source) === true) continue;
        // The first message of that stream is still in flight. No other stream precedes it.
        this.#known.set(other, stream);
        this.#handover.begin(sender, stream.stream, undefined, nowMs);
      }
      return stream;
    }
    return undefined;
  }

  /** Forgets the sources that are no longer open. Called when a new source appears. */
  #forgetClosed(): void {
    const open = new Set(this.#options.openSources());
    for (const source of this.#ofOtherTypes) {
      if (!open.has(source)) this.#ofOtherTypes.delete(source);
    }
    const closed = new Set<bigint>();
    for (const [source, { sender }] of this.#known) {
      if (open.has(source)) continue;
      this.#known.delete(source);
      closed.add(sender);
    }
    const senders = new Set([...open].map((source) => parse(source).sender));
    for (const sender of closed) if (!senders.has(sender)) this.#handover.forget(sender);
  }
}

function parse(source: SourceId): Stream {
  const [process = "0", stream = "0"] = source.split(".");
  return { sender: BigInt(`0x${process}`), stream: Number(stream) };
}
