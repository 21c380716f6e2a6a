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
 * - A passive peer, such as `plexo echo`, yields the slot to a program, and never takes it from one.
 * - The active peer is sent a PING. If it responds, the candidate is refused. If it stays silent
 *   for `silenceMsMax`, the candidate gets the slot.
 * - An active peer that need not respond promptly (see `WireLink.respondsPromptly`) keeps the slot
 *   as long as its connection lasts. It may be busy, and would lose its unread messages.
 * - An admitted peer has one second for its handshake. Then it loses the slot to a candidate whose
 *   READY has arrived, so a slow handshake cannot block the slot.
 */

import { pairTakenReason } from "../../core/incident.ts";
import { type Clock, systemClock } from "../../io/clock.ts";
import { DeferredAlarm } from "../../io/deferred-alarm.ts";
import type { PairLink } from "./link.ts";

/** How long a candidate may take to identify itself, and the holder to finish its handshake. */
const readyMsMax = 1_000;
const silenceMsMaxDefault = 10_000;
const slowHandshakeReason = `its handshake was not over after ${readyMsMax} ms, while another peer waited`;

export interface PeerSlotOwner {
  /** The link has finished its handshake, and is now the active peer. */
  activated(link: PairLink): void;
  /** The pair no longer has a peer. */
  vacated(): void;
  /** The active peer has lost the slot to a candidate. */
  replaced(link: PairLink): void;
  /** A connection did not get the slot. */
  refused(link: PairLink, why: string): void;
}

/** A link that waits to be admitted. */
interface Candidate {
  readonly link: PairLink;
  readonly sinceMs: number;
  readonly alarm: DeferredAlarm;
}

/** A PING to the active peer. */
interface PendingPing {
  readonly sentMs: number;
  /** The peer's `traffic` when the PING was sent. Any change counts as a response. */
  readonly traffic: string;
}

export class PeerSlot {
  readonly #owner: PeerSlotOwner;
  readonly #silenceMsMax: number;
  readonly #clock: Clock;
  /** The admitted link. It is either in its handshake or active. */
  #holder: PairLink | undefined;
  #heldSinceMs = 0;
  #active: PairLink | undefined;
  /** The last PING to the active peer, answered or not; undefined if none was sent. */
  #lastPing: PendingPing | undefined;
  /** Waiting links, oldest first. Empty while the slot is free. */
  readonly #candidates = new Map<PairLink, Candidate>();

  /** @param silenceMsMax How long the active peer may ignore a PING while candidates wait. */
  constructor(
    owner: PeerSlotOwner,
    silenceMsMax: number = silenceMsMaxDefault,
    clock: Clock = systemClock,
  ) {
    this.#owner = owner;
    this.#silenceMsMax = silenceMsMax;
    this.#clock = clock;
  }

  /** The admitted link, once its handshake is complete. */
  get active(): PairLink | undefined {
    return this.#active;
  }

  /** Requests the slot for a link. Called again when the link's READY has identified it. */
  request(link: PairLink): void {
    if (this.#holder === undefined) {
      this.#admit(link);
      return;
    }
    const candidate = this.#candidates.get(link);
    if (candidate === undefined) this.#addCandidate(link);
    else this.#evaluate(candidate);
  }

  /** Makes a link the active peer, after its handshake. */
  activate(link: PairLink): void {
    this.#holder = link;
    this.#active = link;
    this.#lastPing = undefined;
    this.#owner.activated(link);
    this.#evaluateAll();
  }

  /** Removes a link, and passes the slot on if the link held it. */
  remove(link: PairLink): void {
    this.#forget(link);
    if (link !== this.#holder) return;
    this.#vacate();
    this.#assignToNext();
  }

  #addCandidate(link: PairLink): void {
    const candidate: Candidate = {
      link,
      sinceMs: this.#clock.nowMs(),
      alarm: new DeferredAlarm(this.#clock, () => this.#evaluate(candidate)),
    };
    // Only connections keep the process alive.
    candidate.alarm.unref();
    this.#candidates.set(link, candidate);
    if (this.#active?.respondsPromptly) void this.#ping(this.#active);
    this.#evaluate(candidate);
  }

  /**
   * Sends the active peer a PING, and evaluates all candidates after the response. No second PING
   * is sent while one is unanswered, so the silence is timed from the first PING for all
   * candidates.
   */
  async #ping(active: PairLink): Promise<void> {
    if (this.#isSilent(active)) return;
    this.#lastPing = { sentMs: this.#clock.nowMs(), traffic: active.traffic };
    await active.probe();
    this.#evaluateAll();
  }

  /** While reading from the peer is paused, its silence means nothing. */
  #isSilent(active: PairLink): boolean {
    return (
      active.respondsPromptly && !active.isPaused && active.traffic === this.#lastPing?.traffic
    );
  }

  #evaluateAll(): void {
    for (const candidate of this.#candidates.values()) this.#evaluate(candidate);
  }

  #evaluate(candidate: Candidate): void {
    const { link, sinceMs, alarm } = candidate;
    if (this.#candidates.get(link) !== candidate) return;
    const active = this.#active;
    const nowMs = this.#clock.nowMs();
    if (active === undefined) {
      const endsMs = this.#heldSinceMs + readyMsMax;
      if (nowMs < endsMs) alarm.set(endsMs);
      else if (link.isIdentified) this.#assignToNext();
    } else if (link.peerId !== undefined && link.peerId === active.peerId) {
      this.#assignTo(link);
    } else if (link.isIdentified && link.isWatcher !== active.isWatcher) {
      if (link.isWatcher) this.#refuse(link);
      else this.#assignTo(link);
    } else if (this.#isSilent(active)) {
      const endsMs = (this.#lastPing?.sentMs ?? nowMs) + this.#silenceMsMax;
      // Poll, because only a PONG triggers an evaluation; other traffic does not.
      if (nowMs < endsMs) alarm.set(Math.min(endsMs, nowMs + readyMsMax));
      else this.#assignToNext();
    } else if (link.isIdentified || nowMs >= sinceMs + readyMsMax) {
      this.#refuse(link);
    } else {
      alarm.set(sinceMs + readyMsMax);
    }
  }

  /** Gives the slot to the oldest candidate whose READY has arrived, or else to the oldest. */
  #assignToNext(): void {
    const links = [...this.#candidates.keys()];
    const next = links.find((link) => link.isIdentified) ?? links[0];
    if (next !== undefined) this.#assignTo(next);
  }

  #assignTo(link: PairLink): void {
    const holder = this.#holder;
    const active = this.#active;
    this.#vacate();
    if (active !== undefined) this.#owner.replaced(active);
    else if (holder !== undefined) this.#owner.refused(holder, slowHandshakeReason);
    holder?.destroy();
    this.#admit(link);
  }

  #vacate(): void {
    this.#holder = undefined;
    if (this.#active === undefined) return;
    this.#active = undefined;
    this.#owner.vacated();
  }

  #admit(link: PairLink): void {
    this.#forget(link);
    this.#holder = link;
    this.#heldSinceMs = this.#clock.nowMs();
    link.admit();
    // If the link is already active, `activate` has evaluated the candidates.
    if (this.#active === undefined) this.#evaluateAll();
  }

  #refuse(link: PairLink): void {
    this.#forget(link);
    this.#owner.refused(link, pairTakenReason);
    link.refuse(pairTakenReason);
  }

  #forget(link: PairLink): void {
    this.#candidates.get(link)?.alarm.set(undefined);
    this.#candidates.delete(link);
  }
}
