/** docs/raspberry-pi.md as it is written, from the packed package, on two hosts with Wi-Fi between them. Only durations are shorter. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import process from "node:process";
import { Reading } from "plexo/mqtt";
import { createRecorder } from "plexo/record";
import { expect, onTestFailed, onTestFinished, test } from "vitest";
import { EmptyProject } from "../../services/package/empty-project.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";
import { setUpAlerting } from "../../support/set-up/prometheus.ts";
import { pythonClientEnv, setUpPythonClient } from "../../support/set-up/python-client.ts";
import { Site } from "../mesh/site.ts";

const page = readFileSync("docs/raspberry-pi.md", "utf8");
const blockOf = (language: string, index = 0) =>
  [...page.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, "gms"))][index][1];
const commandOf = (begin: string) => page.split("\n").find((line) => line.startsWith(begin));
const shortened = (text: string) =>
  text.replace(/\b(?:15|30)s\b/g, "1s").replace(/\b[15]m\b/g, "3s");
const [thermometer, relay] = ["thermometer", "relay"].map(
  (name) => new RegExp(`${name}: "(.*?)"`).exec(page)[1],
);
const hourMs = 3_600_000;

/** What an earlier run has left: a reading for each hour of the last week. */
async function writeLastWeek(path: string) {
  const recorder = await createRecorder({ path, totalBytesMax: 1e9 });
  const [sender, topic, startMs] = ["00000000000000a1", Reading.name, Date.now() - 168 * hourMs];
  const { notation, text } = Reading.codec.schema;
  const kept = { hasKeys: true, keyField: "entity", isDurable: false, keyCount: 1 };
  const value = { entity: thermometer, name: "tank", platform: "sensor", value: 7.5, unit: "°C" };
  const message = { kind: "message", role: "message", topic, sender, key: thermometer };
  const events = [
    {
      kind: "program",
      timeMs: startMs,
      id: sender,
      name: "plexo serve",
      host: "pi",
      status: "running",
    },
    { kind: "type", timeMs: startMs, topic, sender, schema: { notation, text }, kept },
    ...Array.from({ length: 168 }, (_, sequence) => ({
      ...{ ...message, sequence, timeMs: startMs + sequence * hourMs },
      payload: Buffer.from(JSON.stringify(value)),
    })),
  ];
  for (const event of events) await recorder.write(event);
  await recorder.close();
}

