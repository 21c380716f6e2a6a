/**
 * The state that a receiver keeps for one source: the receive window, the missing packets, the
 * source's address, and the message being reassembled.
 */

import { MissingPackets } from "./missing-packets.ts";
import { NakSender, type NakSenderOptions, repairTimesOf } from "./nak-sender.ts";
import type { Data, Nak, PgmPacket, Spm } from "./packet.ts";
import { type ReceiveLimits, ReceiveWindow } from "./receive-window.ts";
import { type Claim, ResyncGuard } from "./resync-guard.ts";
import { distance, plus } from "./sequence.ts";
import { SilenceProbe } from "./silence-probe.ts";
import { type StreamLimits, StreamReader } from "./stream-reader.ts";
import { isPlexoSource, type Tsi } from "./tsi.ts";

/** A source is forgotten this long after its last packet. */
const expiryMs = 300_000;

/**
 * The receiver does not trust a single packet that skips more than this many, because each missing
 * packet takes memory.
 */
const jumpMax = 1_024;

/** A gap of at most this many packets may be random, recent loss, even after a silence. */
const randomLossMax = 4;

/** With a trail of 0: the source has no transmit window (RFC 3208, section 8.1). */
const leadWithoutWindow = 0x80000000;

/** ODATA up to this far behind may be late or duplicated. Farther behind, it cannot be. */
const lateMax = 65_536;

export interface SessionLimits extends ReceiveLimits, StreamLimits {
  /**
   * After a silence of this length, the receiver does not request a plexo source's older packets.
   * It also waits no longer than this for a missing packet. If undefined, it requests everything
   * that the source still has.
   */
  readonly staleMs?: number | undefined;
}

/**
 * Why packets are unrecoverably lost.
 * - `unrepairable`: the source (the sender) no longer has them.
 * - `unanswered`: the source did not respond to repair requests, or not before the receiver closed.
 * - `overrun`: too much later data was buffered while waiting for them.
 * - `jump`: the source continued at a distant sequence number.
 * - `malformed`: the stream is invalid.
 * - `oversized`: a message has more bytes or parts than allowed.
 * - `gone`: the source fell silent without closing, or was evicted for another source.
 */
export type GapReason =
  | "unrepairable"
  | "unanswered"
  | "overrun"
  | "jump"
  | "malformed"
  | "oversized"
  | "gone";

export interface SessionOptions extends NakSenderOptions {
  readonly limits: SessionLimits;
  readonly random: () => number;
  /** Whether to request SPMs from a plexo source that falls silent; see `SilenceProbe`. */
  readonly probes: boolean;
  readonly message: (tsi: Tsi, parts: Uint8Array[]) => void;
  /**
   * @param packetCount The number of missing packets; 0 if a message was cut for another reason, if
   *   they were counted before, or if the number is unknown.
   */
  readonly gap: (tsi: Tsi, reason: GapReason, packetCount: number) => void;
  readonly finished: (tsi: Tsi) => void;
}

export class SourceSession {
  readonly #options: SessionOptions;
  readonly #reader: StreamReader;
  readonly #missing: MissingPackets;
  readonly #resyncGuard: ResyncGuard;
  readonly #spmFilter = new SpmFilter();
  readonly #nakSender: NakSender;
  readonly #probe: SilenceProbe | undefined;
  /** Undefined until the first packet determines the starting sequence number. */
  #window: ReceiveWindow | undefined;
  #lastReceivedMs: number;
  readonly #staleMs: number;
  /** The longest silence since the last check for stale packets. */
  #silentMs = 0;
  /** One more than the last sequence number; defined once the source has sent OPT_FIN. */
  #finishAt: number | undefined;
  #isFinished = false;
  #messageCount = 0;
  /** The reason of the last reported gap, and whether no message has been delivered since. */
  #reportedReason: GapReason = "unanswered";
  #isGapReported = false;

