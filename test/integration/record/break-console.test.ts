import { expect, test } from "vitest";
import { partPath } from "../../../src/record/file/part-names.ts";
import { startConsole } from "../../support/console/running-console.ts";
import {
  message,
  reading,
  startMs,
  temporaryPath,
  writeChunks,
} from "../../support/recording-files.ts";

test("the console shows values as stale while no recorder ran, and then the new state", async () => {
  const path = await temporaryPath();
  const [gone, stays] = ["gone", "stays"].map((key, at) => message(at, { key }));
  await writeChunks(partPath(path, 1), [gone, stays]);
  await writeChunks(partPath(path, 2), [{ ...stays, timeMs: startMs + 60_000, role: "snapshot" }]);
  const server = await startConsole([path]);
  await expect
    .poll(() => server.call("status", {}), { timeout: 60_000 })
    .not.toHaveProperty("loadedShare");
  const at = (offsetMs) =>
    server.call("values", { topic: reading, limit: 9, atMs: startMs + offsetMs });
  const stale = { reason: "connection-lost" };
  expect((await at(30_000)).entries).toMatchObject([
    { key: "gone", stale },
    { key: "stays", stale },
  ]);
  expect((await at(60_000)).entries.map((each) => [each.key, each.stale])).toEqual([
    ["stays", undefined],
  ]);
});
