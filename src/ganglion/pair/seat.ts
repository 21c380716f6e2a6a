/**
 * Decides which connection occupies the single peer slot of a bound pair.
 *
 * libzmq completes the handshake with a second connection, and then leaves it open without
 * responding. plexo assigns the slot before it sends its READY, so a peer without the slot never
 * becomes ready, and keeps its messages.
 *
 * A peer that connects while the slot is free is admitted immediately: RFC 37 does not order the
 * two READYs, and the peer may be waiting for ours. It holds the slot during the handshake, and
 * becomes the active peer afterwards. Later connections wait as candidates:
 *
 * - A plexo peer that has reconnected is recognised by its instance id, and gets its slot back.
 * - The active peer is sent a PING. If it responds, the candidate is refused. If it stays silent
 *   for `silenceMsMax`, the candidate gets the slot.
 * - An active peer that need not respond promptly (see `WireLink.respondsPromptly`) keeps the slot
 *   as long as its connection lasts. It may be busy, and would lose its unread messages.
 * - An admitted peer has one second for its handshake. Then it loses the slot to a candidate whose
 *   READY has arrived, so a slow handshake cannot block the slot.
 */

import { pairTakenReason } from "../../incident.ts";
import { type Clock, systemClock } from "../../io/clock.ts";
import { FairAlarm } from "../../io/fair-alarm.ts";
import type { PairLink } from "./link.ts";

/** How long a candidate may take to identify itself, and the holder to finish its handshake. */
const readyMsMax = 1_000;
const silenceMsMaxDefault = 10_000;
const slowText = `its handshake was not over after ${readyMsMax} ms, while another peer waited`;

export interface SeatOwner {
  /** The link has finished its handshake, and is now the active peer. */
  seated(link: PairLink): void;
  /** The pair no longer has a peer. */
  vacated(): void;
  /** The active peer has lost the slot to a candidate. */
  replaced(link: PairLink): void;
  /** A connection did not get the slot. */
  refused(link: PairLink, why: string): void;
}

/** A link that waits to be admitted. */
interface Newcomer {
  readonly link: PairLink;
  readonly sinceMs: number;
  readonly alarm: FairAlarm;
}

/** A PING to the active peer. */
interface Question {
  readonly askedMs: number;
  /** The peer's `traffic` when the PING was sent. Any change counts as a response. */
  readonly traffic: string;
}

export class Seat {
  readonly #owner: SeatOwner;
  readonly #silenceMsMax: number;
  readonly #clock: Clock;
  /** The admitted link. It is either in its handshake or active. */
  #holder: PairLink | undefined;
  #heldSinceMs = 0;
  #sitter: PairLink | undefined;
  /** The last PING to the active peer, answered or not; undefined if none was sent. */
  #question: Question | undefined;
  /** Waiting links, oldest first. Empty while the slot is free. */
  readonly #newcomers = new Map<PairLink, Newcomer>();

  /** @param silenceMsMax How long the active peer may ignore a PING while candidates wait. */
  constructor(
    owner: SeatOwner,
    silenceMsMax: number = silenceMsMaxDefault,
    clock: Clock = systemClock,
  ) {
    this.#owner = owner;
    this.#silenceMsMax = silenceMsMax;
    this.#clock = clock;
  }

  /** The admitted link, once its handshake is complete. */
  get sitter(): PairLink | undefined {
    return this.#sitter;
  }

  /** Requests the slot for a link. Called again when the link's READY has identified it. */
  knock(link: PairLink): void {
    if (this.#holder === undefined) {
      this.#admit(link);
      return;
    }
    const newcomer = this.#newcomers.get(link);
    if (newcomer === undefined) this.#receive(link);
    else this.#judge(newcomer);
  }

  /** Makes a link the active peer, after its handshake. */
  take(link: PairLink): void {
    this.#holder = link;
    this.#sitter = link;
    this.#question = undefined;
    this.#owner.seated(link);
    this.#judgeAll();
  }

