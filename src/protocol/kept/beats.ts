/**
 * Sends the heartbeats of one topic, which say that the sender is alive and what its last change
 * was.
 */
import type { Line, Way } from "./line.ts";
import type { Beat } from "./message.ts";
import { type Parties, renewalMs } from "./parties.ts";
import type { Shelf } from "./shelf.ts";
import type { Voice } from "./voice.ts";

export interface BeatsOwner extends Voice {
  /** The heartbeat interval of each topic. */
  readonly beatMs: number;
  /** The topics that are sending heartbeats. Each adds and removes itself. */
  readonly beating: Set<object>;
}

export class Beats {
  #shelf: Shelf | undefined;
  /** Until this time, subscribers that are not known here yet may be receiving messages. */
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

  /** The sender's values; undefined if it keeps none for this topic. */
  get shelf(): Shelf | undefined {
    return this.#shelf;
  }

  /** @param hasMessages False if only known subscribers receive the values. */
  begin(shelf: Shelf, hasMessages: boolean, nowMs: number): void {
    this.#shelf = shelf;
    if (hasMessages) this.#newUntilMs = nowMs + renewalMs;
  }

  /** True while the close notice must be broadcast. */
  isNew(nowMs: number): boolean {
    return this.#shelf !== undefined && nowMs < this.#newUntilMs;
  }

  /**
   * Sends the close notice and clears the cache. A new sender broadcasts the notice, preceded by
   * its withdrawals, because subscribers that missed them can no longer request a resync.
   */
  end(nowMs: number): void {
    const shelf = this.#shelf;
    if (shelf === undefined) return;
    const isForAll = this.isNew(nowMs);
    const ways = this.waysFor({ isForAll }, nowMs);
    for (const { withdrawn, change } of isForAll ? shelf.withdrawals : []) {
      this.#sendAll(ways, { ...this.#message(), latest: change, withdrawn, isForAll });
    }
    this.#sendAll(ways, { ...this.#message(), intervalMs: 0, isForAll });
    shelf.clear();
    this.#shelf = undefined;
  }

  /**
   * The routes for a heartbeat, own or forwarded.
   * @param except The channel on which it arrived.
   */
  waysFor({ isForAll }: Pick<Beat, "isForAll">, nowMs: number, except?: Line): Way[] {
    if (!isForAll) return this.#parties.followerWays(nowMs, except);
    const lines = this.#owner.lines.filter((line) => line !== except && line.takes(this.#topic));
    return lines.flatMap((line) => {
      const peers = line.isShared ? [undefined] : (line.neighbours ?? line.peers ?? []);
      return [...peers].map((peer) => ({ line, peer }));
    });
  }

  /** Schedules heartbeats, which continue while there is a cache and a subscriber. */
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

  /** @param withdrawn The sequence number of a message that was just withdrawn. */
  send(ways: readonly Way[], withdrawn?: number): void {
    this.#sendAll(ways, { ...this.#message(), withdrawn });
  }

  /** Asks all peers on a channel to announce their subscribers. */
  seek(line: Line): void {
    this.#sendAll([{ line, peer: undefined }], { ...this.#message(), seeks: true });
  }

  #sendAll(ways: readonly Way[], message: Beat): void {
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
