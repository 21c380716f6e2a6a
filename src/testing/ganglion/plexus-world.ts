/** A test world whose peers are plexuses, each wrapping a ganglion of another world. */
import type { Ganglion } from "../../core/ganglion.ts";
import type { GanglionOptions } from "../../ganglion/options.ts";
import { Plexus } from "../../plexus/plexus.ts";
import { turn } from "../until.ts";
import type { Capabilities, GanglionWorld } from "./case.ts";

/** What a ganglion with these capabilities can do inside a plexus. */
export function inPlexus(capabilities: Capabilities): Capabilities {
  return { ...capabilities, hearsItself: true };
}

export class PlexusWorld implements GanglionWorld {
  readonly capabilities: Capabilities;
  readonly #world: GanglionWorld;
  readonly #plexuses = new Map<Ganglion, Plexus>();

  /** @param world Provides the ganglia. It is closed with this one. */
  constructor(world: GanglionWorld) {
    this.capabilities = inPlexus(world.capabilities);
    this.#world = world;
  }

  async peer(options: GanglionOptions = {}): Promise<Ganglion> {
    const ganglion = await this.#world.peer(options);
    // In process, the same ganglion is returned again.
    const known = this.#plexuses.get(ganglion);
    if (known !== undefined) return known;
    const plexus = new Plexus({ ...options, ganglia: [ganglion] });
    this.#plexuses.set(ganglion, plexus);
    return plexus;
  }

  /**
   * The inner world tracks messages between ganglia. The counters of a plexus reveal those inside
   * it.
   */
  async settle(): Promise<void> {
    let before: string;
    do {
      before = this.#counts();
      await this.#world.settle();
      await turn();
    } while (this.#counts() !== before);
  }

  async vanish(peer: Ganglion): Promise<void> {
    for (const [ganglion, plexus] of this.#plexuses) {
      if (plexus === peer) await this.#world.vanish?.(ganglion);
    }
  }

  async close(): Promise<void> {
    // Close the inner world first: it knows the linger time of its ganglia, and the first `close`
    // sets it.
    await this.#world.close();
    await Promise.all([...this.#plexuses.values()].map((plexus) => plexus.close()));
  }

  #counts(): string {
    return JSON.stringify([...this.#plexuses.values()].map((plexus) => plexus.stats()));
  }
}
