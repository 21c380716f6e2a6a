import { setImmediate as nextTick } from "node:timers/promises";
import { expect, test } from "vitest";
import { makeLatch } from "../../../util/waiting/latch.ts";
import { ServiceRecord } from "./service-record.ts";

test("a change of a consumer never overlaps an update of the list, even if it fails", async () => {
  const [listing, changing] = [makeLatch(), makeLatch()];
  const steps: string[] = [];
  async function* list() {
    steps.push("update");
    await listing.opened;
    yield* [];
  }
  const manager = { consumers: { list } };
  const record = new ServiceRecord({ stream: "SHOP", service: "billing" });

  record.update(manager, false);
  const changed = record.betweenUpdates(async () => {
    steps.push("change");
    await changing.opened;
    throw new Error("refused");
  });
  await nextTick();
  expect(steps).toEqual(["update"]);

  record.update(manager, false);
  listing.open();
  await nextTick();
  expect(steps).toEqual(["update", "change"]);

  changing.open();
  await expect(changed).rejects.toThrow("refused");
  await record.written;
  expect(steps).toEqual(["update", "change", "update"]);
});
