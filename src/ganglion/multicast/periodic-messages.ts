/**
 * Recognizes the control messages of the kept-value protocol that a timer repeats and that carry no
 * news: ordinary heartbeats and lease renewals. They need no quick repair; see `EpgmSource.send`.
 */
import { ByteReader } from "../../protocol/byte-reader.ts";
import { beatFlags, senderFlags } from "../../protocol/kept/control-codec.ts";
import { renewalMs } from "../../protocol/kept/peer-table.ts";

const kinds = { follow: 1, beat: 2 } as const;

/** The flags of a heartbeat that only describe its sender and its time. */
const senderInfoFlags = senderFlags.name | senderFlags.storeId | beatFlags.sentAt;

/**
 * A `follow` this long after the previous one counts as a renewal. If it is in fact a reply to a new
 * sender, the renewal comes within a second, and is then sent as news.
 */
const renewalMsMin = renewalMs - 1_000;

export class PeriodicMessages {
  /** For each topic that this plexus subscribes to, when it last sent a `follow`. */
  readonly #followedMs = new Map<string, number>();

  /** Call this for each message to all peers, in order. */
  isPeriodic(topic: string, message: Uint8Array, nowMs: number): boolean {
    const [kind, hops] = message;
    if (kind !== kinds.beat && (kind !== kinds.follow || hops !== 0)) return false;
    const reader = new ByteReader(message);
    // The kind, the hops, the sender, the topic and the message's number.
    reader.skip(10);
    reader.skip(reader.varint());
    reader.varint();
    const flags = reader.byte();
    if (kind === kinds.follow) return this.#isRenewal(topic, reader.varint(), nowMs) && flags === 0;
    // The last change, and then the interval, which is 0 in a close notice.
    reader.varint();
    return (flags & ~senderInfoFlags) === 0 && reader.varint() > 0;
  }

  #isRenewal(topic: string, leaseMs: number, nowMs: number): boolean {
    const beforeMs = this.#followedMs.get(topic) ?? nowMs;
    if (leaseMs === 0) this.#followedMs.delete(topic);
    else this.#followedMs.set(topic, nowMs);
    return leaseMs > 0 && nowMs >= beforeMs + renewalMsMin;
  }
}
