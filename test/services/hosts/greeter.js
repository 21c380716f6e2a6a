/**
 * `node greeter.js NAME WAY [open]`: publishes its name four times a second, and prints each name that it receives.
 * WAY is the URL of a transport or of `plexo serve`, or the name of a ganglion's class, which gets the option `open`.
 */
import { readFileSync } from "node:fs";
import process from "node:process";
import { Neuron, Plexus } from "plexo";
import { connect } from "plexo/client";
import { jsonCodec } from "plexo/json";
import { MeshGanglion } from "plexo/mesh";
import { MulticastGanglion } from "plexo/multicast";

const [name, way, flag] = process.argv.slice(2);
const Hello = new Neuron("Hello", "dev.lan", jsonCodec());

function open() {
  const options = flag === "open" ? { open: true } : {};
  if (way === "MeshGanglion") return new Plexus({ ganglia: [new MeshGanglion(options)] });
  if (way === "MulticastGanglion") return new Plexus({ ganglia: [new MulticastGanglion(options)] });
  if (way.startsWith("ws:")) return connect(way, { token: readFileSync("token", "utf8").trim() });
  return Plexus.open(way);
}

const plexus = await open();
plexus.react(Hello, (sender) => console.log(JSON.stringify(sender)));
const timer = setInterval(() => void plexus.transmit(Hello, name).catch(console.error), 250);
process.once("SIGTERM", () => {
  clearInterval(timer);
  void plexus.close();
});
