/**
 * Two workers of a cluster listen at the same port, and two more at any free one. Its arguments are the
 * built plexo/pair and the port.
 */
import cluster from "node:cluster";
import { once } from "node:events";
import { pathToFileURL } from "node:url";

const [module = "", port = ""] = process.argv.slice(2);

/**
 * @param {string} wanted
 * @returns {Promise<unknown>}
 */
async function answerOf(wanted) {
  const worker = cluster.fork({ PORT: wanted });
  const answers = /** @type {unknown[]} */ (await once(worker, "message"));
  return answers[0];
}

if (cluster.isPrimary) {
  const fixed = [await answerOf(port), await answerOf(port)];
  const free = [await answerOf("0"), await answerOf("0")];
  console.log(JSON.stringify({ fixed, free }));
  for (const worker of Object.values(cluster.workers ?? {})) worker?.kill();
} else {
  const { PairGanglion } = /** @type {typeof import("../../../src/ganglion/pair/index.ts")} */ (
    await import(pathToFileURL(module).href)
  );
  const pair = new PairGanglion({ bind: { host: "127.0.0.1", port: Number(process.env["PORT"]) } });
  const answer = await pair.opened.then(
    () => `${pair.address.port}`,
    (/** @type {Error} */ cause) => cause.message,
  );
  process.send?.(answer);
}
