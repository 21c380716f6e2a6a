/** The URL option `devices`, and the hint at it, against a real mosquitto. */
import { connectAsync } from "mqtt";
import { expect, onTestFinished, test } from "vitest";
import {
  CommandRefused,
  FailSafe,
  Reading,
  routeIn,
  SetFlag,
} from "../../../src/brokers/mqtt/index.ts";
import { openGanglion } from "../../../src/index.ts";
import { quietPlexus, wire } from "../../support/wired.ts";
import { startMosquitto } from "./broker.ts";
import { connectDevices, discover, expectSoon, startHouse } from "./house.ts";

const probe = "tasmota/fridge/DS18B20-00000566CC39/Temperature";

/** A Tasmota and a renamed Shelly that report only when they are asked. Returns their commands. */
async function startDevices({ url }) {
  const client = await connectAsync(url, { protocolVersion: 4, reconnectPeriod: 0 });
  onTestFinished(() => client.endAsync(true));
  const send = (topic, payload) => client.publish(topic, JSON.stringify(payload));
  const commands: string[] = [];
  let [POWER, output] = ["OFF", false];
  client.on("message", (topic, bytes) => {
    const text = String(bytes);
    if (topic === "shellies/command") send("chiller/announce", { id: "shelly1g3-a1", gen: 3 });
    else if (topic === "chiller/rpc") {
      const { id, src, method, params } = JSON.parse(text);
      if (method === "Switch.Set") commands.push(`chiller ${(output = params.on)}`);
      const status = { "switch:0": { output }, "temperature:100": { tC: 11.2 } };
      send(`${src}/rpc`, { id, result: method === "Switch.Set" ? {} : status });
    } else if (topic !== "cmnd/fridge/STATUS") {
      commands.push(`${topic} ${text}`);
      if (topic === "cmnd/fridge/POWER1") send("stat/fridge/RESULT", { POWER: (POWER = text) });
    } else if (text === "11") send("stat/fridge/STATUS11", { StatusSTS: { POWER } });
    else {
      const DS18B20 = { Id: "00000566CC39", Temperature: 9.9 };
      send("stat/fridge/STATUS10", { StatusSNS: { DS18B20, TempUnit: "C" } });
    }
  });
  const filters = ["shellies/command", "chiller/rpc", "cmnd/#", "garage/rpc", "koji/command"];
  await client.subscribeAsync(filters);
  const online = { "tele/fridge/LWT": "Online", "chiller/online": "true", "garage/online": "true" };
  for (const [topic, text] of Object.entries(online))
    await client.publishAsync(topic, text, { retain: true, qos: 1 });
  return commands;
}

function incidentsOf(plexus, wanted) {
  const messages = [];
  plexus.on("incident", ({ kind, message }) => kind === wanted && messages.push(message));
  return messages;
}

test("quiet devices reach another program on the broker, and each command arrives once", async () => {
  const { broker, announce } = await startHouse();
  const commands = await startDevices(broker);
  await announce("switch/koji/fan", { stat_t: "koji/state", cmd_t: "koji/command" });
  const { plexus: adapter, values } = await discover(broker, "devices");
  const program = quietPlexus({ ganglia: [await openGanglion(broker.url)] });
  const readings = program.state(Reading);
  const refusals = [];
  adapter.react(CommandRefused, ({ entity }) => void refusals.push(entity));
  await expectSoon(() => readings.fresh("shelly/chiller/temperature:100/tC")?.value).toBe(11.2);
  expect(readings.fresh(probe)).toMatchObject({ value: 9.9, unit: "°C", device: "fridge" });

  const entities = ["tasmota/fridge/2", "tasmota/fridge/1", "shelly/chiller/0", "switch/koji/fan"];
  for (const entity of entities) await program.transmit(SetFlag, { entity, value: true });
  await expectSoon(values).toMatchObject({ "tasmota/fridge/1": true, "shelly/chiller/0": true });
  await expectSoon(() => commands.toSorted()).toEqual([
    "chiller true",
    "cmnd/fridge/POWER1 ON",
    "koji/command ON",
  ]);
  expect(refusals).toEqual(["tasmota/fridge/2"]);

  const controller = quietPlexus();
  await wire(adapter, controller);
  const arm = (entity) => new FailSafe(controller, SetFlag, { entity, fallback: false }).set(true);
  expect(await arm("shelly/chiller/1")).toEqual({
    status: "not-armed",
    reason: expect.stringContaining("its device has no relay 1, only 0"),
  });
  expect(await arm("shelly/chiller/0")).toEqual({ status: "armed" });
  await controller.close();
  await expectSoon(() => commands.at(-1)).toBe("chiller false");
});

test("a request that the broker forbids is reported with its topic", async () => {
  const broker = await startMosquitto({ acl: "topic read #\ntopic write +/online" });
  const { retain } = await connectDevices(broker);
  await retain("shelly1-a1/online", "true");
  const { plexus } = await discover(broker, "devices&staleAfter=1s");
  const incidents = incidentsOf(plexus, "status-request-failed");
  await expectSoon(() => incidents).toEqual([expect.stringContaining('on "shelly1-a1/rpc"')]);
});

test("discover names the option devices once, unless something reads the device or may be forbidden", async () => {
  const ownRoute = routeIn("tele/{entity}/SENSOR", SetFlag, { field: "value" });
  const tasmota = "tasmota/discovery/020000AABB01/config";
  const hintsFor = async (topics, options = {}) => {
    const { broker, retain, announce } = await startHouse();
    await announce("switch/a", { cmd_t: "a", avty_t: "shellies/discovered/online" });
    for (const topic of ["garage/online", "shellies/discovered/online", ...topics])
      await retain(topic, "true");
    const plexus = quietPlexus();
    const incidents = incidentsOf(plexus, "device-ignored");
    plexus.infuse(await openGanglion(`${broker.url}?discover`, options));
    await plexus.state(Reading).ready;
    return incidents;
  };
  // These start first, so they would have their hints before the others.
  const silent = await Promise.all([
    hintsFor([]),
    hintsFor([tasmota], { routes: [ownRoute] }),
    hintsFor([tasmota], { user: "brewer" }),
  ]);
  const hinted = await Promise.all([
    hintsFor([tasmota, "ispindel/float/gravity"]),
    hintsFor(["shellies/shelly1-A1/online"]),
    hintsFor(["shellyplus1-a1/online"]),
    hintsFor(["ispindel/float/gravity"]),
  ]);
  await expectSoon(() => hinted).toEqual(
    ["a Tasmota", "a Shelly", "a Shelly", "an iSpindel"].map((what) => [
      expect.stringMatching(new RegExp(`^${what} has published on .*write \\?devices$`)),
    ]),
  );
  expect(silent).toEqual([[], [], []]);
});
