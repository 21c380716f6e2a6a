/** Joins members of a scene to one multicast network. */
import type { MulticastGanglion } from "../../../src/ganglion/multicast/index.ts";
import { MulticastNodes } from "../multicast-nodes.ts";
import { textNeuron } from "../neurons.ts";
import type { Member } from "./scene.ts";

/** Resolves when each member hears all others. */
export async function onMulticast(...members: readonly Member[]): Promise<void> {
  const nodes = await MulticastNodes.create();
  const joined: MulticastGanglion[] = [];
  for (const { plexus } of members) {
    const node = await nodes.open();
    plexus.infuse(node);
    joined.push(node);
  }
  await nodes.meet(...joined);
  // Every member reacts to the topic or forwards it.
  const topic = textNeuron().name;
  await Promise.all(joined.map((node) => node.ready(topic, { receivers: joined.length - 1 })));
}
