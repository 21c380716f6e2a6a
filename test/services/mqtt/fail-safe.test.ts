/** `FailSafe` and the adapter's fallback values, against a real mosquitto. */
import { expect, onTestFinished, test } from "vitest";
import {
  CommandRefused,
  FailSafe,
  Fallback,
  SetFlag,
  SetNumber,
} from "../../../src/brokers/mqtt/index.ts";
import { openGanglion } from "../../../src/index.ts";
import { Relay } from "../../support/relay.ts";
import { quietPlexus, wire } from "../../support/wired.ts";
import { discover, expectSoon, startHouse } from "./house.ts";

const entity = "switch/chiller";

async function startCellar(config = {}) {
  const house = await startHouse();
  await house.announce(entity, { cmd_t: "set/chiller", avty_t: "online", ...config });
  await house.announce("number/pump", { cmd_t: "set/pump", min: 10, max: 90 });
  await house.retain("online", "online");
  const commands = await house.record("set/#");
  const adapter = await discover(house.broker);
  const join = async (given?, options = {}) => {
    const plexus = given ?? quietPlexus();
    if (given === undefined) await wire(adapter.plexus, plexus);
    const changes: string[] = [];
    const onChange = ({ status }) => changes.push(status);
    const relay = new FailSafe(plexus, SetFlag, { entity, fallback: false, onChange, ...options });
    return { plexus, relay, changes };
  };
  const values = () => commands.map((each) => each.split(" ")[1]).join();
  return { ...house, values, adapter, join };
}

test.each(["relay", "plexus"])("closing the sender's %s fires the fallback", async (what) => {
  const { values, join } = await startCellar();
  const sender = await join();
  expect(await sender.relay.set(true)).toEqual({ status: "armed" });
  expect(await sender.relay.set(true)).toEqual({ status: "armed" });
  await sender[what].close();
  await expectSoon(() => sender.relay.status.status).toBe("not-armed");
  await expect(sender.relay.set(true)).rejects.toThrow("closed");
  await expectSoon(values).toBe("ON,OFF");
});

test("a closing adapter fires, and the sender arms its successor on the same broker", async () => {
  const { broker, values, adapter, join } = await startCellar();
  const { relay, changes } = await join(quietPlexus({ ganglia: [await openGanglion(broker.url)] }));
  await expectSoon(() => relay.set(true)).toEqual({ status: "armed" });
  await adapter.plexus.close();
  await expectSoon(values).toBe("ON,OFF");
  await expectSoon(() => relay.status).toEqual({
    status: "fired",
    reason: "the adapter has closed",
  });
  await discover(broker);
  await expectSoon(() => relay.set(true)).toEqual({ status: "armed" });
  await expectSoon(values).toBe("ON,OFF,ON");
  expect(changes).toEqual(["armed", "firing", "fired", "armed"]);
});

test("only a command with a fallback replaces a fallback", async () => {
  const { values, join } = await startCellar();
  const [first, second] = [await join(), await join()];
  await first.relay.set(true);
  await second.relay.set(true);
  await expectSoon(() => first.relay.status.reason).toBe("another sender has taken over");
  first.relay.close();
  await first.plexus.transmit(SetFlag, { entity, value: true });
  await expectSoon(values).toBe("ON,ON,ON");
  second.relay.close();
  await expectSoon(values).toBe("ON,ON,ON,OFF");
});

test("a fallback is sent again when its device is back", async () => {
  const { values, adapter, join, retain } = await startCellar();
  const { relay } = await join();
  await relay.set(true);
  await retain("online", "offline");
  await expectSoon(() => adapter.entries().find(({ key }) => key === entity)?.isStale).toBe(true);
  expect((await relay.set(false)).reason).toMatch(/its device is not online/);
  await expectSoon(values).toBe("ON,OFF");
  await retain("online", "online");
  await expectSoon(values).toBe("ON,OFF,OFF");
});

