/** Parties: the other plexuses that were heard about one topic. */
import type { Line, Way } from "./line.ts";
import type { PlexusId } from "./message.ts";
import { Party } from "./party.ts";

/** A follower renews this lease three times before it expires. */
export const leaseMs = 30_000;
/** Within this time each follower is heard. */
export const renewalMs: number = leaseMs / 3;
/** How many are remembered. Beyond that, new ones are ignored. */
const partiesMax = 16_384;

export class Parties extends Map<PlexusId, Party> {
  /** When to check which are no longer heard. */
  #forgetAtMs: number = Number.POSITIVE_INFINITY;

  /** @param way Where it is heard. */
  meet(id: PlexusId, way: Way, nowMs: number): Party | undefined {
    const known = this.get(id);
    if (known !== undefined || this.size >= partiesMax) return known;
    const party = new Party(way, nowMs);
    this.set(id, party);
    this.#forgetAtMs = Math.min(this.#forgetAtMs, nowMs + leaseMs);
    return party;
  }

  /** Forgets those that are no longer heard. @returns When to call again. */
  wake(nowMs: number): number {
    // Only now and then, because there may be many.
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

  /** Each way to a follower once. @param except The line through which they have heard it. */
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
