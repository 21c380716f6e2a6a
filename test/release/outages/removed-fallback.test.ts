/** A removed fallback stays away after a restart of `plexo serve`, although its adapter still publishes it. */
import { expect, test } from "vitest";
import { expectSoon } from "../../services/mqtt/house.ts";
import { openCellar } from "../../services/mqtt/served-cellar.ts";

test("the fallback of an adapter in another process stays hidden after a restart", async () => {
  const cellar = await openCellar({ hasOwnAdapter: false });
  await cellar.stopB();
  await cellar.confirmOff();
  expect(await cellar.deleteB()).toMatchObject({ status: 202 });
  expect(await cellar.statuses()).toEqual({ "switch/a": "armed" });
  await cellar.restart();
  await expectSoon(cellar.statuses).toEqual({ "switch/a": "firing" });
});