test("a fallback waits for the broker", async () => {
  const { broker, adapter, join } = await startCellar();
  const { plexus, relay } = await join();
  await relay.set(true);
  const status = () => state.entry(entity)?.value.status;
  const state = plexus.state(Fallback);
  await broker.stop();
  relay.close();
  await expectSoon(status).toBe("firing");
  await broker.restart();
  await expectSoon(status).toBe("fired");
  expect(adapter.incidents.join()).not.toMatch(/may not have reached/);
});

test("an adapter in the same process sends the command, but is not armed", async () => {
  const { values, adapter, join } = await startCellar();
  const { relay } = await join(adapter.plexus);
  expect(await relay.set(true)).toMatchObject({
    status: "not-armed",
    reason: expect.stringMatching(/crash/),
  });
  await relay.set(true);
  await adapter.plexus.close();
  await expectSoon(values).toBe("ON,OFF");
});

test("a command is refused if its fallback is invalid, or cannot be armed", async () => {
  const { values, join, send } = await startCellar();
  const { plexus } = await join();
  const reasons: string[] = [];
  await plexus.react(CommandRefused, ({ reason }) => reasons.push(reason)).ready;
  const pump = new FailSafe(plexus, SetNumber, { entity: "number/pump", fallback: 0 });
  expect((await pump.set(50)).status).toBe("not-armed");
  await plexus.transmit(SetFlag, { entity, value: true, fallback: false });
  await expectSoon(() => reasons).toEqual(["invalid-value", "not-armed"]);
  await send("set/end", "end");
  await expectSoon(values).toBe("end");
  await expect(pump.set("50")).rejects.toThrow("must be a number");
  expect(() => new FailSafe(plexus, SetFlag, { entity })).toThrow("must be a boolean");
  expect(() => new FailSafe(plexus, SetFlag, { entity, fallback: false, restMs: -1 })).toThrow(
    "restMs",
  );
  expect(() => new FailSafe(plexus, CommandRefused, { entity })).toThrow("SetFlag, SetNumber");
});

test("of two senders that command at once, only one stays armed", async () => {
  const { join } = await startCellar();
  const senders = [await join(), await join()];
  await Promise.all(senders.map(({ relay }) => relay.set(true)));
  await expectSoon(() => senders.map(({ relay }) => relay.status.status).sort()).toEqual([
    "armed",
    "not-armed",
  ]);
});

test.each(["one plexus", "two"])("commands find their broker among two, in %s", async (layout) => {
  const [{ broker, values }, other] = [await startCellar(), await startHouse()];
  await other.announce("switch/lamp", { cmd_t: "set/lamp" });
  const lampCommands = await other.record("set/#");
  const [plexus, first] = [quietPlexus(), quietPlexus()];
  const second = layout === "two" ? quietPlexus() : first;
  first.infuse(await openGanglion(`${broker.url}?discover&prefix=apart`));
  second.infuse(await openGanglion(`${other.broker.url}?discover`));
  for (const adapter of new Set([first, second])) await wire(adapter, plexus);
  const lamp = new FailSafe(plexus, SetFlag, { entity: "switch/lamp", fallback: false });
  await expectSoon(() => lamp.set(true)).toEqual({ status: "armed" });
  for (const value of [false, true, false])
    expect(await lamp.set(value)).toEqual({ status: "armed" });
  await expectSoon(() => lampCommands.slice(-3)).toEqual([
    "set/lamp OFF",
    "set/lamp ON",
    "set/lamp OFF",
  ]);
  expect(values()).toBe("");
});

test("a fallback is repeated if its device turns out to have been offline", async () => {
  const { values, join, retain } = await startCellar();
  const { relay } = await join();
  await relay.set(true);
  relay.close();
  await expectSoon(values).toBe("ON,OFF");
  await retain("online", "offline");
  await retain("online", "online");
  await expectSoon(values).toBe("ON,OFF,OFF");
});