test("a brewery on a Raspberry Pi", { timeout: 900_000 }, async (context) => {
  const site = await Site.open(context, { near: ["pi", "laptop"] });
  await site.makeWireless(300, 0.1);
  const [mosquitto, alerting, { python }] = [
    await setUpMosquitto(),
    await setUpAlerting(),
    await setUpPythonClient(),
  ];
  const projects = { pi: await EmptyProject.withPlexo(), laptop: await EmptyProject.withPlexo() };
  for (const project of Object.values(projects))
    onTestFinished(() => project[Symbol.asyncDispose]());
  const { pi, laptop } = projects;
  await pi.link(["zod", "mqtt"]);
  const address = site.lan.host("pi").address;
  const sh = (host: keyof typeof projects, script: string) =>
    site.sh(
      host,
      `cd ${projects[host].folder}; export NO_PROXY="*" PLEXO_KEY=$PWD/brewery.key; ${script}`,
    );

  /** Starts a program on a host. */
  const start = (command: readonly string[], env = {}, host: keyof typeof projects = "pi") => {
    const [file, ...args] = site.lan.host(host).command(command as [string]);
    const child = spawn(file, args, {
      cwd: projects[host].folder,
      env: { PATH: process.env.PATH, ...env },
    });
    endWithUs(child);
    const ended = once(child, "close");
    const running = { child, output: "", kill: () => (child.kill("SIGKILL"), ended) };
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (text) => (running.output += text));
    onTestFailed(() => console.log(command.join(" "), running.output.slice(-3_000)));
    onTestFinished(running.kill);
    return running;
  };
  /** Runs a unit's command with its environment, as systemd would. */
  const startUnit = (name: string) => {
    const unit = readFileSync(pi.path(name), "utf8");
    const setting = (key: string) => new RegExp(`^${key}=(.*)$`, "m").exec(unit)[1];
    expect(setting("WorkingDirectory")).toBe(pi.folder);
    return start(["sh", "-c", `exec env ${setting("Environment")} ${setting("ExecStart")}`]);
  };
  const startBroker = () => start([mosquitto.file], mosquitto.env);

  await sh("pi", commandOf("npx plexo keygen"));
  await writeLastWeek(pi.path("log.mcap"));
  await pi.write("thermostat.mjs", blockOf("js").replace(/restMs = .*;/, "restMs = 2_000;"));
  await sh(
    "pi",
    `${shortened(commandOf("npx plexo serve").replace("=15m", "=4s"))} --print-unit > plexo.service`,
  );
  const unit = blockOf("ini").replaceAll("/home/pi/brewery", pi.folder);
  await pi.write("thermostat.service", unit.replace("/usr/bin/node", process.execPath));
  expect(
    await sh(
      "pi",
      "! command -v systemd-analyze >/dev/null || systemd-analyze verify ./plexo.service ./thermostat.service 2>&1",
    ),
  ).toBe("");

  const devices = start([
    process.execPath,
    resolve("build/test/release/raspberry-pi/devices.js"),
    thermometer,
    relay,
  ]);
  /** Waits until the last line about `what` has this word. */
  const expectLast = async (what: string, word: string) => {
    const lines = () => devices.output.match(new RegExp(`(?<=^${what} ).*`, "gm"));
    await expect.poll(() => lines()?.at(-1)).toBe(word);
  };
  let [server, thermostat] = [startUnit("plexo.service"), startUnit("thermostat.service")];
  await expect.poll(() => server.output).toContain("no connection yet");
  let broker = startBroker();
  await expectLast("chiller", "OFF");

  // The laptop finds the Pi, but only with the key.
  await site.sh(
    "laptop",
    `cp -p ${pi.path("brewery.key")} ${pi.path("read.token")} ${laptop.folder}`,
  );
  await expect
    .poll(() => sh("laptop", commandOf("npx plexo nodes")))
    .toMatch(/^(?=.*plexo serve)(?=.*thermostat)/s);
  expect(await sh("laptop", `PLEXO_KEY= ${commandOf("npx plexo nodes")} || true`)).not.toContain(
    "thermostat",
  );
  expect(await sh("laptop", commandOf("npx plexo ask"))).toContain('"celsius":9');
  await expectLast("chiller", "ON");

  await laptop.write("script.py", blockOf("python").replace("raspberrypi.local", address));
  const setPoint = () =>
    sh("laptop", `PYTHONPATH=${pythonClientEnv.PYTHONPATH} ${python} script.py`).then((text) =>
      text.trim(),
    );
  expect(await setPoint()).toBe("tank='A' celsius=9.0");

  for (const name of ["prometheus.yml", "alertmanager.yml"])
    await pi.write(name, shortened(readFileSync(`examples/prometheus/${name}`, "utf8")));
  await pi.write("rules.yml", shortened(blockOf("yaml")));
  copyFileSync(pi.path("read.token"), pi.path("plexo.token"));
  start([
    ...alerting.alertmanager,
    "--config.file=alertmanager.yml",
    "--cluster.listen-address=",
    "--storage.path=.",
  ]);
  start([
    alerting.prometheus,
    "--config.file=prometheus.yml",
    "--storage.tsdb.path=data",
    "--rules.alert.resend-delay=1s",
  ]);
  devices.child.stdin.write("15\n");
  await expectLast("TooWarm", "firing");

  // With the short durations, the others may fire before Prometheus has found its target.
  await expect
    .poll(() => sh("pi", "curl -sf 127.0.0.1:9090/api/v1/alerts"))
    .not.toMatch(/Silent|Down/);
  devices.output = "";

  devices.child.stdin.write("dead\n");
  await expectLast("chiller", "OFF");
  await expectLast("ThermometerSilent", "firing");
  devices.child.stdin.write("12\n");
  await expectLast("chiller", "ON");
  await expectLast("ThermometerSilent", "resolved");

  devices.child.stdin.write("deaf\n");
  await expectLast("relay", "deaf");
  await thermostat.kill();
  await expectLast("DeviceDiffers", "firing");
  devices.child.stdin.write("listening\n");
  await expectLast("chiller", "OFF");
  await expectLast("ThermostatDown", "firing");
  expect(await setPoint()).toBe("None");
  thermostat = startUnit("thermostat.service");
  await expectLast("chiller", "ON");

  await laptop.link(["zod"]);
  await laptop.write("probe", "4000\n");
  // The test must know which readings the sensor has sent.
  const printing = "plexus.react(Air, ({ celsius }) => console.log(`sent ${celsius}`));";
  await laptop.write("sensor.mjs", blockOf("js", 1).replace(/"\/sys\/.*"/, '"probe"') + printing);
  const sensor = start(
    [process.execPath, "sensor.mjs"],
    { PLEXO_KEY: laptop.path("brewery.key") },
    "laptop",
  );
  await expect.poll(() => sensor.output).toContain("sent 4");

  // A power cut, after which the thermometer is slow to report.
  devices.child.stdin.write("dead\n");
  await Promise.all([server, thermostat, broker].map((each) => each.kill()));
  for (const celsius of [5, 6]) {
    await laptop.write("probe", `${celsius * 1_000}\n`);
    await expect.poll(() => sensor.output).toContain(`sent ${celsius}`);
  }
  [thermostat, server, broker] = [
    startUnit("thermostat.service"),
    startUnit("plexo.service"),
    startBroker(),
  ];
  await expectLast("chiller", "OFF");
  await expect.poll(setPoint).toBe("tank='A' celsius=9.0");
  devices.child.stdin.write("11\n");
  await expectLast("chiller", "ON");
  for (const alert of ["ThermometerSilent", "ThermostatDown", "TooWarm", "DeviceDiffers"])
    await expectLast(alert, "resolved");

  const input = { topic: Reading.name, field: "value", spanMs: 169 * hourMs, bucketCount: 10_000 };
  await laptop.write("query.json", JSON.stringify([{ name: "plot", input }]));
  const curl = `curl -sf -H "Authorization: Bearer $(cat read.token)" -d @query.json ${address}:5590/api`;
  const plotted = async () =>
    JSON.parse(await sh("laptop", curl))[0].output.lines.flatMap(({ values }) => values);
  await expect.poll(plotted).toEqual(expect.arrayContaining([7.5, 15, 11]));
  const air = { ...input, topic: "dev.brewery.Air.json", field: "celsius", spanMs: hourMs };
  await laptop.write("query.json", JSON.stringify([{ name: "plot", input: air }]));
  await expect.poll(plotted).toEqual(expect.arrayContaining([4, 5, 6]));
  expect(await sh("pi", `${commandOf("npx plexo export")} 2>&1`)).toContain("temperatures.xlsx");
});
