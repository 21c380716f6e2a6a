/** What discovery makes of the retained states that a real mosquitto replays after a reconnect. */
import { expect, test } from "vitest";
import { Flag, Text } from "../../../src/brokers/mqtt/index.ts";
import { contentsOf } from "../../support/routed.ts";
import { expectSoon, stale, startHouse } from "./house.ts";
import { joinByRelay } from "./outage.ts";

test("known replays replace no value and restart no deadline, and changed ones arrive", async () => {
  const { broker, announce, retain, send } = await startHouse();
  await retain("status", "online");
  const sensors = { newer: {}, expired: { exp_aft: 1 }, both: { exp_aft: 1 }, changed: {} };
  for (const [name, more] of Object.entries(sensors)) {
    await retain(name, "5");
    // Without a unit, it is no measurement, so its retained state can be fresh.
    await announce(`sensor/${name}`, { stat_t: name, avty_t: "status", ...more });
  }
  await retain("motion", "ON");
  await announce("binary_sensor/motion", { stat_t: "motion", off_dly: 1, avty_t: "status" });
  const { plexus, outage } = await joinByRelay(broker, { discover: true });
  const [texts, flags] = [plexus.state(Text), plexus.state(Flag)];
  const values = () => ({
    ...contentsOf(texts, ({ value }) => Number(value)),
    ...contentsOf(flags, ({ value }) => value),
  });
  await expectSoon(values).toMatchObject({ "sensor/newer": 5 });
  for (const name of ["newer", "both"]) await send(name, "20");
  const before = {
    "sensor/newer": 20,
    "sensor/expired": stale(5),
    "sensor/both": stale(20),
    "sensor/changed": 5,
    "binary_sensor/motion": false,
  };
  await expectSoon(values).toEqual(before);

  await outage(() => retain("changed", "6"));
  await expectSoon(values).toMatchObject({ "sensor/changed": 6 });
  await send("changed", "7");
  await expectSoon(values).toMatchObject({ "sensor/changed": 7 });
  expect(values()).toEqual({ ...before, "sensor/newer": stale(20), "sensor/changed": 7 });
});
