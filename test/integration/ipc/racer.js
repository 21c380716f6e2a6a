/**
 * One of several processes that bind the same path at the same moment. Its argument is the built
 * plexo/pair.
 */
import process from "node:process";
import { pathToFileURL } from "node:url";

const built = /** @type {typeof import("../../../src/ganglion/pair/index.ts")} */ (
  await import(pathToFileURL(process.argv[2] ?? "").href)
);

process.on("message", (/** @type {{ path: string, startsMs: number }} */ { path, startsMs }) => {
  // Waits actively, because no timer is as precise.
  while (Date.now() < startsMs);
  const pair = new built.PairGanglion({ bind: { path } });
  // Other processes connect to check whether the path is in use, which is an incident here.
  pair.on("incident", () => {});
  pair.opened.then(
    () => process.send?.("got it"),
    (/** @type {Error} */ cause) => process.send?.(cause.message),
  );
});
process.send?.("ready");
