/** An administrator removes the fallback of a retired relay from `plexo serve`. */
import { mkdirSync, rmSync } from "node:fs";
import { CommandRefused, Fallback, SetFlag } from "plexo/mqtt";
import { expect, test, vi } from "vitest";
import { expectSoon } from "./house.ts";
import { openCellar, Tank } from "./served-cellar.ts";

const fallbackOfB = { topic: Fallback.name, key: "switch/b" };

test("the tank's card removes a fired fallback, whose rest goes on", async () => {
  const cellar = await openCellar({ restMs: 300_000 });
  const { a, commands, overview, statuses, server } = cellar;
  const published = a.state(Fallback);
  await cellar.stopB();
  await cellar.confirmOff();
  const list = { topic: Tank.name, key: "B" };
  await expectSoon(async () => (await overview()).cards.map(({ removal }) => removal)).toEqual([
    undefined,
    {
      stale: [{ ...list, label: "List of devices" }],
      fallbacks: [{ ...fallbackOfB, label: "Cooling" }],
      settings: [],
    },
  ]);
  await server().call("remove", { stale: [list, fallbackOfB], settings: [] });
  expect(await overview()).toMatchObject({
    cards: [{ title: "Tank A" }, { title: "b", rows: [{ text: "Off" }] }],
    problemCount: 0,
  });
  expect(await statuses()).toEqual({ "switch/a": "armed" });
  expect(await (await server().request("/metrics")).text()).not.toMatch(
    /Fallback\.json.*switch\/b/,
  );
  await expectSoon(() => [...published.keys()]).toEqual(["switch/a"]);

  const refused = vi.fn();
  a.react(CommandRefused, refused);
  await a.ready(SetFlag);
  await a.transmit(SetFlag, { entity: "switch/b", value: true });
  await expectSoon(() => refused.mock.calls[0]?.[0]).toMatchObject({ reason: "resting" });
  await cellar.control("B");
  await expectSoon(statuses).toEqual({ "switch/a": "armed", "switch/b": "armed" });
  expect(commands.filter((each) => each.endsWith("ON"))).toEqual([]);
});

test("a running controller, the read token and a failing disk each keep the fallback", async () => {
  const cellar = await openCellar();
  const { deleteB, statuses, server, savedPath } = cellar;
  const removal = { stale: [fallbackOfB], settings: [] };
  const held = "a running controller's fallback cannot be removed";
  expect(await deleteB()).toMatchObject({ status: 409, detail: held });
  await expect(server().call("remove", removal)).rejects.toThrow(held);
  await cellar.stopB();
  await cellar.confirmOff();
  expect(await deleteB(server().reader.token)).toMatchObject({ status: 403 });
  await expect(server().reader.call("remove", removal)).rejects.toThrow("read-only");

  // The server may replace its file between these two calls.
  await vi.waitFor(() => {
    rmSync(savedPath, { force: true });
    mkdirSync(savedPath);
  });
  expect(await deleteB()).toMatchObject({ status: 502 });
  await expect(server().call("remove", removal)).rejects.toThrow("cannot be saved");
  expect(await statuses()).toMatchObject({ "switch/b": "fired" });
  rmSync(savedPath, { recursive: true });
  expect(await deleteB()).toMatchObject({ status: 202, warnings: [] });
  expect(await statuses()).toEqual({ "switch/a": "armed" });
});

test("an unplugged relay's fallback goes with a warning, and returns if the relay runs", async () => {
  const cellar = await openCellar();
  const { commands, statuses, overview } = cellar;
  await cellar.retain("online/b", "offline");
  await expectSoon(async () => (await overview()).cards[1].rows).toMatchObject([
    { text: "On", stale: expect.anything() },
  ]);
  await cellar.stopB();
  const warning = "the device has not confirmed its fallback, and may still be running";
  await expectSoon(async () => (await overview()).cards[1].removal).toMatchObject({
    fallbacks: [{ warning }],
  });
  expect(await cellar.deleteB()).toMatchObject({ status: 202, warnings: [warning] });
  expect(await statuses()).toEqual({ "switch/a": "armed" });

  commands.length = 0;
  await cellar.retain("online/b", "online");
  await cellar.send("state/b", "ON");
  await expectSoon(() => commands).toContain("set/b OFF");
  await expectSoon(statuses).toMatchObject({ "switch/b": "firing" });
});
