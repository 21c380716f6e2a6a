/**
 * Seat: the one place that a bound pair has for a peer.
 *
 * libzmq completes the handshake with a second connection, and then leaves it open without answering.
 * Here the seat is given before this end sends its READY, so a peer without it never becomes ready, and
 * keeps its messages.
 *
 * A peer that comes while the seat is free is admitted at once: RFC 37 gives no order for the two
 * READYs, and the peer may wait for ours. It holds the seat during the handshake, and sits after it.
 * Later peers wait for a decision:
 *
 * - A plexo peer that has reconnected is recognised by its instance id, and gets its seat back.
 * - A sitting peer is sent a PING. Once it is heard, the newcomer is refused. If it stays silent for
 *   `silenceMsMax`, the newcomer gets the seat.
 * - A sitting peer that need not answer soon (see `WireLink.answersSoon`) keeps the seat as long as its
 *   connection lasts. It may be busy, and would lose what it has not read.
 * - A peer in its handshake has a second from when it was admitted. Then it gives way to a newcomer
 *   whose READY has arrived, so nobody can keep the seat by being slow.
 */

import { pairTakenReason } from "../../incident.ts";
import { type Clock, systemClock } from "../../io/clock.ts";
import { FairAlarm } from "../../io/fair-alarm.ts";
import type { PairLink } from "./link.ts";

/** How long a newcomer may take to identify itself, and the holder for its handshake. */
const readyMsMax = 1_000;
const silenceMsMaxDefault = 10_000;
const slowText = `its handshake was not over after ${readyMsMax} ms, while another peer waited`;

export interface SeatOwner {
  /** The handshake with this link is over: it is the peer now. */
  seated(link: PairLink): void;
  /** The pair has no peer any more. */
  vacated(): void;
  /** The peer has lost the seat to a newcomer. */
  replaced(link: PairLink): void;
  /** A connection did not get the seat. */
  refused(link: PairLink, why: string): void;
}

/** A link that waits to be admitted. */
interface Newcomer {
  readonly link: PairLink;
  readonly sinceMs: number;
  readonly alarm: FairAlarm;
}

/** A PING to the sitting peer. */
interface Question {
  readonly askedMs: number;
  /** The peer's `traffic` at that time. Any change is an answer. */
  readonly traffic: string;
}

export class Seat {
  readonly #owner: SeatOwner;
  readonly #silenceMsMax: number;
  readonly #clock: Clock;
  /** The link that was admitted. It is in its handshake, or sits. */
  #holder: PairLink | undefined;
  #heldSinceMs = 0;
  #sitter: PairLink | undefined;
  /** The last question to the sitting peer, answered or not; undefined if it was never asked. */
  #question: Question | undefined;
  /** Waiting links, oldest first. Empty while the seat is free. */
  readonly #newcomers = new Map<PairLink, Newcomer>();

  /** @param silenceMsMax How long a sitting peer may leave a PING unanswered while others wait. */
  constructor(
    owner: SeatOwner,
    silenceMsMax: number = silenceMsMaxDefault,
    clock: Clock = systemClock,
  ) {
    this.#owner = owner;
    this.#silenceMsMax = silenceMsMax;
    this.#clock = clock;
  }

  /** The link whose handshake is over. */
  get sitter(): PairLink | undefined {
    return this.#sitter;
  }

  /** A link wants to be admitted. Called again when its READY has identified it. */
  knock(link: PairLink): void {
    if (this.#holder === undefined) {
      this.#admit(link);
      return;
    }
    const newcomer = this.#newcomers.get(link);
    if (newcomer === undefined) this.#receive(link);
    else this.#judge(newcomer);
  }

  /** The handshake with a link is over. */
  take(link: PairLink): void {
    this.#holder = link;
    this.#sitter = link;
    this.#question = undefined;
    this.#owner.seated(link);
    this.#judgeAll();
  }

  /** A link is gone. */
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
    // The connections decide whether the process stays alive.
    newcomer.alarm.unref();
    this.#newcomers.set(link, newcomer);
    if (this.#sitter?.answersSoon) void this.#ask(this.#sitter);
    this.#judge(newcomer);
  }

  /**
   * Sends the sitting peer a PING, and judges all newcomers after the answer. While it owes an answer it
   * is not asked again, so that its silence counts from the first PING on, whoever waits.
   */
  async #ask(sitter: PairLink): Promise<void> {
    if (this.#isSilent(sitter)) return;
    this.#question = { askedMs: this.#clock.nowMs(), traffic: sitter.traffic };
    await sitter.probe();
    this.#judgeAll();
  }

  /** While this end does not read from the peer, its silence means nothing. */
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
      // Anything but the PONG is noticed only by looking again.
      if (nowMs < endsMs) alarm.set(Math.min(endsMs, nowMs + readyMsMax));
      else this.#passOn();
    } else if (link.isKnown || nowMs >= sinceMs + readyMsMax) {
      this.#refuse(link);
    } else {
      alarm.set(sinceMs + readyMsMax);
    }
  }

  /** Gives the seat to the oldest newcomer whose READY has arrived, or else to the oldest. */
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
    // If the link sits by now, `take` has done this.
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
