/**
 * Connects to a port where nobody answers, without keeping the process alive. Its arguments are the built
 * plexo/pair and the port.
 */
import { pathToFileURL } from "node:url";

const [module = "", port] = process.argv.slice(2);
const { PairGanglion } = /** @type {typeof import("../../../src/ganglion/pair/index.ts")} */ (
  await import(pathToFileURL(module).href)
);
const connect = { host: "127.0.0.1", port: Number(port) };
new PairGanglion({ connect, connectTimeoutMs: 86_400_000 }).unref();
