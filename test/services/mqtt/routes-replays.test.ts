/** What routes make of the retained messages that a real mosquitto replays after a reconnect. */
import { expect, test } from "vitest";
import { routeIn } from "../../../src/brokers/mqtt/index.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace, Neuron } from "../../../src/index.ts";
import { contentsOf, startRoutes } from "../../support/routed.ts";
import { expectSoon, stale, startHouse } from "./house.ts";
import { joinByRelay } from "./outage.ts";

const Level = new Neuron("Level", new Namespace("dev.brewery"), jsonCodec(), {
  keep: ({ tank }) => tank,
});
const presence = { topic: "status", online: "online" };
const levelOf = ({ level }) => level;

test.each([
  ["single messages", "t/{tank}/a", { field: "level" }],
  [
    "bursts",
    "t/{tank}/{part}",
    { gather: "part", quietMs: 20, read: ({ a }, { tank }) => ({ tank, level: a ?? Number.NaN }) },
  ],
])("known replays of %s are no news, and changed ones arrive", async (_, topic, options) => {
  const { broker, retain, send } = await startHouse();
  await retain("status", "online");
  for (const tank of ["newer", "expired", "same", "changed"]) await retain(`t/${tank}/a`, "5");
  const staleAfterMs = ({ tank }) => (tank === "expired" ? 1_000 : 3_600_000);
  const routes = [routeIn(topic, Level, { ...options, presence, staleAfterMs })];
  const { plexus, outage } = await joinByRelay(broker, { routes });
  const state = plexus.state(Level);
  const values = () => contentsOf(state, levelOf);
  await expectSoon(values).toHaveProperty("newer", 5);
  await send("t/newer/a", "20");
  await expectSoon(values).toEqual({ newer: 20, expired: stale(5), same: 5, changed: 5 });

  await outage(() => retain("t/changed/a", "6"));
  await expectSoon(values).toHaveProperty("changed", 6);
  await send("t/last/a", "1");
  await expectSoon(values).toHaveProperty("last", 1);
  expect(values()).toEqual({
    newer: stale(20),
    expired: stale(5),
    same: 5,
    changed: 6,
    last: 1,
  });
});

test("neither presence nor a reconnect restarts a key's age", async () => {
  const route = routeIn("t/{tank}", Level, { field: "level", presence, staleAfterMs: 100 });
  const { send, replay, setConnected, clock, kept } = startRoutes([route]);
  replay("status", "online");
  replay("t/A", "1");
  clock.advance(40);
  for (const status of ["offline", "online"]) send("status", status);
  clock.advance(40);
  for (const isConnected of [false, true]) setConnected(isConnected);
  replay("status", "online");
  replay("t/A", "1");
  clock.advance(19);
  expect(await kept(Level, levelOf)).toEqual({ A: 1 });
  clock.advance(1);
  for (const status of ["offline", "online"]) send("status", status);
  expect(await kept(Level, levelOf)).toEqual({ A: stale(1) });
});
