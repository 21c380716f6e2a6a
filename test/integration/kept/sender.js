/** Keeps a value until it is killed. Its arguments are a built plexo and a URL. */
import { pathToFileURL } from "node:url";

const [folder = "", url = ""] = process.argv.slice(2);
const { Namespace, Neuron, openGanglion, Plexus } =
  /** @type {typeof import("../../../src/index.ts")} */ (
    await import(pathToFileURL(`${folder}/index.js`).href)
  );
const { jsonCodec } = /** @type {typeof import("../../../src/codec/json.ts")} */ (
  await import(pathToFileURL(`${folder}/codec/json.js`).href)
);
const home = new Namespace("dev.plexo.test");
const Door = new Neuron("Door", home, jsonCodec(), { keep: true });
const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
await plexus.transmit(Door, { name: "front", isOpen: true });
