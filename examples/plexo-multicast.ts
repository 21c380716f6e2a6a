/**
 * Any number of these programs find each other without any addresses. Start two or more in any order,
 * stop some, and start them again. Each sends a Foo twice a second, and prints those of the others.
 * The programs agree on a multicast group for each of their two types, and print it.
 */
import { randomUUID } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import { Neuron, openGanglion, Plexus, stringCodec } from "plexo";
import { MulticastGanglion } from "plexo/multicast";
import { Foo, Foos } from "./foo-bar.ts";

const Farewell = new Neuron("Farewell", "dev.plexo.examples", stringCodec);

const node_id = process.argv[2] ?? `node-${process.pid}`;
// Reaches this machine; with PLEXO_KEY or "multicast://?open", the local network.
const url = process.argv[3] ?? "multicast://";

await using multicast = await openGanglion(url);
await using plexus = new Plexus({ ganglia: [multicast] });
const ending = new AbortController();
process.once("SIGINT", () => ending.abort());

plexus.react(Foos, ({ node_id: from, message_num }) => {
  if (from !== node_id) console.log(`got Foo ${message_num} from ${from}`);
});
plexus.react(Farewell, (from) => {
  if (from !== node_id) console.log(`${from} has left`);
});
console.log(`${node_id} speaks over ${url}`);
if (multicast instanceof MulticastGanglion) printGroups(multicast);

for (let message_num = 1; !ending.signal.aborted; message_num += 1) {
  await plexus.transmit(Foos, new Foo("hello", randomUUID(), message_num, node_id));
  await setTimeout(500);
}
await plexus.transmit(Farewell, node_id);

/** Prints the group of each type when it is agreed, and again if it changes. */
function printGroups(ganglion: MulticastGanglion): void {
  const printed = new Map<string, string>();
  const printChanges = (): void => {
    for (const { topic, address } of ganglion.assignments) {
      if (printed.get(topic) === address) continue;
      printed.set(topic, address);
      console.log(`${topic} has the group ${address}`);
    }
  };
  printChanges();
  ganglion.watch(printChanges);
}
