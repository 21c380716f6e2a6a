/**
 * The thermostat and the server of docs/raspberry-pi.md as real processes: the relay goes off whenever one of them cannot know better.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Neuron, openGanglion } from "../../../src/index.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { freePort } from "../../support/free-port.ts";
import { Relay } from "../../support/relay.ts";
import { quietPlexus } from "../../support/wired.ts";
import { connectDevices, startHouse } from "./house.ts";

const page = readFileSync("docs/raspberry-pi.md", "utf8");
const deviceUrl = /^npx plexo serve "(.*?)"/m.exec(page)[1];
const [thermometer, relay] = ["sensor/cellar/beer", "switch/cellar/chiller"];
const tankA = { temperature: thermometer, cooling: relay };
const thermostat = /^```js\n(.*?)^```/ms.exec(page)[1];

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
async function startCellar(tanks: object) {
  const house = await startHouse();
  await house.announce(thermometer, { stat_t: "tank", unit_of_meas: "°C" });
  await house.announce(relay, { cmd_t: "chiller/set" });
  const commands = await house.record("chiller/set");
  const readings = await (await connectDevices(house.broker)).record("tank");
  const link = await Relay.open();
  link.target = { host: "127.0.0.1", port: house.broker.port };
  // Within the repository, where the program finds its packages.
  const folder = mkdtempSync(resolve("build", "thermostat-"));
  const url = `mqtt://127.0.0.1:${link.address.port}`;
  const adapted = thermostat
    .replace(/tanks = \{.*?^\}/ms, `tanks = ${JSON.stringify(tanks)}`)
    .replace("mesh://", url)
    .replace(/restMs = .*;/, "restMs = 0;");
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
  return {
    ...{ broker: house.broker, link, tank, folder },
    startController: () => start(folder, ["controller.mjs"]),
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

test("the thermostat holds its band, and fails safe", { timeout: 240_000 }, async () => {
  const { broker, link, tank, folder, startController, expectRelay, expectHeld } =
    await startCellar({ A: tankA });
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
  const { broker, tank, folder, startController } = await startCellar(tanks);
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
  expect(gravities.entry("A")?.value).toEqual({ tank: "A", gravity: 1.04817 });
  await soon(() => reports.fresh("A")).toMatchObject(report);

  tank.celsius = 85;
  await soon(() => reports.fresh("A")).toMatchObject({ temperature: null });
}, 120_000);
