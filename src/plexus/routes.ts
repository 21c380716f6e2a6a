/** The ganglia that a message may go to. Topics with the same ganglia share one instance. */
import type { Joint } from "./joint.ts";
import type { Network } from "./loops/network.ts";

export class Routes {
  readonly joints: readonly Joint[];
  /** The distinct networks that the external ones of these ganglia reach. */
  readonly networks: readonly Network[];

  constructor(joints: readonly Joint[]) {
    this.joints = joints;
    const external = joints.filter(({ ganglion }) => ganglion.external);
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
    for (const joint of this.joints) {
      if (joint.network === source) continue;
      const before = chosen.get(joint.network);
      const isBetter = before?.receivers(topic) === 0 && joint.receivers(topic) !== 0;
      if (before === undefined || isBetter) chosen.set(joint.network, joint);
    }
    return this.joints.filter((joint) => {
      const first = chosen.get(joint.network);
      return joint === first || (first?.receivers(topic) === 0 && joint.leadsToOnePlexus);
    });
  }
}
