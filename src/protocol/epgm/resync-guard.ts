/**
 * Decides when a receiver resynchronizes with a source whose packets contradict the receive window.
 * An attacker can forge such a packet, and a window that followed it would ignore the real source.
 * So several contradicting packets must agree, with no packet that fits the window between them.
 * That shows that the receiver is wrong: it has missed many packets, or trusted a forged one.
 */
import { distance } from "./sequence.ts";

/** The claim of a packet that the source is at `sequence`. */
export interface Claim {
  readonly sequence: number;
  /** The payload, if it is a data packet. */
  readonly payload: Uint8Array | undefined;
}

/** How many consecutive claims, each near the previous one, trigger a resynchronization. */
const claimsMin = 3;

/** Claims that may come from late or duplicated packets must span this time. */
const spanMs = 500;

export class ResyncGuard {
  readonly #nearMax: number;
  #claims: Claim[] = [];
  #sinceMs = 0;

  /** @param nearMax Claims agree if they are less than this far apart. */
  constructor(nearMax: number) {
    this.#nearMax = nearMax;
  }

  /** Discards the claims: a packet fits the window, so they were forged or late. */
  reset(): void {
    if (this.#claims.length > 0) this.#claims = [];
  }

  /**
   * Adds the claim of a packet that contradicts the window.
   * @param mayBeLate Whether the packet may be late or a duplicate.
   * @returns The latest claims, sorted by sequence number, if the receiver should now trust them.
   */
  add(claim: Claim, nowMs: number, mayBeLate: boolean): readonly Claim[] | undefined {
    const last = this.#claims.at(-1);
    const agrees =
      last !== undefined && Math.abs(distance(last.sequence, claim.sequence)) < this.#nearMax;
    if (!agrees) {
      this.#claims = [];
      this.#sinceMs = nowMs;
    }
    this.#claims.push(claim);
    if (this.#claims.length > claimsMin) this.#claims.shift();
    if (this.#claims.length < claimsMin) return undefined;
    if (mayBeLate && nowMs < this.#sinceMs + spanMs) return undefined;
    const claims = this.#claims;
    this.#claims = [];
    return claims.sort((left, right) => distance(right.sequence, left.sequence));
  }
}
