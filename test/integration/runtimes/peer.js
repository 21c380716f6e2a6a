// A peer for other runtimes, on the transport of its URL. It closes when it receives a note.
import process from "node:process";
import { Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";

const [url, namespaceName] = process.argv.slice(2);
const namespace = new Namespace(namespaceName);

const ganglion = await openGanglion(url);
const plexus = new Plexus({ ganglia: [ganglion] });
await plexus.answer(
  new Question(
    new Neuron("Double", namespace, jsonCodec()),
    new Neuron("Doubled", namespace, jsonCodec()),
  ),
  (value) => 2 * value,
).ready;
await plexus.transmit(new Neuron("Level", namespace, jsonCodec(), { keep: true }), 7);
await plexus.react(new Neuron("Note", namespace, jsonCodec()), (note) => {
  console.log(note);
  void plexus.close();
}).ready;
console.log("ready");
