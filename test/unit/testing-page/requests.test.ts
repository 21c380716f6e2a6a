import { TestNetwork } from "plexo/testing";
import { afterEach, beforeEach, expect, test } from "vitest";
import { SetTarget, startThermostat } from "./brewery.js";

let network: TestNetwork;
beforeEach(() => {
  network = new TestNetwork();
});
afterEach(() => network.close());

test("the thermostat replies with the previous target", async () => {
  startThermostat(await network.join());
  const panel = await network.join();

  expect(await panel.ask(SetTarget, { tank: "A", celsius: 18 })).toEqual({ previous: 12 });
  expect(await panel.ask(SetTarget, { tank: "A", celsius: 4 })).toEqual({ previous: 18 });
});

test("the thermostat refuses a target that kills the yeast", async () => {
  startThermostat(await network.join());
  const panel = await network.join();

  const reply = panel.ask(SetTarget, { tank: "A", celsius: 45 });
  await expect(reply).rejects.toThrow("too warm for yeast");
});

test("a request fails if no thermostat runs", async () => {
  const panel = await network.join();

  const reply = panel.ask(SetTarget, { tank: "A", celsius: 18 });
  await expect(reply).rejects.toMatchObject({ reason: "nobody" });
});
