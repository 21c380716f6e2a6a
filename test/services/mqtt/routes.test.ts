/** Routes against a real mosquitto, with devices that speak MQTT 3.1.1. */
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { Flag, Reading, routeIn, SetFlag } from "../../../src/brokers/mqtt/index.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace, Neuron, openGanglion } from "../../../src/index.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { contentsOf } from "../../support/routed.ts";
import { setUpMicroPython } from "../../support/set-up/micropython.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";
import { quietPlexus, wire } from "../../support/wired.ts";
import { startMosquitto } from "./broker.ts";

const reading = jsonCodec(z.object({ tank: z.string(), celsius: z.number() }));
const Temperature = new Neuron("Temperature", new Namespace("dev.brewery"), reading, {
  keep: ({ tank }) => tank,
});
/** The route of docs/devices.md. */
const probes = routeIn("probes/{tank}/celsius", Temperature, {
  field: "celsius",
  presence: { topic: "probes/{tank}/status", online: "online" },
});

const { devices } = JSON.parse(readFileSync("test/golden/mqtt-devices.json", "utf8"));
const samples = devices.flatMap(({ messages }) => messages);
const patience = { interval: 10 };

async function startGateway({ url }, routes, hasDevices = false) {
  const ganglion = await openGanglion(url, { routes, devices: hasDevices });
  const plexus = quietPlexus({ ganglia: [ganglion] });
  await plexus.react(Temperature, () => {}).ready;
  return { ganglion, plexus };
}

async function connectDevice({ url }, options = {}) {
  const client = await connectAsync(url, { protocolVersion: 4, reconnectPeriod: 0, ...options });
  client.on("error", () => {});
  onTestFinished(() => client.endAsync(true));
  const send = (topic, payload, retain = false) =>
    client.publishAsync(topic, payload, { qos: 1, retain });
  return { client, send };
}

function expectState(plexus, neuron, pick) {
  const state = plexus.state(neuron);
  return expect.poll(() => contentsOf(state, pick), patience);
}

const celsiusOf = ({ celsius }) => celsius;

test("a later program on another transport finds the samples in its state", async () => {
  const broker = await startMosquitto();
  const { plexus, ganglion } = await startGateway(
    broker,
    [
      routeIn("{tank}/sensor/bed_temperature/state", Temperature, { field: "celsius" }),
      routeIn("tiltbridge/tilt_{tank}", Temperature, {
        read: ({ Temp }, { tank }) => ({ tank, celsius: Math.round((Temp - 32) / 1.8) }),
      }),
      routeIn("zigbee2mqtt/{...tank}", Temperature, {
        payload: z.object({ temperature: z.number() }),
        read: ({ temperature }, { tank }) => ({ tank, celsius: temperature }),
      }),
    ],
    true,
  );
  const incidents = [];
  plexus.on("incident", ({ message }) => void incidents.push(message));
  const { send } = await connectDevice(broker);
  // All at once, so that the iSpindel's burst is not split on a busy machine.
  await Promise.all(samples.map(({ topic, payload, retain }) => send(topic, payload, retain)));
  await expectState(plexus, Reading).toHaveProperty(["ispindel/iSpindel001/gravity"]);

  const later = quietPlexus();
  await wire(plexus, later);
  const shelly = "shelly/shellyplus1pm-020000aabb03";
  const withUnit = ({ value, unit }) => `${value} ${unit}`;
  await expectState(later, Flag, ({ value }) => value).toMatchObject({
    "tasmota/chiller/1": true,
    [`${shelly}/0`]: true,
  });
  await expectState(later, Reading, withUnit).toMatchObject({
    "ispindel/iSpindel001/gravity": "12.48211 undefined",
    "ispindel/iSpindel001/celsius": "11.4375 °C",
    "ispindel/iSpindel001/tiltDegrees": "52.31874 °",
    "ispindel/iSpindel001/batteryVolts": "3.968717 V",
    "ispindel/iSpindel001/intervalSeconds": "900 s",
    "ispindel/iSpindel001/rssi": "-71 dBm",
    "tasmota/tank-a/DS18B20-0000AA11BB22/Temperature": { stale: "11.4 °C" },
    "tasmota/pump/ENERGY/Total": "3.2 kWh",
    "tasmota/pump/ENERGY/Power": "41 W",
    "tasmota/pump/ENERGY/Voltage": "229 V",
    "tasmota/pump/ENERGY/Current": "0.19 A",
    [`${shelly}/switch:0/apower`]: "39.5 W",
    [`${shelly}/switch:0/voltage`]: "231.2 V",
    [`${shelly}/switch:0/current`]: "0.19 A",
    [`${shelly}/switch:0/temperature.tC`]: "38.1 °C",
    [`${shelly}/switch:0/temperature.tF`]: "100.6 °F",
  });
  await expectState(later, Temperature, celsiusOf).toEqual({
    koji: 31.5,
    Red: 12,
    cellar: 9.81,
    "cellar/north": 8.9,
  });
  expect(ganglion.stats().dropped.unclaimed).toBeGreaterThan(0);
  expect(incidents).toEqual([]);
});

