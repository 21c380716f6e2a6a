/** Commands for discovered devices, against a real mosquitto. */
import { expect, test } from "vitest";
import {
  CommandRefused,
  Press,
  SetFlag,
  SetNumber,
  SetText,
} from "../../../src/brokers/mqtt/index.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { quietPlexus, wire } from "../../support/wired.ts";
import { connectDevices, discover, expectSoon, startHouse } from "./house.ts";

const configs = {
  "switch/plug": { cmd_t: "set/plug", stat_t: "plug", pl_on: true, stat_on: "1", ret: true },
  "switch/blind": { "~": "set", cmd_t: "~/blind" },
  "switch/away": { cmd_t: "set/away", avty_t: "away" },
  "number/heat": { cmd_t: "set/heat", min: 5, max: 30, cmd_tpl: '{"heat": {{ value }} }' },
  "select/mode": { cmd_t: "set/mode", stat_t: "mode", ops: ["eco", "boost"] },
  "text/label": { cmd_t: "set/label", max: 3 },
  "button/bell": { cmd_t: "set/bell" },
  "button/odd": { cmd_t: "set/odd", cmd_tpl: "{{ now() }}" },
  "light/lamp": { cmd_t: "set/lamp", stat_t: "lamp", schema: "json" },
};

async function startDevices() {
  const house = await startHouse();
  for (const [path, config] of Object.entries(configs)) await house.announce(path, config);
  return { ...house, commands: await house.record("set/#") };
}

test("commands from another transport reach the devices in order, and are not retained", async () => {
  const { broker, commands, send } = await startDevices();
  const { plexus, values, get } = await discover(broker);
  const panel = quietPlexus();
  await wire(plexus, panel);
  await panel.ready(SetFlag);
  await panel.transmit(SetFlag, { entity: "switch/plug", value: true });
  await panel.transmit(SetFlag, { entity: "switch/blind", value: false });
  await panel.transmit(SetNumber, { entity: "number/heat", value: 21.5 });
  await panel.transmit(SetText, { entity: "select/mode", value: "eco" });
  await panel.transmit(Press, { entity: "button/bell" });
  await panel.transmit(SetFlag, { entity: "light/lamp", value: true });
  await expectSoon(() => commands).toEqual([
    "set/plug True",
    "set/blind OFF",
    'set/heat {"heat": 21.5 }',
    "set/mode eco",
    "set/bell PRESS",
    'set/lamp {"state":"ON"}',
  ]);
  // Only an entity without a state topic takes the value of its command.
  await expectSoon(values).toMatchObject({
    "switch/plug": null,
    "switch/blind": false,
    "number/heat": 21.5,
  });
  expect(get("number/heat")).toMatchObject({ command: "SetNumber", min: 5, max: 30, step: 1 });
  await send("plug", "1");
  await send("lamp", { state: "ON", brightness: 3 });
  await expectSoon(values).toMatchObject({ "switch/plug": true, "light/lamp": true });

  const replayed = await (await connectDevices(broker)).record("set/#");
  await send("set/end", "end");
  await expectSoon(() => replayed).toEqual(["set/end end"]);
});

test("a command that does not fit its entity is refused and reported", async () => {
  const { broker, commands } = await startDevices();
  const { plexus, ganglion, incidents } = await discover(broker);
  const refusals = [];
  plexus.react(CommandRefused, ({ entity, reason }) => void refusals.push([entity, reason]));
  const cases = [
    [SetFlag, "switch/none", true, "unknown-entity"],
    [SetFlag, "switch/away", true, "unavailable"],
    [SetNumber, "switch/plug", 1, "unsupported"],
    [Press, "button/odd", undefined, "unsupported"],
    [SetNumber, "number/heat", 31, "invalid-value"],
    [SetText, "select/mode", "turbo", "invalid-value"],
    [SetText, "text/label", "long", "invalid-value"],
  ];
  for (const [neuron, entity, value] of cases) await plexus.transmit(neuron, { entity, value });
  await plexus.transmit(Press, { entity: "button/bell" });
  await expectSoon(() => commands).toEqual(["set/bell PRESS"]);
  expect(refusals).toEqual(cases.map(([, entity, , reason]) => [entity, reason]));
  expect(ganglion.stats().dropped.refused).toBe(cases.length);
  expect(incidents).toContainEqual(expect.stringContaining("31 is not between 5 and 30"));
});

test("a value of the wrong type never reaches a device", async () => {
  const { broker, commands } = await startDevices();
  const { plexus } = await discover(broker);
  await plexus.transmit(SetFlag, { entity: "switch/plug", value: "off" }).catch(() => {});
  await plexus.transmit(Press, { entity: "button/bell" });
  await expectSoon(() => commands).toEqual(["set/bell PRESS"]);
});

test("a command is refused while the broker is gone", async () => {
  const { broker } = await startDevices();
  const { plexus, entries } = await discover(broker);
  const refusals = [];
  plexus.react(CommandRefused, ({ reason }) => void refusals.push(reason));
  await expectSoon(() => entries().length).toBe(Object.keys(configs).length);
  await broker.stop();
  await expectSoon(() => entries().every(({ isStale }) => isStale)).toBe(true);
  await plexus.transmit(Press, { entity: "button/bell" });
  await expectSoon(() => refusals).toEqual(["unavailable"]);
});

test("plexo send commands a device", async () => {
  const { broker, commands } = await startDevices();
  const via = `${broker.url}?discover`;
  const outcome = await new TestShell().run(
    "send",
    Press.name,
    '{"entity":"button/bell"}',
    "--via",
    via,
  );
  expect(outcome.exitCode).toBe(0);
  await expectSoon(() => commands).toEqual(["set/bell PRESS"]);
});

test("plexo echo prints a command, and does not send it to the device", async () => {
  const { broker, commands, send } = await startDevices();
  const shell = new TestShell();
  const [started, printed] = [
    shell.printed(/button\/bell/),
    shell.printed(/plexo\.devices\.Press/),
  ];
  const running = shell.run("echo", "--kept", ">", "--via", `${broker.url}?discover`);
  await started;
  await send("plexo/devices/Press/json", { entity: "button/bell" });
  await printed;
  shell.interrupt();
  await running;
  await send("set/end", "end");
  await expectSoon(() => commands).toEqual(["set/end end"]);
});