  /** @param from The sender's address of the first packet. */
  constructor(options: SessionOptions, from: Uint8Array, nowMs: number) {
    this.#options = options;
    this.#lastReceivedMs = nowMs;
    const { tsi, limits, random } = options;
    this.#staleMs = (isPlexoSource(tsi) ? limits.staleMs : undefined) ?? Number.POSITIVE_INFINITY;
    this.#missing = new MissingPackets(repairTimesOf(tsi, this.#staleMs), random);
    this.#nakSender = new NakSender(options, this.#missing, from);
    this.#probe = options.probes && isPlexoSource(tsi) ? new SilenceProbe(random) : undefined;
    this.#resyncGuard = new ResyncGuard(options.limits.packetsMax);
    this.#reader = new StreamReader(
      options.limits,
      (parts) => {
        this.#messageCount += 1;
        this.#isGapReported = false;
        options.message(options.tsi, parts);
      },
      (error) => this.#reportGap(error === "frame" ? "malformed" : "oversized", 0),
    );
  }

  get tsi(): Tsi {
    return this.#options.tsi;
  }

  /** Whether the source has closed, and everything it sent has arrived or was given up. */
  get isFinished(): boolean {
    return this.#isFinished;
  }

  /** The sequence number of the next packet to deliver; undefined before the first packet. */
  get nextSequence(): number | undefined {
    return this.#window?.next;
  }

  /** True once a whole message has arrived. An attacker who forges sessions rarely sends one. */
  get hasDelivered(): boolean {
    return this.#messageCount > 0;
  }

  get lastReceivedMs(): number {
    return this.#lastReceivedMs;
  }

  /** The memory for waiting packets, the current message, and missing packets. */
  get heldBytes(): number {
    return (this.#window?.bytes ?? 0) + this.#reader.heldBytes + this.#missing.bytes;
  }

  get deadlineMs(): number {
    const probeMs = this.#probe?.deadlineMs ?? Number.POSITIVE_INFINITY;
    return Math.min(this.#nakSender.deadlineMs, probeMs, this.#lastReceivedMs + expiryMs);
  }

  isExpired(nowMs: number): boolean {
    return nowMs >= this.#lastReceivedMs + expiryMs;
  }

  /** Handles a packet of this session, sent by the source or by another receiver. */
  handlePacket(packet: PgmPacket, from: Uint8Array, nowMs: number): void {
    switch (packet.kind) {
      case "spm":
        this.#handleSpm(packet, from, nowMs);
        break;
      case "odata":
      case "rdata":
        this.#handleData(packet, nowMs);
        break;
      case "ncf":
        this.#handleNcf(packet, nowMs);
        break;
      case "nak":
        for (const sequence of packet.sequences) this.#missing.suppress(sequence, nowMs);
        break;
      case "spmr":
        this.#nakSender.cancelSpmr();
        this.#probe?.suppress(nowMs);
        break;
      default:
        packet satisfies never;
    }
  }

  wake(nowMs: number): void {
    if (this.#probe?.wake(nowMs) === true) this.#nakSender.sendSpmr();
    const exhausted = this.#nakSender.wake(nowMs);
    if (exhausted !== undefined) this.#giveUpBefore(plus(exhausted, 1), "unanswered");
  }

  /**
   * Gives up as little as possible to free memory. Buffered packets may become part of the current
   * message, so it can take several calls until `heldBytes` falls.
   * @returns false if there is nothing to give up.
   */
  shrink(): boolean {
    const window = this.#window;
    if (window === undefined) return false;
    if (window.bytes > 0) this.#giveUpFirstGap(window);
    else if (this.#missing.size > 0) this.#giveUpBefore(window.end, "overrun");
    else if (this.#reader.isMidMessage) this.#loseMessage("overrun", 0);
    else return false;
    return true;
  }

  /**
   * Ends the session, and reports missing packets and incomplete messages. A source that has not
   * closed may have sent more, which the receiver cannot know.
   */
  end(): void {
    const isMissing = this.#missing.size > 0;
    if (this.#window !== undefined) this.#giveUpBefore(this.#window.end, "gone");
    if (isMissing) return;
    // A source that has closed may have done so in the middle of a message.
    const mayHaveMore = this.hasDelivered && !this.#isFinished;
    if (mayHaveMore || this.#reader.isMidMessage) this.#loseMessage("gone", 0);
  }

  /**
   * Ends the session because the receiver closes, and reports the packets that are still missing.
   */
  leave(): void {
    if (this.#window !== undefined) this.#giveUpBefore(this.#window.end, "unanswered");
  }

  #handleSpm(spm: Spm, from: Uint8Array, nowMs: number): void {
    const end = plus(spm.lead, 1);
    const hasWindow = spm.trail !== 0 || spm.lead !== leadWithoutWindow;
    // Invalid: the window cannot contain packets that the source has not sent.
    if (hasWindow && distance(end, spm.trail) > 0) return;
    if (!this.#spmFilter.accepts(spm.sequence)) return;
    this.#markReceived(nowMs);
    this.#nakSender.handleSpm(spm.nla, from);
    this.#probe?.handleSpm(spm.fin, nowMs);
    if (!hasWindow) return;
    // A receiver that joins late does not request earlier packets.
    this.#window ??= new ReceiveWindow(end, this.#options.limits);
    const window = this.#window;
    const isBehind = distance(window.next, end) < 0;
    if (isBehind || this.#isTooFar(window, end)) {
      // An SPM that is ahead cannot be late. Trust it sooner, because a closing source may soon be
      // gone.
      this.#considerResync(window, { sequence: end, payload: undefined }, nowMs, isBehind);
      return;
    }
    this.#resyncGuard.reset();
    this.#applyLead(window, end, nowMs);
    if (!this.#isFinished) this.#finishAt = spm.fin ? end : undefined;
    this.#giveUpBefore(spm.trail, "unrepairable");
  }

  /**
   * Applies an SPM's leading edge: the source has sent everything before `end`, and nothing more.
   */
  #applyLead(window: ReceiveWindow, end: number, nowMs: number): void {
    if (distance(window.end, end) >= 0) {
      this.#extendTo(window, end, nowMs);
      return;
    }
    // Data may overtake an SPM, in which case the packet at `end` has arrived.
    if (window.has(end)) return;
    window.trimTo(end);
    this.#missing.deleteFrom(end);
  }

  #extendTo(window: ReceiveWindow, end: number, nowMs: number): void {
    this.#markMissing(window, end, nowMs);
    window.extendTo(end);
  }

  #markReceived(nowMs: number): void {
    // If several packets are trusted only together, the first one has ended the silence.
    this.#silentMs = Math.max(this.#silentMs, nowMs - this.#lastReceivedMs);
    this.#lastReceivedMs = nowMs;
  }

  /**
   * Marks the unseen packets before `end` as missing. Stale ones are not requested, and count as
   * given up.
   */
  #markMissing(window: ReceiveWindow, end: number, nowMs: number): void {
    const isStale = this.#silentMs >= this.#staleMs && distance(window.end, end) > randomLossMax;
    this.#silentMs = 0;
    if (!isStale) this.#missing.add(window.end, end, nowMs);
  }

  #isTooFar(window: ReceiveWindow, end: number): boolean {
    return !window.reaches(end) || distance(window.end, end) > jumpMax;
  }

  #handleData(data: Data, nowMs: number): void {
    const { kind, sequence, trail, payload } = data;
    if (distance(sequence, trail) > 0) return;
    const window = this.#window ?? this.#begin(data, nowMs);
    if (window === undefined) return;
    const behind = distance(sequence, window.next);
    if (behind > 0 || this.#isTooFar(window, plus(sequence, 1))) {
      // A repair may be any old packet for another receiver. Only ODATA is meant for all.
      const mayBeLate = behind > 0 && behind < lateMax;
      if (kind === "odata") this.#considerResync(window, { sequence, payload }, nowMs, mayBeLate);
    } else if (window.wants(sequence)) {
      this.#resyncGuard.reset();
      this.#accept(window, sequence, payload, nowMs);
      this.#giveUpBefore(trail, "unrepairable");
    }
  }

  /** Accepts wanted data, which may have to wait for earlier packets. */
  #accept(window: ReceiveWindow, sequence: number, payload: Uint8Array, nowMs: number): void {
    this.#markReceived(nowMs);
    this.#nakSender.handleData();
    this.#probe?.handleData(nowMs);
    if (!this.#missing.delete(sequence)) this.#markMissing(window, sequence, nowMs);
    if (window.add(sequence, payload) === "next") this.#reader.push(payload);
    this.#advance(window);
    while (window.isFull) this.#giveUpFirstGap(window);
  }

  #handleNcf({ sequences }: Nak, nowMs: number): void {
    // Ignore NCFs for packets that are not missing: their repair goes to the whole group anyway.
    for (const sequence of sequences) this.#missing.confirm(sequence, nowMs);
    this.#nakSender.handleNcf(nowMs);
  }

  /** Starts the window at the first ODATA. Earlier repairs are for other receivers. */
  #begin({ kind, sequence }: Data, nowMs: number): ReceiveWindow | undefined {
    if (kind === "rdata") return undefined;
    // NAKs to a plexo source need no SPM, and one from every node for each newcomer is costly.
    if (this.#probe === undefined) this.#nakSender.scheduleSpmr(nowMs);
    this.#window = new ReceiveWindow(sequence, this.#options.limits);
    return this.#window;
  }

  #considerResync(window: ReceiveWindow, claim: Claim, nowMs: number, mayBeLate: boolean): void {
    const claims = this.#resyncGuard.add(claim, nowMs, mayBeLate);
    const first = claims?.at(0);
    const last = claims?.at(-1);
    if (claims === undefined || first === undefined || last === undefined) return;
    this.#moveTo(window, first.sequence, plus(last.sequence, 1));
    for (const { sequence, payload } of claims) {
      if (payload === undefined) this.#extendTo(window, sequence, nowMs);
      else if (window.wants(sequence)) this.#accept(window, sequence, payload, nowMs);
    }
  }

  /**
   * Moves the window to cover `first` up to `end`, which it does not reach. If the source is ahead,
   * the window first gives up only what it must, and restarts there if that is not enough.
   */
  #moveTo(window: ReceiveWindow, first: number, end: number): void {
    const start = window.startFor(end);
    const isAhead = distance(window.next, first) > 0;
    if (isAhead) {
      const isNear = distance(start, window.dataEnd) >= 0;
      this.#giveUpBefore(isNear ? start : window.dataEnd, "overrun");
      if (window.reaches(end)) return;
    }
    const packetCount = isAhead ? this.#missing.size + distance(window.end, first) : 0;
    this.#missing.clear();
    window.restart(distance(start, first) > 0 ? first : start);
    this.#loseMessage("jump", packetCount);
  }

  #giveUpFirstGap(window: ReceiveWindow): void {
    let held = window.next;
    while (!window.has(held)) held = plus(held, 1);
    this.#giveUpBefore(held, "overrun");
  }

  /**
   * Delivers everything possible, and stops waiting for packets before `end`. If later data has
   * arrived, missing packets are skipped. At the end of the data they may still arrive.
   */
  #giveUpBefore(end: number, reason: GapReason): void {
    const window = this.#window;
    if (window === undefined) return;
    this.#advance(window);
    let at = window.next;
    while (this.#missing.size > 0 && distance(at, end) > 0) {
      let packetCount = 0;
      for (; distance(at, end) > 0 && this.#missing.delete(at); at = plus(at, 1)) packetCount += 1;
      if (packetCount === 0) {
        at = plus(at, 1);
        continue;
      }
      this.#reportGap(reason, packetCount);
      this.#advance(window);
    }
    this.#finish(window);
  }

  /** Delivers packets up to the next missing one. */
  #advance(window: ReceiveWindow): void {
    for (;;) {
      const payload = window.shift();
      if (payload !== undefined) {
        this.#reader.push(payload);
      } else if (distance(window.next, window.dataEnd) > 0 && !this.#missing.has(window.next)) {
        // This packet was given up and reported before. But some packets given up at the end of the
        // data may have arrived since.
        window.skip();
        this.#reader.reset();
        if (!this.#isGapReported) this.#reportGap(this.#reportedReason, 0);
      } else {
        return;
      }
    }
  }

  #finish(window: ReceiveWindow): void {
    const finishAt = this.#finishAt;
    if (finishAt === undefined || this.#isFinished || this.#missing.size > 0) return;
    if (window.end !== finishAt) return;
    this.#isFinished = true;
    this.#options.finished(this.#options.tsi);
  }

  /** Drops the current message, which can no longer be completed, and reports a gap. */
  #loseMessage(reason: GapReason, packetCount: number): void {
    this.#reader.reset();
    this.#reportGap(reason, packetCount);
  }

  #reportGap(reason: GapReason, packetCount: number): void {
    this.#reportedReason = reason;
    this.#isGapReported = true;
    this.#options.gap(this.#options.tsi, reason, packetCount);
  }
}

/**
 * After this many consecutive SPMs with lower numbers, the filter treats the higher number as
 * forged.
 */
const olderMax = 3;

/** Discards a source's out-of-order SPMs, whose content is outdated. */
class SpmFilter {
  #newest: number | undefined;
  #olderCount = 0;

  /**
   * Whether the SPM is new, by its sequence number. A single number that is far too high must not
   * block all later SPMs.
   */
  accepts(sequence: number): boolean {
    const isOlder = this.#newest !== undefined && distance(this.#newest, sequence) < 0;
    if (isOlder && this.#olderCount < olderMax) {
      this.#olderCount += 1;
      return false;
    }
    this.#newest = sequence;
    this.#olderCount = 0;
    return true;
  }
}
