/**
 * Schedules the replies to the subscribers of one topic. On a broadcast channel, simultaneous
 * requests share one reply, because every subscriber would have to read all separate replies.
 */
import type { Beats } from "./beats.ts";
import type { Line, Way } from "./line.ts";
import type { Follow, PlexusId, Told } from "./message.ts";
import type { Parties } from "./parties.ts";
import type { ToldPart } from "./shelf.ts";
import type { Voice } from "./voice.ts";

/**
 * After a broadcast reply, the next one waits this long per known plexus, to collect more requests.
 */
const pauseEachMs = 2;
/**
 * The upper bound on that wait, because some subscribers end their initial sync after a quiet
 * period.
 */
const pauseMsMax = 100;

/** What the scheduler needs from its `TopicProtocol`. */
export interface RepliesParts {
  readonly parties: Parties;
  readonly beats: Beats;
  /** The channels to which a `Follow` from this route was forwarded. */
  linesBeyond(question: Follow, from: Way): readonly Line[];
  /**
   * Announces the known subscribers.
   * @param unacknowledged The new subscribers that still wait for a `FollowAck`.
   */
  greet(way: Way, asking: ReadonlySet<PlexusId>, nowMs: number): void;
}

/** What a subscriber is waiting for. */
interface Debt {
  /** The `Follow` to acknowledge. */
  readonly question: Follow | undefined;
  /** The subscriber wants a snapshot of the changes after this message. */
  readonly since: number | undefined;
  /** The subscriber wants to know the last change. */
  readonly wantsBeat: boolean;
}

/** A pending announcement of the known subscribers on a broadcast channel. */
interface Greeting {
  /** Undefined for all peers. */
  readonly peer: string | undefined;
  /** Subscribers whose `Follow` was not acknowledged yet, so it is forwarded as new. */
  readonly asking: ReadonlySet<PlexusId>;
}

const nothing: Debt = { question: undefined, since: undefined, wantsBeat: false };

export class Replies {
  readonly #topic: string;
  readonly #sink: Voice;
  readonly #parts: RepliesParts;
  readonly #pending = new Map<PlexusId, Debt>();
  readonly #announcements = new Map<Line, Greeting>();
  /** For each broadcast channel: the earliest time of the next reply. */
  readonly #nextAtMs = new WeakMap<Line, number>();

  constructor(topic: string, voice: Voice, parts: RepliesParts) {
    this.#topic = topic;
    this.#sink = voice;
    this.#parts = parts;
  }

