/**
 * The thermostat and the server of docs/raspberry-pi.md as real processes: the relay goes off whenever one of them cannot know better.
 * The thermostats that the guide printed in 0.8 and 0.9 keep working too.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace, Neuron, openGanglion, Question } from "../../../src/index.ts";
import { fileStore } from "../../../src/store/index.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { freePort } from "../../support/free-port.ts";
import { Relay } from "../../support/relay.ts";
import { ReleasedPackage } from "../../support/released-package.ts";
import { quietPlexus } from "../../support/wired.ts";
import { connectDevices, discover, startHouse } from "./house.ts";

const page = readFileSync("docs/raspberry-pi.md", "utf8");
const deviceUrl = /^npx plexo serve "(.*?)"/m.exec(page)[1];
const [thermometer, relay] = ["sensor/cellar/beer", "switch/cellar/chiller"];
const tankA = { temperature: thermometer, cooling: relay };
const current = /^```js\n(.*?)^```/ms.exec(page)[1];
const thermostatOf09 = readFileSync("test/golden/thermostat-c535acbc.txt", "utf8");
const [asked, answered] = ["Adjust", "Adjusted"].map(
  (name) => new Neuron(name, new Namespace("dev.brewery"), jsonCodec()),
);

function withTanks(program: string, tanks: object): string {
  return program.replace(/tanks = \{.*?^\}/ms, `tanks = ${JSON.stringify(tanks)}`);
}

/** The thermostat of 0.8, with further tanks. */
function thermostatOf08(otherTanks: object = { B: { thermometer, relay: "switch/b" } }): string {
  const program = readFileSync("test/golden/thermostat-034bba3e.txt", "utf8");
  return withTanks(program, { A: { thermometer, relay }, ...otherTanks });
}

function soon(read: () => unknown) {
  return expect.poll(read, { timeout: 60_000, interval: 20 });
}

function start(cwd: string, args: readonly string[]) {
  const child = spawn(process.execPath, args, { cwd });
  endWithUs(child);
  const ended = once(child, "close");
  const running = { output: "", stop: (signal: NodeJS.Signals) => (child.kill(signal), ended) };
  onTestFinished(() => running.stop("SIGKILL"));
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text) => (running.output += text));
  return running;
}

/** The programs share one broker. The controller reaches it over a link that the test can stall. */
async function startCellar(program: string, restMs = 0) {
  const house = await startHouse();
  await house.announce(thermometer, { stat_t: "tank", unit_of_meas: "°C" });
  await house.announce(relay, { cmd_t: "chiller/set" });
  await house.announce("switch/b", { cmd_t: "b/set" });
  const otherCommands = await (await connectDevices(house.broker)).record("b/set");
  const commands = await house.record("chiller/set");
  const readings = await (await connectDevices(house.broker)).record("tank");
  const link = await Relay.open();
  link.target = { host: "127.0.0.1", port: house.broker.port };
  // Within the repository, where the program finds its packages.
  const folder = mkdtempSync(resolve("build", "thermostat-"));
  const url = `mqtt://127.0.0.1:${link.address.port}`;
  const adapted = program.replace("mesh://", url).replace(/restMs = .*;/, `restMs = ${restMs};`);
  writeFileSync(join(folder, "controller.mjs"), adapted);
  const tank: { celsius?: number } = { celsius: 14 };
  const timer = setInterval(() => {
    if (tank.celsius !== undefined) void house.send("tank", `${tank.celsius}`).catch(() => {});
  }, 200);
  onTestFinished(() => {
    clearInterval(timer);
    link.close();
    rmSync(folder, { recursive: true });
  });
  const panel = quietPlexus({ ganglia: [await openGanglion(house.broker.url)] });
  const ask = (name: string) =>
    panel.ask(new Question(asked, answered), { tank: name, celsius: 12 }).catch(String);
  return {
    ...{ broker: house.broker, link, tank, folder, commands, otherCommands },
    startController: () => start(folder, ["controller.mjs"]),
    adjust: (name = "A") => soon(() => ask(name)).toEqual({ tank: name, celsius: 12 }),
    /** The controller decides once a second, so eight readings span a decision. */
    expectHeld: async (celsius: number, at: string) => {
      tank.celsius = celsius;
      await soon(
        () => readings.filter((each) => each === `tank ${celsius}`).length,
      ).toBeGreaterThan(7);
      expect(commands.at(-1)).toBe(`chiller/set ${at}`);
    },
    expectRelay: (to: string) => soon(() => commands.at(-1)).toBe(`chiller/set ${to}`),
  };
}