  /** Removes a link, and passes the slot on if the link held it. */
  leave(link: PairLink): void {
    this.#forget(link);
    if (link !== this.#holder) return;
    this.#vacate();
    this.#passOn();
  }

  #receive(link: PairLink): void {
    const newcomer: Newcomer = {
      link,
      sinceMs: this.#clock.nowMs(),
      alarm: new FairAlarm(this.#clock, () => this.#judge(newcomer)),
    };
    // Only connections keep the process alive.
    newcomer.alarm.unref();
    this.#newcomers.set(link, newcomer);
    if (this.#sitter?.answersSoon) void this.#ask(this.#sitter);
    this.#judge(newcomer);
  }

  /**
   * Sends the active peer a PING, and evaluates all candidates after the response. No second PING
   * is sent while one is unanswered, so the silence is timed from the first PING for all
   * candidates.
   */
  async #ask(sitter: PairLink): Promise<void> {
    if (this.#isSilent(sitter)) return;
    this.#question = { askedMs: this.#clock.nowMs(), traffic: sitter.traffic };
    await sitter.probe();
    this.#judgeAll();
  }

  /** While reading from the peer is paused, its silence means nothing. */
  #isSilent(sitter: PairLink): boolean {
    return sitter.answersSoon && !sitter.isHeld && sitter.traffic === this.#question?.traffic;
  }

  #judgeAll(): void {
    for (const newcomer of this.#newcomers.values()) this.#judge(newcomer);
  }

  #judge(newcomer: Newcomer): void {
    const { link, sinceMs, alarm } = newcomer;
    if (this.#newcomers.get(link) !== newcomer) return;
    const sitter = this.#sitter;
    const nowMs = this.#clock.nowMs();
    if (sitter === undefined) {
      const endsMs = this.#heldSinceMs + readyMsMax;
      if (nowMs < endsMs) alarm.set(endsMs);
      else if (link.isKnown) this.#passOn();
    } else if (link.peerId !== undefined && link.peerId === sitter.peerId) {
      this.#passTo(link);
    } else if (this.#isSilent(sitter)) {
      const endsMs = (this.#question?.askedMs ?? nowMs) + this.#silenceMsMax;
      // Poll, because only a PONG triggers an evaluation; other traffic does not.
      if (nowMs < endsMs) alarm.set(Math.min(endsMs, nowMs + readyMsMax));
      else this.#passOn();
    } else if (link.isKnown || nowMs >= sinceMs + readyMsMax) {
      this.#refuse(link);
    } else {
      alarm.set(sinceMs + readyMsMax);
    }
  }

  /** Gives the slot to the oldest candidate whose READY has arrived, or else to the oldest. */
  #passOn(): void {
    const links = [...this.#newcomers.keys()];
    const next = links.find((link) => link.isKnown) ?? links[0];
    if (next !== undefined) this.#passTo(next);
  }

  #passTo(link: PairLink): void {
    const holder = this.#holder;
    const sitter = this.#sitter;
    this.#vacate();
    if (sitter !== undefined) this.#owner.replaced(sitter);
    else if (holder !== undefined) this.#owner.refused(holder, slowText);
    holder?.destroy();
    this.#admit(link);
  }

  #vacate(): void {
    this.#holder = undefined;
    if (this.#sitter === undefined) return;
    this.#sitter = undefined;
    this.#owner.vacated();
  }

  #admit(link: PairLink): void {
    this.#forget(link);
    this.#holder = link;
    this.#heldSinceMs = this.#clock.nowMs();
    link.admit();
    // If the link is already active, `activate` has evaluated the candidates.
    if (this.#sitter === undefined) this.#judgeAll();
  }

  #refuse(link: PairLink): void {
    this.#forget(link);
    this.#owner.refused(link, pairTakenReason);
    link.refuse(pairTakenReason);
  }

  #forget(link: PairLink): void {
    this.#newcomers.get(link)?.alarm.set(undefined);
    this.#newcomers.delete(link);
  }
}