  /** The new subscribers that still wait for a `FollowAck`. */
  get asking(): ReadonlySet<PlexusId> {
    const asking = [...this.#pending].filter(([, { question }]) => question !== undefined);
    return new Set(asking.map(([id]) => id));
  }

  /** Records what a subscriber is waiting for; `wake` sends it. */
  owe(id: PlexusId, what: Partial<Debt>): void {
    this.#pending.set(id, { ...nothing, ...this.#pending.get(id), ...what });
  }

  /** Records that a new peer on a broadcast channel needs to learn the subscribers. */
  greet({ line, peer }: Way): void {
    const before = this.#announcements.get(line);
    const asking = new Set([...(before?.asking ?? []), ...this.asking]);
    this.#announcements.set(line, { peer: before === undefined ? peer : undefined, asking });
  }

  /** Drops the pending reply of a subscriber that has left. */
  forget(id: PlexusId): void {
    this.#pending.delete(id);
  }

  /**
   * Sends the pending replies, except those that wait to be combined.
   * @returns When to call again.
   */
  wake(nowMs: number): number {
    if (this.#pending.size === 0 && this.#announcements.size === 0) return Number.POSITIVE_INFINITY;
    let nextMs = Number.POSITIVE_INFINITY;
    const together = new Map<Line, PlexusId[]>();
    for (const id of [...this.#pending.keys()]) {
      const { wayToFollower: way, follow } = this.#parts.parties.get(id) ?? {};
      if (way === undefined) this.#pending.delete(id);
      // A reply to a subscriber behind a bridge must be forwarded, so it cannot be combined.
      else if (!way.line.isOverheard || follow?.hops !== 0) this.#reply([id], way.line);
      else {
        const ids = together.get(way.line);
        if (ids === undefined) together.set(way.line, [id]);
        else ids.push(id);
      }
    }
    for (const line of new Set([...this.#announcements.keys(), ...together.keys()])) {
      nextMs = Math.min(nextMs, this.#replyOn(line, together.get(line) ?? [], nowMs));
    }
    return nextMs;
  }

  /** @returns When to call again. */
  #replyOn(line: Line, ids: readonly PlexusId[], nowMs: number): number {
    const nextAtMs = this.#nextAtMs.get(line) ?? nowMs;
    if (nowMs < nextAtMs) return nextAtMs;
    const { parties } = this.#parts;
    const count = Math.max(parties.size, line.peers?.size ?? 0);
    this.#nextAtMs.set(line, nowMs + Math.min(pauseEachMs * count, pauseMsMax));
    const greeting = this.#announcements.get(line);
    if (greeting !== undefined) {
      this.#announcements.delete(line);
      this.#parts.greet({ line, peer: greeting.peer }, greeting.asking, nowMs);
    }
    this.#reply(ids, line);
    return Number.POSITIVE_INFINITY;
  }

  /** Bridges forward a message with a single addressee, so such a message must not be broadcast. */
  #wayTo(ids: Iterable<PlexusId>, line: Line): Way {
    const [first, ...others] = ids;
    const party = first === undefined ? undefined : this.#parts.parties.get(first);
    const isOne = party !== undefined && others.length === 0;
    return isOne ? party.wayToFollower : { line, peer: undefined };
  }

  #reply(ids: readonly PlexusId[], line: Line): void {
    const questions = new Map<PlexusId, Follow>();
    const wanted = new Map<PlexusId, number>();
    let wantsBeat = false;
    for (const id of ids) {
      const debt = this.#pending.get(id) ?? nothing;
      this.#pending.delete(id);
      if (debt.question !== undefined) questions.set(id, debt.question);
      if (debt.since !== undefined) wanted.set(id, debt.since);
      wantsBeat ||= debt.wantsBeat;
    }
    if (
      questions.size > 0 &&
      !this.#sendFollowAck(questions, this.#wayTo(questions.keys(), line))
    ) {
      for (const [id, question] of questions) this.owe(id, { question });
    }
    if (wanted.size > 0) this.#sendSnapshot(wanted, this.#wayTo(wanted.keys(), line));
    if (wantsBeat) this.#parts.beats.send([this.#wayTo(ids, line)]);
  }

  /** @returns False if it is not known yet to which peers the `Follow` is forwarded. */
  #sendFollowAck(questions: ReadonlyMap<PlexusId, Follow>, way: Way): boolean {
    // All the requests arrived on the same channel, so the first represents them.
    const [first] = questions.values();
    const lines = first === undefined ? [] : this.#parts.linesBeyond(first, way);
    if (lines.some(({ isOpening }) => isOpening)) return false;
    this.#sink.say(way, {
      kind: "here",
      ...this.#headerTo([...questions.keys()]),
      names: [...new Set(this.#sink.lines.map(({ name }) => name))],
      others: [...new Set(lines.flatMap(({ peers }) => [...(peers ?? [])]))],
      isSure: lines.every(({ peers }) => peers !== undefined),
      latest: this.#parts.beats.shelf?.latest ?? -1,
      answers: [...questions.values()].map(({ number }) => number),
    });
    return true;
  }

  /** @param wanted For each subscriber, the message after which its snapshot starts. */
  #sendSnapshot(wanted: ReadonlyMap<PlexusId, number>, way: Way): void {
    const { beats, parties } = this.#parts;
    const { shelf } = beats;
    if (shelf === undefined) return;
    const to = [...wanted.keys()];
    const counts = new Map<PlexusId, number>();
    for (const id of to) {
      const party = parties.get(id);
      if (party !== undefined) counts.set(id, ++party.toldCount);
    }
    const isWanted = (): boolean => to.some((id) => parties.get(id)?.toldCount === counts.get(id));
    const parts = shelf.since(Math.min(...wanted.values()));
    this.#sink.tell(way, this.#messages(parts, to, isWanted), this.#topic);
  }

  /** Ends early if all addressees have requested another snapshot. */
  *#messages(
    parts: Iterable<ToldPart>,
    to: readonly PlexusId[],
    isWanted: () => boolean,
  ): Generator<Told> {
    for (const part of parts) {
      if (!isWanted()) return;
      yield { kind: "told", ...this.#headerTo(to), ...part };
    }
  }

  #headerTo(to: readonly PlexusId[]): Pick<Told, "topic" | "from" | "hops" | "to"> {
    return { topic: this.#topic, from: this.#sink.id, hops: 0, to };
  }
}
