/**
 * Sends a receiver's requests to one source: NAKs for missing packets, and SPM requests (SPMRs).
 */
import type { MissingPackets, RepairTimes } from "./missing-packets.ts";
import { sequencesPerNak } from "./packet.ts";
import { writeNak, writeSpmr } from "./packet-writer.ts";
import { isPlexoSource, type Tsi } from "./tsi.ts";

/**
 * For plexo sources, which respond at once. All attempts together take about 10 s, which is how
 * long a source keeps packets by default.
 */
const plexoTimes: RepairTimes = { backOffMs: 10, ncfMs: 50, dataMs: 100, retriesMax: 180 };

/** For libzmq sources, as in libzmq's own receivers. */
const libzmqTimes: RepairTimes = { backOffMs: 20, ncfMs: 200, dataMs: 200, retriesMax: 50 };

/**
 * libzmq sends one repair each time it wakes up. A NAK wakes it, so the receiver repeats a NAK at
 * this interval, up to `nudgesMax` times in a row.
 */
const nudgeMs = 2;
const nudgesMax = 200;

/**
 * After this many unanswered rounds of multicast NAKs, a plexo source also gets them by unicast.
 */
const groupRoundsMax = 3;

/** If a source's first packet was not an SPM, the receiver requests one after this time. */
const spmrMs = 25;

export interface NakSenderOptions {
  readonly tsi: Tsi;
  readonly port: number;
  readonly group: Uint8Array;
  readonly send: (bytes: Uint8Array, to: Uint8Array | "group") => void;
}

/**
 * Returns the timeouts for repairs from a source.
 * @param timeoutMs The receiver gives up a packet after this time at the latest.
 */
export function repairTimesOf(tsi: Tsi, timeoutMs: number): RepairTimes {
  const times = isPlexoSource(tsi) ? plexoTimes : libzmqTimes;
  const retriesMax = Math.ceil(timeoutMs / (times.backOffMs + times.dataMs));
  return { ...times, retriesMax: Math.min(times.retriesMax, retriesMax) };
}

export class NakSender {
  readonly #options: NakSenderOptions;
  readonly #missing: MissingPackets;
  readonly #isPlexoSource: boolean;
  /** The network-layer address (NLA) for unicast NAKs: the sender's, until an SPM names one. */
  #nla: Uint8Array;
  #spmrDueMs = Number.POSITIVE_INFINITY;
  #nudgeDueMs = Number.POSITIVE_INFINITY;
  #nudgeCount = 0;
  #unansweredRounds = 0;

  /** @param from The sender's address of the source's first packet. */
  constructor(options: NakSenderOptions, missing: MissingPackets, from: Uint8Array) {
    this.#options = options;
    this.#missing = missing;
    this.#isPlexoSource = isPlexoSource(options.tsi);
    this.#nla = from.slice();
  }

  get deadlineMs(): number {
    return Math.min(this.#missing.deadlineMs, this.#spmrDueMs, this.#nudgeDueMs);
  }

  /**
   * Schedules an SPMR, because only data has arrived from the source. An SPM, or the SPMR of
   * another receiver, cancels it.
   */
  scheduleSpmr(nowMs: number): void {
    this.#spmrDueMs = nowMs + spmrMs;
  }

  /** Cancels the SPMR: another receiver has sent one, and the SPM goes to the whole group. */
  cancelSpmr(): void {
    this.#spmrDueMs = Number.POSITIVE_INFINITY;
  }

  /**
   * @param nla The address in the SPM, which may be unusable.
   * @param from The sender's address.
   */
  handleSpm(nla: Uint8Array, from: Uint8Array): void {
    this.#spmrDueMs = Number.POSITIVE_INFINITY;
    this.#nla = (isHost(nla) ? nla : from).slice();
  }

  handleData(): void {
    this.#nudgeCount = 0;
    this.#unansweredRounds = 0;
  }

  handleNcf(nowMs: number): void {
    this.#unansweredRounds = 0;
    if (this.#isPlexoSource || this.#missing.firstConfirmed() === undefined) return;
    this.#nudgeDueMs = Math.min(this.#nudgeDueMs, nowMs + nudgeMs);
  }

  /** @returns The highest sequence number that is given up, if any. */
  wake(nowMs: number): number | undefined {
    if (this.#spmrDueMs <= nowMs) this.sendSpmr();
    const { requested, exhausted } = this.#missing.takeDue(nowMs);
    if (requested.length > 0) this.#unansweredRounds += 1;
    for (let at = 0; at < requested.length; at += sequencesPerNak) {
      this.#sendNak(requested.slice(at, at + sequencesPerNak));
    }
    if (this.#nudgeDueMs <= nowMs) this.#nudge(nowMs);
    return exhausted;
  }

  /**
   * Sends a NAK. plexo sources receive it in the group. Other sources get it by unicast, and so
   * does a plexo source that does not respond to multicast NAKs.
   */
  #sendNak(sequences: readonly number[]): void {
    const { tsi, port, group, send } = this.#options;
    const nak = writeNak({ kind: "nak", tsi, port, sequences, nla: this.#nla, group });
    if (this.#isPlexoSource) send(nak, "group");
    if (!this.#isPlexoSource || this.#unansweredRounds > groupRoundsMax) send(nak, this.#nla);
  }

  sendSpmr(): void {
    const { tsi, port, send } = this.#options;
    this.#spmrDueMs = Number.POSITIVE_INFINITY;
    send(writeSpmr({ kind: "spmr", tsi, port }), this.#isPlexoSource ? "group" : this.#nla);
  }

  #nudge(nowMs: number): void {
    const sequence = this.#missing.firstConfirmed();
    if (sequence === undefined || this.#nudgeCount >= nudgesMax) {
      this.#nudgeDueMs = Number.POSITIVE_INFINITY;
      return;
    }
    this.#nudgeCount += 1;
    this.#nudgeDueMs = nowMs + nudgeMs;
    this.#sendNak([sequence]);
  }
}

/** Whether an address can belong to a single host: it is not 0 and not a multicast group. */
function isHost(address: Uint8Array): boolean {
  const first = address[0] ?? 0;
  const isMulticast = address.length === 4 ? first >= 0xe0 : first === 0xff;
  return !isMulticast && address.some((byte) => byte !== 0);
}
