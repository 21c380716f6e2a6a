/** Cases for discovery: plexuses that the ganglion connects describe themselves to each other. */

import { Network } from "../../inspect/network/network.ts";
import { Plexus } from "../../plexus/plexus.ts";
import type { GanglionCase } from "./case.ts";
import { countNeuron, textNeuron } from "./fixtures.ts";
import { untilChanged } from "./until-changed.ts";

export const networkCases: readonly GanglionCase[] = [
  {
    name: "a plexus that looks at the network sees the others, what they use, and soon what is new",
    needs: ["carriesTalk", "external"],
    async run(world) {
      const cellar = new Plexus({ name: "cellar", ganglia: [await world.peer()] });
      const office = new Plexus({ name: "office", ganglia: [await world.peer()] });
      cellar.react(countNeuron, () => {});
      const network = new Network(office);
      const isSeen = (name: string): boolean => network.nodes.some((each) => each.name === name);
      await untilChanged(network, () => isSeen("cellar") && isSeen("office"));
      await untilChanged(network, () => network.type(countNeuron.name)?.listeners.length === 1);
      office.react(textNeuron, () => {});
      cellar.react(textNeuron, () => {});
      await untilChanged(network, () => network.type(textNeuron.name)?.listeners.length === 2);
      network.close();
    },
  },
];
