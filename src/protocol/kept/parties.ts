/** The table of other plexuses that have sent control messages about one topic. */
import type { Line, Way } from "./line.ts";
import type { PlexusId } from "./message.ts";
import { Party } from "./party.ts";

/** The duration of a subscription. A subscriber renews it three times per lease. */
export const leaseMs = 30_000;
/** Every subscriber renews its lease within this time. */
export const renewalMs: number = leaseMs / 3;
/** The size limit of the table. Further plexuses are ignored. */
const partiesMax = 16_384;

export class Parties extends Map<PlexusId, Party> {
  /** When to check for expired entries. */
  #forgetAtMs: number = Number.POSITIVE_INFINITY;

  /** @param route The route by which the plexus's message arrived. */
  meet(id: PlexusId, way: Way, nowMs: number): Party | undefined {
    const known = this.get(id);
    if (known !== undefined || this.size >= partiesMax) return known;
    const party = new Party(way, nowMs);
    this.set(id, party);
    this.#forgetAtMs = Math.min(this.#forgetAtMs, nowMs + leaseMs);
    return party;
  }

  /**
   * Removes expired entries.
   * @returns When to call again.
   */
  wake(nowMs: number): number {
    // Scan only occasionally, because the table may be large.
    if (nowMs < this.#forgetAtMs) return this.#forgetAtMs;
    for (const [id, { followsUntilMs, heardMs }] of this) {
      if (Math.max(followsUntilMs, heardMs + leaseMs) <= nowMs) this.delete(id);
    }
    this.#forgetAtMs = this.size > 0 ? nowMs + leaseMs / 3 : Number.POSITIVE_INFINITY;
    return this.#forgetAtMs;
  }

  hasFollowers(nowMs: number): boolean {
    for (const party of this.values()) if (party.follows(nowMs)) return true;
    return false;
  }

  /**
   * The distinct routes to subscribers.
   * @param except A channel whose subscribers already have the message.
   */
  followerWays(nowMs: number, except?: Line): Way[] {
    const ways: Way[] = [];
    for (const party of this.values()) {
      if (!party.follows(nowMs)) continue;
      const way = party.wayToFollower;
      const { line } = way;
      if (line === except) continue;
      const peer = line.isShared ? undefined : way.peer;
      if (!ways.some((each) => each.line === line && each.peer === peer)) ways.push({ line, peer });
    }
    return ways;
  }
}
