/** `FailSafe` for Tasmota and Shelly relays, against a real mosquitto. */
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import { CommandRefused, FailSafe, Fallback, SetFlag } from "../../../src/brokers/mqtt/index.ts";
import { openGanglion } from "../../../src/index.ts";
import { quietPlexus, wire } from "../../support/wired.ts";
import { expectSoon, startHouse } from "./house.ts";

const tasmota = {
  entity: "tasmota/chiller/2",
  online: ["tele/chiller/LWT", "Online"],
  command: "cmnd/chiller/POWER2",
  read: (text) => text === "ON",
  report: (isOn) => ["stat/chiller/POWER2", isOn ? "ON" : "OFF"],
};
const firstShelly = {
  entity: "shelly/first/0",
  online: ["shellies/first/online", "true"],
  command: "shellies/first/relay/0/command",
  read: (text) => text === "on",
  report: (isOn) => ["shellies/first/relay/0", isOn ? "on" : "off"],
};
const laterShelly = {
  entity: "shelly/plus/0",
  online: ["plus/online", "true"],
  command: "plus/rpc",
  read: (text) => JSON.parse(text).params?.on,
  report: (output) => ["plus/status/switch:0", JSON.stringify({ output })],
};

async function start({ entity, online, command, read, report }) {
  const { broker, retain } = await startHouse();
  const client = await connectAsync(broker.url, { reconnectPeriod: 0 });
  onTestFinished(() => client.endAsync(true));
  const relay = { isOn: false, misses: 0 };
  client.on("message", (_, payload) => {
    // A later Shelly reports at the status request that follows each command.
    const isOn = read(String(payload));
    if (isOn !== undefined && relay.misses-- <= 0) relay.isOn = isOn;
    if (isOn === undefined || entity !== laterShelly.entity) client.publish(...report(relay.isOn));
  });
  await client.subscribeAsync(command);
  await retain(...online);
  const adapter = quietPlexus({ ganglia: [await openGanglion(`${broker.url}?devices`)] });
  const controller = quietPlexus();
  await wire(adapter, controller);
  const failSafe = new FailSafe(controller, SetFlag, { entity, fallback: false });
  await expectSoon(() => failSafe.set(true)).toEqual({ status: "armed" });
  await expectSoon(() => relay.isOn).toBe(true);
  return { relay, adapter, controller };
}

test.each([tasmota, firstShelly, laterShelly])(
  "$entity falls back, although it misses a command",
  async (device) => {
    const { relay, adapter, controller } = await start(device);
    const fallbacks = adapter.state(Fallback);
    relay.misses = 1;
    await controller.close();
    await expectSoon(() => fallbacks.entry(device.entity)?.value.status).toBe("fired");
    expect(relay.isOn).toBe(false);
  },
);

test("an unknown relay is not armed, and a closing adapter fires", async () => {
  const { relay, adapter, controller } = await start(tasmota);
  for (const entity of [
    "tasmota/chiler/1",
    "tasmota/chiller/0",
    "tasmota/+/1",
    "shelly/chiller/0",
  ]) {
    const other = new FailSafe(controller, SetFlag, { entity, fallback: false });
    expect((await other.set(true)).reason).toMatch(/no such entity/);
  }
  await adapter.close();
  await expectSoon(() => relay.isOn).toBe(false);
});

test.each([tasmota, laterShelly])(
  "a plain command does not start $entity at rest",
  async (device) => {
    const { relay, adapter, controller } = await start(device);
    const reasons: string[] = [];
    adapter.react(CommandRefused, ({ reason }) => void reasons.push(reason));
    const options = { entity: device.entity, fallback: false, restMs: 300_000 };
    await new FailSafe(controller, SetFlag, options).set(false);
    await expectSoon(() => relay.isOn).toBe(false);
    await controller.transmit(SetFlag, { entity: device.entity, value: true });
    await expectSoon(() => reasons).toContain("resting");
    expect(relay.isOn).toBe(false);
  },
);