test.for([
  ["the thermostat holds its band, and fails safe", current],
  ["the thermostat of 0.9 holds its band, and fails safe", thermostatOf09],
])("%s", { timeout: 240_000 }, async ([, program]) => {
  const { broker, link, tank, folder, startController, expectRelay, expectHeld } =
    await startCellar(withTanks(program, { A: tankA }));
  const url = deviceUrl.replace("mqtt://127.0.0.1", broker.url).replace("=15m", "=2s");
  const port = await freePort();
  const args = ["serve", url, "--port", `${port}`, "--token-file", "admin.token"];
  const bridge = start(folder, [resolve("dist/cli/main.js"), ...args]);
  let controller = startController();
  await expectRelay("OFF");
  const token = readFileSync(join(folder, "admin.token"), "utf8").trim();
  const post = () =>
    fetch(`http://127.0.0.1:${port}/topics/dev.brewery.SetPoint.json`, {
      method: "POST",
      headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
      body: JSON.stringify({ tank: "A", celsius: 12 }),
    }).then((response) => response.json());
  await soon(post).toMatchObject({ kept: true, key: "A" });
  await expectRelay("ON");

  tank.celsius = undefined;
  controller.output = "";
  await expectRelay("OFF");
  await soon(() => controller.output).toContain(`reading in °C from ${thermometer}`);
  await expectHeld(85, "OFF");
  tank.celsius = 14;
  await expectRelay("ON");

  await controller.stop("SIGKILL");
  await expectRelay("OFF");
  controller = startController();
  await expectRelay("ON");

  await soon(() => controller.output).toMatch(/status: 'armed' }\s*$/);
  controller.output = "";
  link.stall();
  await expectRelay("OFF");
  await soon(() => controller.output).toMatch(/not-armed/);
  link.resume();
  await expectRelay("ON");

  await expectHeld(11.6, "ON");
  tank.celsius = 11.4;
  await expectRelay("OFF");
  await expectHeld(12.4, "OFF");
  tank.celsius = 12.6;
  await expectRelay("ON");
  await bridge.stop("SIGTERM");
  await expectRelay("OFF");
});

test("the thermostat publishes a tank's problem, and a gravity that turns stale by itself", async () => {
  const tanks = { A: { ...tankA, gravity: "ispindel/float/gravity" } };
  const { broker, tank, folder, startController } = await startCellar(withTanks(current, tanks));
  const url = deviceUrl.replace("mqtt://127.0.0.1", broker.url).replace("=15m", "=2s");
  start(folder, [resolve("dist/cli/main.js"), "serve", url, "--port", "0"]);
  startController();
  const panel = quietPlexus({ ganglia: [await openGanglion(broker.url)] });
  const [reports, gravities] = ["Tank", "Gravity"].map((name) =>
    panel.state(new Neuron(name, "dev.brewery", jsonCodec(), { keep: "tank" })),
  );
  const report = { temperature: 14, problem: "not cooled: no set-point" };
  await soon(() => reports.fresh("A")).toMatchObject(report);

  const devices = await connectDevices(broker);
  const parts = { tilt: 52.3, temperature: 14, temp_units: "C", gravity: 1.04817, RSSI: -70 };
  const wake = async () => {
    for (const [name, value] of Object.entries(parts))
      await devices.send(`ispindel/float/${name}`, `${value}`);
    return gravities.fresh("A");
  };
  await soon(wake).toEqual({ tank: "A", gravity: 1.04817 });
  await soon(() => gravities.fresh("A")).toBeUndefined();
  expect(gravities.get("A")).toEqual({ tank: "A", gravity: 1.04817 });
  await soon(() => reports.fresh("A")).toMatchObject(report);

  tank.celsius = 85;
  await soon(() => reports.fresh("A")).toMatchObject({ temperature: null });
}, 120_000);

