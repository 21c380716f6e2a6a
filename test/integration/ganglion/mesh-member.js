/**
 * A program in a mesh, for tests that stop it or wait for its exit. Its arguments are the file of the
 * built package, the URL, and one of `stay`, `send` (and close) and `unref`.
 */
import process from "node:process";
import { pathToFileURL } from "node:url";

const [, , file = "", url = "", act] = process.argv;
const { Namespace, Neuron, Plexus, openGanglion, stringCodec } =
  /** @type {typeof import("../../../src/index.ts")} */ (await import(pathToFileURL(file).href));
const brewery = new Namespace("dev", "brewery");
const Text = new Neuron("Text", brewery, stringCodec);
const plexus = new Plexus({ ganglia: [await openGanglion(url)] });

if (act === "send") {
  await plexus.transmit(Text, "hello");
  await plexus.close();
} else {
  await plexus.react(Text, () => {}).ready;
  await plexus.transmit(new Neuron("Mode", brewery, stringCodec, { keep: true }), "on");
  if (act === "unref") plexus.unref();
}
