/**
 * A plexus that publishes as soon as it has started: `multicast-publisher.js URL COUNT`. It sends COUNT
 * messages each of the types `Kept` and `Plain`, prints a line, and runs until its input ends.
 */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { type Codec, Namespace, Neuron, openGanglion, Plexus, stringCodec } from "plexo";
import { jsonSchemaCodec } from "plexo/json-schema";

/** Spreads the messages over the time in which this node discovers the others. */
const intervalMs = 30;

/** The text that the subscribers read, with a schema, so that plain messages have metadata too. */
const codec: Codec<string> = {
  name: stringCodec.name,
  encode: (text) => stringCodec.encode(text),
  decode: (bytes) => stringCodec.decode(bytes),
  schema: jsonSchemaCodec({ type: "string" }).schema,
};

const [url = "", count] = process.argv.slice(2);
const namespace = new Namespace("dev.plexo.test");
const Kept = new Neuron("Kept", namespace, codec, { keep: true });
const Plain = new Neuron("Plain", namespace, codec);

await using plexus = new Plexus({ ganglia: [await openGanglion(url)] });
for (let index = 0; index < Number(count); index++) {
  for (const neuron of [Kept, Plain]) await plexus.transmit(neuron, `publisher ${index}`);
  await sleep(intervalMs);
}
console.log("sent");
await once(process.stdin.resume(), "end");
