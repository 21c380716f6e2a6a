/**
 * Remembers the types whose subscribers have fallen silent. The network lists only what online
 * programs use, and a program that is paused or overloaded must not lose its types.
 */
import type { NetworkType } from "plexo/network";
import type { History } from "../history/index.ts";

interface Listing {
  readonly type: NetworkType;
  /** The time of the last event when the network last had the type. */
  readonly atMs: number;
}

/** How long a program that is back may take to describe all its types again. */
const describeMsMax = 60_000;

export class OfflineTypes {
  readonly #history: History;
  readonly #clock: () => number;
  /** By topic. It has only types of the history, which limits their number. */
  readonly #listings = new Map<string, Listing>();

  constructor(history: History, clock: () => number) {
    this.#history = history;
    this.#clock = clock;
  }

  /** @param types What the network has now. */
  update(types: readonly NetworkType[]): void {
    const atMs = this.#history.lastMs ?? 0;
    for (const type of types) {
      if (this.#history.types.has(type.topic)) this.#listings.set(type.topic, { type, atMs });
    }
    const online = new Set(types.map(({ topic }) => topic));
    for (const topic of this.#listings.keys()) {
      if (!online.has(topic) && !this.has(topic)) this.#listings.delete(topic);
    }
  }

  /** Whether a type that the network no longer has was lost with a program, and not given up. */
  has(topic: string): boolean {
    const listing = this.#listings.get(topic);
    if (listing === undefined) return false;
    return listing.type.listeners.some(({ node }) => {
      const last = this.#history.programs.statusOf(node, Infinity);
      if (last === undefined || last.status === "silent") return true;
      const isBack = last.status === "joined" && last.timeMs > listing.atMs;
      return isBack && this.#clock() < last.timeMs + describeMsMax;
    });
  }
}
