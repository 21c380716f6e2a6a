/** The ganglia that a message may go to. Topics with the same ganglia share one instance. */
import type { Joint } from "./joint.ts";
import type { Network } from "./loops/network.ts";

export class Routes {
  readonly joints: readonly Joint[];
  /** The distinct networks that the external ones of these ganglia reach. */
  readonly networks: readonly Network[];

  constructor(ganglia: readonly Joint[]) {
    this.joints = ganglia;
    const external = ganglia.filter(({ ganglion }) => ganglion.external);
    this.networks = [...new Set(external.map(({ network }) => network))];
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
  onePerNetwork(topic: string, source: Network | undefined): readonly Joint[] {
    const chosen = new Map<Network, Joint>();
    for (const attached of this.joints) {
      if (attached.network === source) continue;
      const before = chosen.get(attached.network);
      const isBetter = before?.receivers(topic) === 0 && attached.receivers(topic) !== 0;
      if (before === undefined || isBetter) chosen.set(attached.network, attached);
    }
    return this.joints.filter((attached) => {
      const first = chosen.get(attached.network);
      return attached === first || (first?.receivers(topic) === 0 && attached.leadsToOnePlexus);
    });
  }
}
