import { expect, test, vi } from "vitest";
import { systemClock } from "../../io/clock.ts";
import { ServedType } from "./served-type.ts";

const usedIn = (unit) => {
  const schema = { notation: "json-schema", text: JSON.stringify({ type: "number", unit }) };
  return { senders: [], listeners: [{ schema }], schema };
};

test("a posted value keeps its unit, however many other senders have come and gone", async () => {
  const type = new ServedType("dev.Level.json", "gateway");
  type.update(usedIn("l"));
  for (let count = 0; count < 20_000; count += 1) type.senderDescribed(`job ${count}`, undefined);
  const entry = { value: new TextEncoder().encode("5"), sender: "gateway" };
  const earlier = type.readers();
  type.update(usedIn("hl"));
  expect(await type.pin(entry, earlier)).toBe(true);
  expect((await type.decode(entry.value, "gateway")).leaves).toMatchObject([{ unit: "l" }]);
});

test("a sender that returns from an outage keeps its unit until its schema is back", async () => {
  const type = new ServedType("dev.Pressure.json", "gateway");
  type.update(usedIn("bar"));
  type.senderDescribed("tank", usedIn("psi").schema);
  type.senderDescribed("tank", undefined);
  const { leaves } = await type.decode(new TextEncoder().encode("90.5"), "tank");
  expect(leaves).toMatchObject([{ unit: "psi" }]);
});

test("a new sender gets the subscribers' unit only once its own schema has had time to arrive", async () => {
  const clock = vi.spyOn(systemClock, "nowMs").mockReturnValue(0);
  const type = new ServedType("dev.Pressure.json", "gateway");
  type.update(usedIn("bar"));
  type.senderDescribed("tank", undefined);
  const unit = async () => (await type.decode(Buffer.from("90.5"), "tank")).leaves[0].unit;
  expect(await unit()).toBeUndefined();
  clock.mockReturnValue(3_000);
  expect(await unit()).toBe("bar");
  clock.mockRestore();
});

test("a change of the subscribers gives no unit to a sender whose schema is on its way", async () => {
  const clock = vi.spyOn(systemClock, "nowMs").mockReturnValue(0);
  const type = new ServedType("dev.Pressure.json", "gateway");
  type.update(usedIn("bar"));
  type.senderDescribed("tank", undefined);
  const entry = { value: Buffer.from("90.5"), sender: "tank" };
  await type.pin(entry, type.readers());
  expect((await type.decode(entry.value, "tank")).leaves[0].unit).toBeUndefined();
  clock.mockRestore();
});
