/**
 * The state machine for the receiving side of EPGM in one group. It demultiplexes the sources,
 * requests missing packets, and delivers whole messages, in order for each source.
 *
 * Source: RFC 3208, section 6, with the choices of libzmq 4.3.4.
 */
import type { Machine } from "../state-machine.ts";
import type { IncomingDatagram, SendDatagram } from "./datagram.ts";
import type { MalformedReason, PgmPacket } from "./packet.ts";
import { readPacket } from "./packet-reader.ts";
import { type GapReason, type SessionLimits, SourceSession } from "./source-session.ts";
import type { Tsi } from "./tsi.ts";

export interface ReceiverOptions {
  /** The UDP port, which is also PGM's data-destination port. */
  readonly port: number;
  readonly group: Uint8Array;
  /** Returns numbers from 0 to below 1. */
  readonly random: () => number;
  /** The id of this process, whose own packets are ignored. */
  readonly ownGsi: number | undefined;
  readonly limits: ReceiverLimits;
}

export interface ReceiverLimits extends SessionLimits {
  /**
   * The maximum number of tracked sources. A new source evicts the one that has been silent
   * longest.
   */
  readonly sourcesMax: number;
  /** The memory limit for all sources together. */
  readonly heldBytesMax: number;
}

export type ReceiverOutput =
  | SendDatagram
  | { readonly kind: "message"; readonly tsi: Tsi; readonly parts: readonly Uint8Array[] }
  /** Packets of a source are unrecoverably lost, and so are the messages they belonged to. */
  | {
      readonly kind: "gap";
      readonly tsi: Tsi;
      readonly reason: GapReason;
      readonly packetCount: number;
    }
  /** The source has closed, and everything it sent has been delivered or given up. */
  | { readonly kind: "finished"; readonly tsi: Tsi }
  /** A datagram was not a valid packet. */
  | { readonly kind: "malformed"; readonly reason: MalformedReason };

/** Counts what the receiving side of a channel has discarded. */
export interface ReceiverCounts {
  readonly malformed: Readonly<Partial<Record<MalformedReason, number>>>;
  /** Sources (senders) that were evicted to make room for others. */
  readonly evictedSources: number;
  /** Packets that this process sent itself. They loop back if multicast works, and are ignored. */
  readonly ownPackets: number;
  /** Packets for another PGM port, which are ignored. */
  readonly misdirected: number;
}

export class EpgmReceiver implements Machine<IncomingDatagram, ReceiverOutput> {
  readonly #options: ReceiverOptions;
  readonly #outputs: ReceiverOutput[] = [];
  /** The sessions by GSI and source port. */
  readonly #sessions = new Map<number, Map<number, SourceSession>>();
  readonly #malformed: Partial<Record<MalformedReason, number>> = {};
  #sessionCount = 0;
  #heldBytes = 0;
  #evictedCount = 0;
  #ownCount = 0;
  #misdirectedCount = 0;
  #isClosed = false;
  #probes = false;
  /** A lower bound of the time when the next session is due. */
  #deadlineMs = Number.POSITIVE_INFINITY;

  constructor(options: ReceiverOptions) {
    this.#options = options;
  }

  get counts(): ReceiverCounts {
    return {
      malformed: this.#malformed,
      evictedSources: this.#evictedCount,
      ownPackets: this.#ownCount,
      misdirected: this.#misdirectedCount,
    };
  }

