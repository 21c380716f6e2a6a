/**
 * Decides whether to forward a NAK that reached the wrong process. If several processes share a
 * port, the operating system delivers a unicast datagram to only one of them. That process forwards
 * the NAK to the group, where the right source receives it.
 */
import { isMulticastIp } from "../ip.ts";
import type { Nak } from "./packet.ts";
import { formatTsi } from "./tsi.ts";

/** The same NAK is forwarded at most once in a period of this length. */
const pauseMs = 50;

/** The maximum number of NAKs forwarded per period. */
const forwardedMax = 256;

export class NakRelay {
  readonly #forwarded = new Set<string>();
  #sinceMs = Number.NEGATIVE_INFINITY;

  /** Whether to send a NAK for another process's source to its group. */
  shouldForward({ tsi, sequences, group }: Nak, nowMs: number): boolean {
    // Otherwise a forged NAK could direct packets to any host.
    if (!isMulticastIp(group)) return false;
    if (nowMs >= this.#sinceMs + pauseMs) {
      this.#sinceMs = nowMs;
      this.#forwarded.clear();
    }
    const key = `${formatTsi(tsi)} ${group.join(".")} ${sequences.join(" ")}`;
    if (this.#forwarded.has(key) || this.#forwarded.size >= forwardedMax) return false;
    this.#forwarded.add(key);
    return true;
  }
}
