/** Every view of the console shows what programs have sent, whatever its log does meanwhile. */
import { readdirSync } from "node:fs";
import { expect, test } from "vitest";
import { Scene } from "./scene.ts";

test("through a rotation, a catch-up, a renewal and a restart", { timeout: 300_000 }, async () => {
  const scene = new Scene();
  const { ledger, log } = scene;
  let page = await scene.serve();
  await scene.begin(page);
  await scene.play(page);
  await ledger.compare("live", page, { log });

  await scene.fill();
  await scene.play(page);
  await ledger.compare("after a rotation", page, { log });
  expect(
    readdirSync(scene.file(".")).filter((name) => name.endsWith(".mcap")).length,
  ).toBeGreaterThan(1);

  await scene.catchUp(page);
  await ledger.compare("after a catch-up", page, { log });
  await scene.play(page);
  await ledger.compare("after more messages", page, { log });
  await scene.takeOver(page);
  await ledger.compare("after a renewal", page, { log });

  await page.stop();
  page = await scene.serve();
  await ledger.settled(page);
  await ledger.compare("after a restart", page, { startCount: 1 });
  await scene.play(page);
  await scene.catchUp(page);
  await ledger.compare("after a restart and a catch-up", page, { log, startCount: 1 });
});
