import { setTimeout as sleep } from "node:timers/promises";
import { test } from "vitest";
import { seamMs } from "../../../../src/server/console/queries/pieces.ts";
import { Scene } from "./scene.ts";

test("a console that joins a running logger reports no outage", { timeout: 300_000 }, async () => {
  const scene = new Scene();
  const { ledger, log } = scene;
  const server = await scene.serve();
  await scene.begin(server);
  await scene.play(server);
  // The log ends long before the console starts, because nothing is sent.
  await sleep(seamMs + 1_000);
  const page = await scene.console(log);
  await ledger.settled(page);
  await ledger.compare("at its start", page, { log, isSameRun: false });
  await scene.play(server);
  await ledger.compare("after more messages", page, { isSameRun: false });
});