test("retained values are no news, are stale unless online, and can be deleted", async () => {
  const broker = await startMosquitto();
  const { send } = await connectDevice(broker);
  await send("probes/A/status", "online", true);
  await send("probes/A/celsius", "1", true);
  await send("probes/ghost/celsius", "2", true);
  const plexus = quietPlexus();
  const [messages, kept] = [[], []];
  plexus.react(Temperature, ({ tank }) => void messages.push(tank));
  plexus.react(Temperature, ({ tank }) => void kept.push(tank), { kept: true });
  plexus.infuse(await openGanglion(broker.url, { routes: [probes] }));
  await expectState(plexus, Temperature, celsiusOf).toEqual({ A: 1, ghost: { stale: 2 } });
  expect(plexus.state(Temperature).entry("A").isStored).toBe(true);
  await send("probes/ghost/celsius", "", true);
  await expectState(plexus, Temperature, celsiusOf).toEqual({ A: 1 });
  await expect.poll(() => kept, patience).toEqual(["A"]);
  expect(messages).toEqual([]);
});

test("a lost broker makes routed keys stale, also for others, until they report", async () => {
  const broker = await startMosquitto();
  const { plexus } = await startGateway(broker, [probes]);
  const panel = quietPlexus();
  await wire(plexus, panel);
  await plexus.transmit(Temperature, { tank: "own", celsius: 0 });
  const before = await connectDevice(broker);
  await before.send("probes/A/celsius", "1");
  await before.send("probes/B/celsius", "2");
  await expectState(panel, Temperature, celsiusOf).toEqual({ own: 0, A: 1, B: 2 });
  await broker.restart();
  const stale = { own: 0, A: { stale: 1 }, B: { stale: 2 } };
  await expectState(panel, Temperature, celsiusOf).toEqual(stale);
  const after = await connectDevice(broker);
  await after.send("probes/A/status", "online", true);
  await after.send("probes/A/celsius", "3", true);
  await expectState(panel, Temperature, celsiusOf).toEqual({ ...stale, A: 3 });
});

test("a command from another transport reaches the device once, and is not retained", async () => {
  const broker = await startMosquitto();
  const { plexus } = await startGateway(broker, [], true);
  const panel = quietPlexus();
  await wire(plexus, panel);
  const listen = async () => {
    const device = await connectDevice(broker);
    const received = [];
    device.client.on("message", (topic, payload) =>
      received.push(`${topic} ${payload.toString()}`),
    );
    await device.client.subscribeAsync(["cmnd/+/POWER1", "cmnd/+/POWER2"]);
    return { ...device, received };
  };
  const chiller = await listen();
  await chiller.send("stat/chiller/POWER", "OFF");
  await expectState(panel, Flag, ({ value }) => value).toEqual({ "tasmota/chiller/1": false });
  await chiller.send("tele/chiller/LWT", "Online");
  await panel.ready(SetFlag);
  await panel.transmit(SetFlag, { entity: "tasmota/chiller/1", value: true });
  await expect.poll(() => chiller.received, patience).toHaveLength(1);
  await chiller.send("stat/chiller/POWER", "ON");
  await expectState(panel, Flag, ({ value }) => value).toEqual({ "tasmota/chiller/1": true });

  const rebooted = await listen();
  await panel.transmit(SetFlag, { entity: "tasmota/chiller/2", value: false });
  await expect.poll(() => rebooted.received, patience).toEqual(["cmnd/chiller/POWER2 OFF"]);
  await expect
    .poll(() => chiller.received, patience)
    .toEqual(["cmnd/chiller/POWER1 ON", "cmnd/chiller/POWER2 OFF"]);
});

test("malformed, huge and flooding messages are counted, and the next one arrives", async () => {
  const broker = await startMosquitto();
  const route = routeIn("t/{tank}", Temperature, {
    read: (payload, { tank }) => ({ tank, celsius: payload.probe.c }),
    keysMax: 100,
  });
  const { plexus, ganglion } = await startGateway(broker, [route]);
  const { client, send } = await connectDevice(broker);
  await send("t/0", Buffer.alloc(500_000, "1"));
  await send("t/0", Buffer.from([0xff]));
  await send("t/0", "{broken");
  // Fewer than mosquitto queues for a slow reader, so that it drops none.
  for (let index = 0; index < 900; index++) client.publish(`t/${index}`, '{"probe":{"c":1}}');
  await send("t/0", '{"probe":{"c":2}}');
  await expectState(plexus, Temperature, celsiusOf).toHaveProperty("0", 2);
  expect(ganglion.stats().dropped).toEqual({ malformed: 2, undecodable: 1, "topic-limit": 800 });
});

test("the guide's MicroPython script reports, and is stale when it is killed", async ({ skip }) => {
  const script = "examples/micropython/probe.py";
  const { file, env } = await setUpMicroPython().catch((error) => {
    if (error instanceof MissingPeer && !peersArePromised()) skip(error.message);
    throw error;
  });
  const broker = await startMosquitto();
  const { plexus } = await startGateway(broker, [probes]);
  const probe = spawn(file, [script, "127.0.0.1", String(broker.port)], { env, stdio: "inherit" });
  endWithUs(probe);
  onTestFinished(() => void probe.kill("SIGKILL"));
  await expectState(plexus, Temperature, celsiusOf).toEqual({ A: 11.4 });
  probe.kill("SIGKILL");
  await expectState(plexus, Temperature, celsiusOf).toEqual({ A: { stale: 11.4 } });
});
