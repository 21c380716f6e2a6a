/** Waits until the reactants of this process have finished the messages of a replay. */

import type { Ganglion } from "../../../core/ganglion.ts";
import type { Receptor } from "../../../core/receptor.ts";
import type { PlexusHost } from "../../../plexus/host.ts";
import type { PlexusInternals } from "../../../plexus/internals.ts";
import { Plexus } from "../../../plexus/plexus.ts";

/** Reactants that keep each other busy forever must not keep `play` from resolving. */
const chainLengthMax = 100;

export class LocalReactants {
  readonly #host: PlexusHost;
  /** One of them may be the caller of `play`. */
  readonly #busyBefore: ReadonlySet<Receptor>;

  constructor(plexus: Plexus) {
    this.#host = plexus.internals.host;
    this.#busyBefore = new Set(this.#busy(() => true));
  }

  /**
   * @param includesChains Also waits for the messages that the reactants send in turn. On a live
   *   network, those cannot be told from other traffic.
   */
  async idle(isPlayed: (topic: string) => boolean, includesChains: boolean): Promise<void> {
    await Promise.all(this.#busy(isPlayed).map((receptor) => receptor.idle()));
    if (!includesChains) return;
    for (let length = 1; length < chainLengthMax; length++) {
      const busy = this.#busy(() => true).filter((each) => !this.#busyBefore.has(each));
      if (busy.length === 0) return;
      await Promise.all(busy.map((receptor) => receptor.idle()));
    }
  }

  #busy(isWanted: (topic: string) => boolean): Receptor[] {
    const busy: Receptor[] = [];
    for (const ganglion of localGanglia(this.#host.outermost().plexus)) {
      // "as": the built-in ganglia have this table, but protect it from their users.
      const { synapses } = ganglion as Partial<Pick<PlexusInternals, "synapses">>;
      for (const { topic, receptors } of synapses?.values() ?? []) {
        if (isWanted(topic)) busy.push(...receptors.filter(({ isBusy }) => isBusy));
      }
    }
    return busy;
  }
}

function* localGanglia(ganglion: Ganglion): Generator<Ganglion> {
  if (ganglion instanceof Plexus) {
    yield ganglion;
    for (const attached of ganglion.internals.host.ganglia())
      yield* localGanglia(attached.ganglion);
  } else if (!ganglion.external) yield ganglion;
}