  /** The known sources that have not finished. */
  get openSources(): Iterable<Tsi> {
    return [...this.#all()].flatMap((session) => (session.isFinished ? [] : session.tsi));
  }

  /** The sequence number of the next packet to deliver; undefined for an unknown source. */
  nextSequence({ gsi, port }: Tsi): number | undefined {
    return this.#sessions.get(gsi)?.get(port)?.nextSequence;
  }

  get sourceCount(): number {
    return this.#sessionCount;
  }

  /** The bytes of incomplete messages and waiting packets, with an allowance for missing ones. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** Requests SPMs from new sources whenever they fall silent; see `SilenceProbe`. */
  expectPeriodic(): void {
    this.#probes = true;
  }

  receive({ bytes, from }: IncomingDatagram, nowMs: number): void {
    if (this.#isClosed) return;
    const packet = readPacket(bytes);
    if (packet.kind === "malformed") {
      this.#malformed[packet.reason] = (this.#malformed[packet.reason] ?? 0) + 1;
      this.#outputs.push({ kind: "malformed", reason: packet.reason });
      return;
    }
    if (packet.tsi.gsi === this.#options.ownGsi) {
      this.#ownCount += 1;
      return;
    }
    if (packet.port !== this.#options.port) {
      this.#misdirectedCount += 1;
      return;
    }
    const session = this.#session(packet, from, nowMs);
    if (session === undefined) return;
    const bytesBefore = session.heldBytes;
    session.handlePacket(packet, from, nowMs);
    this.#heldBytes += session.heldBytes - bytesBefore;
    this.#deadlineMs = Math.min(this.#deadlineMs, session.deadlineMs);
    this.#shrink();
  }

  wake(nowMs: number): void {
    if (this.#isClosed || nowMs < this.#deadlineMs) return;
    this.#deadlineMs = Number.POSITIVE_INFINITY;
    for (const session of this.#all()) {
      if (session.isExpired(nowMs)) {
        this.#forget(session);
        continue;
      }
      const bytesBefore = session.heldBytes;
      if (session.deadlineMs <= nowMs) session.wake(nowMs);
      this.#heldBytes += session.heldBytes - bytesBefore;
      this.#deadlineMs = Math.min(this.#deadlineMs, session.deadlineMs);
    }
    this.#shrink();
  }

  /** Ends all sessions, and reports what is missing. Nothing is received afterwards. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const session of this.#all()) session.leave();
    this.#sessions.clear();
    this.#sessionCount = 0;
    this.#heldBytes = 0;
  }

  drain(): ReceiverOutput[] {
    // Every second call finds nothing, and `splice` is slow even then.
    return this.#outputs.length === 0 ? [] : this.#outputs.splice(0);
  }

  get deadlineMs(): number | undefined {
    return this.#sessionCount === 0 ? undefined : this.#deadlineMs;
  }

  *#all(): Generator<SourceSession> {
    for (const sessions of this.#sessions.values()) yield* sessions.values();
  }

  /** Only ODATA and SPMs start a session. A repair may be for old packets. */
  #session({ kind, tsi }: PgmPacket, from: Uint8Array, nowMs: number): SourceSession | undefined {
    const known = this.#sessions.get(tsi.gsi)?.get(tsi.port);
    if (known !== undefined || (kind !== "spm" && kind !== "odata")) return known;
    if (this.#sessionCount >= this.#options.limits.sourcesMax) this.#evict();
    const sessions = this.#sessions.get(tsi.gsi) ?? new Map<number, SourceSession>();
    this.#sessions.set(tsi.gsi, sessions);
    const session = this.#makeSession(tsi, from, nowMs);
    sessions.set(tsi.port, session);
    this.#sessionCount += 1;
    return session;
  }

  #makeSession(tsi: Tsi, from: Uint8Array, nowMs: number): SourceSession {
    const { port, group, random, limits } = this.#options;
    const outputs = this.#outputs;
    return new SourceSession(
      {
        tsi,
        port,
        group,
        random,
        limits,
        probes: this.#probes,
        send: (bytes, to) => outputs.push({ kind: "send", bytes, to }),
        message: (of, parts) => outputs.push({ kind: "message", tsi: of, parts }),
        gap: (of, reason, packetCount) =>
          outputs.push({ kind: "gap", tsi: of, reason, packetCount }),
        finished: (of) => outputs.push({ kind: "finished", tsi: of }),
      },
      from,
      nowMs,
    );
  }

  /**
   * Evicts a source that has delivered no message, or else the one that has been silent longest.
   */
  #evict(): void {
    let chosen: SourceSession | undefined;
    for (const session of this.#all()) {
      if (chosen === undefined || isEvictedBefore(session, chosen)) chosen = session;
    }
    if (chosen === undefined) return;
    this.#forget(chosen);
    this.#evictedCount += 1;
  }

  #forget(session: SourceSession): void {
    const { gsi, port } = session.tsi;
    this.#heldBytes -= session.heldBytes;
    session.end();
    const sessions = this.#sessions.get(gsi);
    sessions?.delete(port);
    if (sessions?.size === 0) this.#sessions.delete(gsi);
    this.#sessionCount -= 1;
  }

  /**
   * While the memory limit is exceeded, the source that holds the most gives up missing packets.
   */
  #shrink(): void {
    while (this.#heldBytes > this.#options.limits.heldBytesMax) {
      let largest: SourceSession | undefined;
      for (const session of this.#all()) {
        if (largest === undefined || session.heldBytes > largest.heldBytes) largest = session;
      }
      if (largest === undefined) return;
      const bytesBefore = largest.heldBytes;
      const hasGivenUp = largest.shrink();
      this.#heldBytes += largest.heldBytes - bytesBefore;
      if (!hasGivenUp) return;
    }
  }
}

function isEvictedBefore(left: SourceSession, right: SourceSession): boolean {
  if (left.hasDelivered !== right.hasDelivered) return !left.hasDelivered;
  return left.lastReceivedMs < right.lastReceivedMs;
}