test("the thermostat of 0.8 cools with Tasmota and Shelly devices, and names a missing thermometer", async () => {
  const tanks = {
    B: { thermometer: "tasmota/fridge/DS18B20/Temperature", relay: "tasmota/fridge/1" },
    C: { thermometer: "shelly/one/ext_temperature:0/ext_temperature", relay: "shelly/one/0" },
    D: { thermometer: "shelly/plus/temperature:100/tC", relay: "shelly/plus/0" },
  };
  const { broker, folder, startController, adjust } = await startCellar(thermostatOf08(tanks));
  const routes = `
    import { ispindelRoutes, shellyRoutes, tasmotaRoutes } from "plexo/mqtt";
    export default [...tasmotaRoutes(), ...shellyRoutes(), ...ispindelRoutes()];`;
  writeFileSync(join(folder, "routes.mjs"), routes);
  const devices = await connectDevices(broker);
  await devices.retain("tele/fridge/LWT", "Online");
  for (const device of ["shellies/one", "plus"]) await devices.retain(`${device}/online`, "true");
  const messages = await devices.record("#");
  const url = `${broker.url}?discover&staleAfter=15m`;
  start(folder, [
    resolve("dist/cli/main.js"),
    "serve",
    url,
    "--routes",
    "./routes.mjs",
    "--port",
    "0",
  ]);
  const controller = startController();
  for (const [name, tank] of Object.entries(tanks)) {
    await adjust(name);
    await soon(() => controller.output).toContain(`a fresh reading in °C from ${tank.thermometer}`);
  }

  await soon(() => messages).toContain("chiller/set OFF");
  await devices.send("tele/fridge/SENSOR", { DS18B20: { Temperature: 15.1 }, TempUnit: "C" });
  await devices.send("shellies/one/ext_temperature/0", "15.1");
  await devices.send("plus/status/temperature:100", { id: 100, tC: 15.1 });
  await soon(() => messages).toEqual(
    expect.arrayContaining([
      "cmnd/fridge/POWER1 ON",
      "shellies/one/relay/0/command on",
      expect.stringMatching(/^plus\/rpc .*"on":true/),
    ]),
  );
}, 120_000);

test("a bridge of plexo 0.3 sends the commands, and the thermostat reports that it is not armed", async () => {
  const { broker, folder, startController, adjust, expectRelay } = await startCellar(
    thermostatOf08(),
  );
  const released = new ReleasedPackage("4bf95755");
  onTestFinished(() => released.remove());
  const urls = [`${broker.url}?discover`, broker.url];
  start(folder, [released.file("cli/main"), "bridge", ...urls, "--topic", "plexo.devices.>"]);
  const controller = startController();
  await adjust();
  await expectRelay("ON");
  expect(controller.output).toMatch(/status: 'not-armed'.*does not support fallbacks/s);
  expect(controller.output).not.toMatch(/status: 'armed'/);
}, 120_000);

test("a set-point that was stored without a tank cools tank A alone, after a rest", async () => {
  const { broker, folder, startController, expectRelay, commands, otherCommands } =
    await startCellar(thermostatOf08(), 500);
  const options = { keep: true, durable: true };
  const SetPoint = new Neuron("SetPoint", new Namespace("dev.brewery"), jsonCodec(), options);
  const earlier = quietPlexus({ store: fileStore(join(folder, "state")) });
  await earlier.transmit(SetPoint, { celsius: 12 });
  await earlier.close();
  await discover(broker);
  const controller = startController();
  await expectRelay("ON");
  expect(commands[0]).toBe("chiller/set OFF");
  expect(new Set(otherCommands)).toEqual(new Set(["b/set OFF"]));
  expect(controller.output.match(/tank .(?= stays off until it has a set-point)/g)).toEqual([
    "tank B",
  ]);
}, 120_000);

test("a bridge of plexo 0.4 starts no chiller that needs a rest, and the thermostat says why", async () => {
  const { broker, folder, startController, adjust, expectHeld } = await startCellar(
    thermostatOf08(),
    1,
  );
  const released = new ReleasedPackage("ef526646");
  onTestFinished(() => released.remove());
  start(folder, [released.file("cli/main"), "serve", `${broker.url}?discover`, "--port", "0"]);
  const controller = startController();
  await adjust();
  await soon(() => controller.output).toContain("lacks restMs");
  await expectHeld(15, "OFF");
}, 120_000);
