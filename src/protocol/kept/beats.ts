/** Beats: by these, a sender says that it is alive, and what its last change was. */
import type { Line, Way } from "./line.ts";
import type { Beat } from "./message.ts";
import { type Parties, renewalMs } from "./parties.ts";
import type { Shelf } from "./shelf.ts";
import type { Voice } from "./voice.ts";

export interface BeatsOwner extends Voice {
  /** The time between the beats of a topic. */
  readonly beatMs: number;
  /** The topics for which beats are sent. Each adds and removes itself. */
  readonly beating: Set<object>;
}

export class Beats {
  #shelf: Shelf | undefined;
  /** Until then, some may follow and get messages who are not known here yet. */
  #newUntilMs: number = Number.NEGATIVE_INFINITY;
  readonly #topic: string;
  readonly #owner: BeatsOwner;
  readonly #parties: Parties;
  #nextAtMs: number = Number.POSITIVE_INFINITY;

  constructor(topic: string, owner: BeatsOwner, parties: Parties) {
    this.#topic = topic;
    this.#owner = owner;
    this.#parties = parties;
  }

  /** What the sender keeps; undefined if it keeps nothing of the topic. */
  get shelf(): Shelf | undefined {
    return this.#shelf;
  }

  /** @param hasMessages False if only known followers get its values. */
  begin(shelf: Shelf, hasMessages: boolean, nowMs: number): void {
    this.#shelf = shelf;
    if (hasMessages) this.#newUntilMs = nowMs + renewalMs;
  }

  /** True while its last words have to go to all. */
  isNew(nowMs: number): boolean {
    return this.#shelf !== undefined && nowMs < this.#newUntilMs;
  }

  /**
   * Says that the sender closes, and empties its shelf. A new one says it to all, after its withdrawals:
   * followers that have missed them can no longer ask.
   */
  end(nowMs: number): void {
    const shelf = this.#shelf;
    if (shelf === undefined) return;
    const isForAll = this.isNew(nowMs);
    const ways = this.waysFor({ isForAll }, nowMs);
    for (const { withdrawn, change } of isForAll ? shelf.withdrawals : []) {
      this.#say(ways, { ...this.#message(), latest: change, withdrawn, isForAll });
    }
    this.#say(ways, { ...this.#message(), intervalMs: 0, isForAll });
    shelf.clear();
    this.#shelf = undefined;
  }

  /** Where a beat goes, of this sender or another. @param except The line through which it came. */
  waysFor({ isForAll }: Pick<Beat, "isForAll">, nowMs: number, except?: Line): Way[] {
    if (!isForAll) return this.#parties.followerWays(nowMs, except);
    const lines = this.#owner.lines.filter((line) => line !== except && line.takes(this.#topic));
    return lines.flatMap((line) => {
      const peers = line.isShared ? [undefined] : (line.neighbours ?? line.peers ?? []);
      return [...peers].map((peer) => ({ line, peer }));
    });
  }

  /** Beats from now on, as long as there is something to keep and somebody follows. */
  plan(nowMs: number): void {
    const isPlanned = this.#nextAtMs !== Number.POSITIVE_INFINITY;
    if (this.#shelf === undefined || isPlanned || !this.#parties.hasFollowers(nowMs)) return;
    this.#owner.beating.add(this);
    this.#nextAtMs = nowMs + this.#owner.beatMs;
  }

  /** @returns When to call again. */
  wake(nowMs: number): number {
    if (nowMs < this.#nextAtMs) return this.#nextAtMs;
    this.#nextAtMs = Number.POSITIVE_INFINITY;
    if (this.#shelf === undefined || !this.#parties.hasFollowers(nowMs)) {
      this.#owner.beating.delete(this);
      return this.#nextAtMs;
    }
    this.send(this.#parties.followerWays(nowMs));
    this.plan(nowMs);
    return this.#nextAtMs;
  }

  /** @param withdrawn The number of a message that was just withdrawn. */
  send(ways: readonly Way[], withdrawn?: number): void {
    this.#say(ways, { ...this.#message(), withdrawn });
  }

  /** Asks all on a line who follows. */
  seek(line: Line): void {
    this.#say([{ line, peer: undefined }], { ...this.#message(), seeks: true });
  }

  #say(ways: readonly Way[], message: Beat): void {
    for (const way of ways) this.#owner.say(way, message);
  }

  #message(): Beat {
    const { id: from, beatMs: intervalMs } = this.#owner;
    const number = this.#owner.nextNumber();
    const latest = this.#shelf?.latest ?? -1;
    const head = { kind: "beat", topic: this.#topic, from, hops: 0, number } as const;
    return { ...head, latest, intervalMs, withdrawn: undefined, seeks: false, isForAll: false };
  }
}
