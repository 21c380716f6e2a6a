import { expect, test } from "vitest";
import { lossMark } from "../../core/loss-mark.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import { Refusals } from "./refusals.ts";

const atOnce = () => Promise.resolve();

test("every flush that overlaps a refusal rejects, and the next one resolves", async () => {
  const refusals = new Refusals();
  const sent = makeLatch();
  refusals.transmittedCount = 2;
  const flushes = [refusals.check(() => sent.opened), refusals.check(() => sent.opened)];
  refusals.add("a.B.json", new Error("denied"));
  sent.open();
  for (const flush of flushes) await expect(flush).rejects.toThrow(/a\.B\.json.*denied/);
  await expect(refusals.check(atOnce)).resolves.toBeUndefined();
});

test("an earlier flush does not take the refusal of a later message from its sender", async () => {
  const refusals = new Refusals();
  const sent = makeLatch();
  const earlier = refusals.check(() => sent.opened);
  refusals.transmittedCount += 1;
  refusals.add("a.B.json", new Error("denied"));
  sent.open();
  await earlier.catch(() => {});
  await expect(refusals.check(atOnce)).rejects.toThrow("denied");
});

test("a flush for one caller reports only a refusal after its mark, and consumes none", async () => {
  const refusals = new Refusals();
  const before = lossMark();
  refusals.add("a.B.json", new Error("denied"));
  await refusals.check(atOnce, lossMark());
  await expect(refusals.check(atOnce, before)).rejects.toThrow("denied");
  await expect(refusals.check(atOnce)).rejects.toThrow("denied");
  await expect(refusals.check(atOnce, before)).rejects.toThrow("denied");
});
