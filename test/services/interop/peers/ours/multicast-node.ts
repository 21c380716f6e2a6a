/**
 * A multicast node that prints its events: `multicast-node.js OPTIONS TYPE...`. It reacts to the types.
 * A line `"Type"` on its standard input makes it send this type as soon as somebody else listens to it.
 */
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { MulticastGanglion, type MulticastOptions } from "plexo/multicast";
import { commandsOf, say } from "./exchange.ts";

const [options = "{}", ...types] = process.argv.slice(2);
const namespace = new Namespace("dev.plexo.places");
const neuronOf = (type: string): Neuron<string> => new Neuron(type, namespace, jsonCodec<string>());

// "as": the harness writes the options.
const node = new MulticastGanglion(JSON.parse(options) as MulticastOptions);
node.on("incident", ({ kind, message }) => say("incident", { kind, message }));
node.watch(() => say("peers", { count: node.peers.length }));
try {
  await node.opened;
  say("open", { interface: node.interface?.name });
  for (const type of types) {
    const subscription = node.react(neuronOf(type), (from) => say("heard", { type, from }));
    void subscription.ready.then(() => say("ready", { type }));
  }
} catch (error) {
  say("refused", { message: String(error) });
}
for await (const type of commandsOf<string>()) {
  const neuron = neuronOf(type);
  void node
    .ready(neuron, { receivers: 1 })
    .then(() => node.transmit(neuron, String(node.interface?.address)))
    .then(
      () => say("sent", { type }),
      (error: unknown) => say("refused", { message: String(error) }),
    );
}
await node.close({ lingerMs: 100 });