test("a command that a stalled link has delayed is not sent", async () => {
  const { broker, values, join } = await startCellar();
  const link = await Relay.open();
  onTestFinished(() => link.close());
  link.target = { host: "127.0.0.1", port: broker.port };
  const ganglion = await openGanglion(`mqtt://127.0.0.1:${link.address.port}`);
  const { relay } = await join(quietPlexus({ ganglia: [ganglion] }));
  await expectSoon(() => relay.set(false)).toEqual({ status: "armed" });
  link.stall();
  expect((await relay.set(true)).status).toBe("not-armed");
  link.resume();
  await expectSoon(() => relay.set(false)).toEqual({ status: "armed" });
  expect(values()).not.toContain("ON");
});

test("a fallback is repeated until the device reports it, and then a person may switch", async () => {
  const { values, adapter, join, send } = await startCellar({
    stat_t: "chiller",
    optimistic: true,
  });
  const { plexus, relay } = await join();
  const state = plexus.state(Fallback);
  await relay.set(true);
  await send("chiller", "ON");
  relay.close();
  await expectSoon(values).toContain("OFF,OFF");
  expect(state.entry(entity).value.status).toBe("firing");
  await send("chiller", "OFF");
  await expectSoon(() => state.entry(entity).value.status).toBe("fired");
  await send("set/mark", "by-hand");
  await send("chiller", "ON");
  await expectSoon(() => adapter.values()[entity]).toBe(true);
  await adapter.plexus.close();
  await send("set/mark", "end");
  await expectSoon(values).toMatch(/by-hand,end$/);
});

test("a lasting difference shows in the status, the state and one incident", async () => {
  const { adapter, join, send } = await startCellar({ stat_t: "chiller" });
  const kinds: string[] = [];
  adapter.plexus.on("incident", ({ kind }) => kinds.push(kind));
  const { plexus, relay } = await join();
  const state = plexus.state(Fallback);
  await send("chiller", "ON");
  await relay.set(false);
  await expectSoon(() => relay.status).toEqual({
    status: "not-armed",
    reason: "its device reports on instead of off",
  });
  expect(state.entry(entity).value.isDiffering).toBe(true);
  await send("chiller", "OFF");
  await expectSoon(() => relay.status).toEqual({ status: "armed" });
  expect(state.entry(entity).value.isDiffering).toBe(false);
  expect(kinds.filter((kind) => kind === "device-differs")).toHaveLength(1);
});

test("a rest outlasts its controller, and the adapter ends it", async () => {
  const { values, join } = await startCellar();
  const first = await join(undefined, { restMs: 100 });
  await first.relay.set(true);
  await expectSoon(values).toBe("OFF,ON");
  await expectSoon(() => first.relay.status).toEqual({ status: "armed" });
  await first.plexus.close();
  await expectSoon(values).toBe("OFF,ON,OFF");
  const { relay } = await join(undefined, { restMs: 300_000 });
  expect(await relay.set(true)).toEqual({ status: "armed", reason: "it rests for 300 s" });
  await expectSoon(values).toBe("OFF,ON,OFF,OFF");
});

test("a plain command does not start a resting device, also after its controller has gone", async () => {
  const { values, join } = await startCellar();
  const { plexus, relay } = await join(undefined, { restMs: 300_000 });
  await relay.set(true);
  await plexus.transmit(SetFlag, { entity, value: true });
  relay.close();
  const fallbacks = plexus.state(Fallback);
  await expectSoon(() => fallbacks.entry(entity)?.value).toMatchObject({
    status: "fired",
    isResting: true,
  });
  await plexus.transmit(SetFlag, { entity, value: true });
  await plexus.transmit(SetFlag, { entity, value: false });
  await expectSoon(values).toBe("OFF,OFF,OFF");
});

test("after a fallback and its rest, a plain command starts the device", async () => {
  const { values, join } = await startCellar();
  const { plexus, relay } = await join(undefined, { restMs: 600 });
  const fallbacks = plexus.state(Fallback);
  await relay.set(false);
  relay.close();
  await expectSoon(() => fallbacks.entry(entity)?.value).toMatchObject({
    status: "fired",
    isResting: false,
  });
  await plexus.transmit(SetFlag, { entity, value: true });
  await expectSoon(values).toMatch(/OFF,ON$/);
});
