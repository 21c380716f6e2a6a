/** The ganglia that a message may go to. Topics with the same ganglia share one instance. */
import type { Talk } from "../core/talk.ts";
import type { AttachedGanglion } from "./attached-ganglion.ts";
import type { Segment } from "./loops/segment.ts";

export class Routes {
  readonly ganglia: readonly AttachedGanglion[];
  /** The distinct networks that the external ones of these ganglia reach. */
  readonly networks: readonly Segment[];
  /** The media, such as brokers, on which a sender cannot see a new reader. */
  readonly sharedMedia: readonly Talk[];

  constructor(ganglia: readonly AttachedGanglion[]) {
    this.ganglia = ganglia;
    const external = ganglia.filter(({ ganglion }) => ganglion.external);
    this.networks = [...new Set(external.map(({ network }) => network))];
    this.sharedMedia = external.flatMap(({ control }) => (control?.isShared ? [control] : []));
  }

  /** True if one of the ganglia is external. */
  get leavesProcess(): boolean {
    return this.networks.length > 0;
  }

  /**
   * Selects the first ready ganglion of each network, and none for `source`, the network that the
   * message came from. While all links to one plexus are down it selects all of them, because any
   * may reconnect first.
   */
  onePerNetwork(topic: string, source: Segment | undefined): readonly AttachedGanglion[] {
    const chosen = new Map<Segment, AttachedGanglion>();
    for (const attached of this.ganglia) {
      if (attached.network === source) continue;
      const before = chosen.get(attached.network);
      const isBetter = before?.receivers(topic) === 0 && attached.receivers(topic) !== 0;
      if (before === undefined || isBetter) chosen.set(attached.network, attached);
    }
    return this.ganglia.filter((attached) => {
      const first = chosen.get(attached.network);
      return attached === first || (first?.receivers(topic) === 0 && attached.leadsToOnePlexus);
    });
  }
}
