/**
 * Intake: puts the messages of one type into the order in which each sender sent them, also while the
 * type moves to another address, and delivers them one by one if a reactant is slow.
 */
import type { SourceId } from "../../epgm/listener.ts";
import { StreamSuccession } from "../../protocol/consensus/succession.ts";
import { Backlog, type BacklogOptions } from "../wire/backlog.ts";

export interface IntakeOptions<Message> extends BacklogOptions<Message> {
  /** A sender's old stream did not end in time, so messages may be missing. */
  readonly gap: () => void;
  /** The open sources that are heard now, on all addresses of the type. */
  readonly openSources: () => Iterable<SourceId>;
  /** Whether `other` may send to a group that is not one of the type's, although it is heard like `source`. */
  readonly mayBeOfOtherGroup?: (other: SourceId, source: SourceId) => boolean;
}

/** The two parts of a source's name: its process, and its number there. */
interface Stream {
  readonly sender: bigint;
  readonly stream: number;
}

export class Intake<Message> {
  readonly #options: IntakeOptions<Message>;
  readonly #succession: StreamSuccession<Message>;
  /** The sources that messages of the type have come from. */
  readonly #known = new Map<SourceId, Stream>();
  /** Sources that send another type, which shares the address for some time. */
  readonly #ofOtherTypes = new Set<SourceId>();
  /** Messages that wait for a reactant whose queue is full. The network cannot be made to wait. */
  readonly #backlog: Backlog<Message>;

  constructor(options: IntakeOptions<Message>) {
    this.#options = options;
    this.#succession = new StreamSuccession({
      deliver: (_sender, message) => this.#backlog.take(message),
      gap: options.gap,
    });
    this.#backlog = new Backlog(options);
  }

  get deadlineMs(): number | undefined {
    return this.#succession.deadlineMs;
  }

  /** Messages that wait for a reactant. */
  get depth(): number {
    return this.#backlog.depth;
  }

  /** Takes a message of the type. `deadlineMs` may change by this. */
  arrive(source: SourceId, message: Message, nowMs: number): void {
    const { sender, stream } = this.#known.get(source) ?? this.#begin(source, nowMs);
    this.#succession.arrive(sender, stream, message);
  }

  /** Notes that the source has sent a message of another type. */
  passOver(source: SourceId): void {
    if (this.#known.has(source) || this.#ofOtherTypes.has(source)) return;
    this.#forgetClosed();
    this.#ofOtherTypes.add(source);
  }

  /** Whether the source sends another type. */
  sendsAnotherType(source: SourceId): boolean {
    return this.#ofOtherTypes.has(source);
  }

  /** Notes that everything from a source has arrived. */
  finish(source: SourceId): void {
    this.#ofOtherTypes.delete(source);
    const known = this.#known.get(source);
    // Nobody waits for the end of a source without messages: it is no longer open.
    if (known !== undefined) this.#succession.finish(known.sender, known.stream);
  }

  wake(nowMs: number): void {
    this.#succession.wake(nowMs);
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
    this.#succession.begin(begun.sender, begun.stream, predecessor?.stream, nowMs);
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
        // The first message of that stream is under way. No other stream precedes it.
        this.#known.set(other, stream);
        this.#succession.begin(sender, stream.stream, undefined, nowMs);
      }
      return stream;
    }
    return undefined;
  }

  /** Forgets sources that are no longer heard. Called when a new one comes. */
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
    for (const sender of closed) if (!senders.has(sender)) this.#succession.forget(sender);
  }
}

function parse(source: SourceId): Stream {
  const [process = "0", stream = "0"] = source.split(".");
  return { sender: BigInt(`0x${process}`), stream: Number(stream) };
}
