// @module-tag long
/** The commands' hints about meshes, and the container recipe. Needs Linux and root. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import process from "node:process";
import { expect, type TestContext, test } from "vitest";
import type { Host } from "../../services/interop/epgm/lan.ts";
import { Site } from "./site.ts";

const patiently = { timeout: 45_000 };
const topic = "dev.brewery.Reading.json";
const plexo = `"${process.execPath}" "${resolve("dist/cli/main.js")}"`;
const example = (name: string) => `"${process.execPath}" build/examples/deployment/${name}.js`;

/** Runs a script with its own mounts. Its last command must use `exec`. */
function start(context: TestContext, host: Host, script: string) {
  const [file, ...args] = host.command(["unshare", "--mount", "sh", "-ec", script]);
  const env = { ...process.env, PLEXO_VIA: undefined, PLEXO_KEY: undefined };
  const child = spawn(file, args, { env });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  const ended = once(child, "close").then(() => output);
  const stop = async (): Promise<void> => {
    child.kill();
    await ended;
  };
  context.onTestFinished(stop);
  const prints = async (text: string) => {
    await expect.poll(() => output, { ...patiently, message: script }).toContain(text);
  };
  return { ended, stop, prints };
}

test("each command that is alone on the default transport names the mesh", async (context) => {
  const site = await Site.open(context, { near: ["a"] });
  const host = site.lan.host("a");
  const folder = dirname(site.makeKey());
  const run = (args: string) => start(context, host, `cd "${folder}"; exec ${plexo} ${args}`);
  const startSensor = (url: string) =>
    start(context, host, `PLEXO_VIA=${url} exec ${example("sensor")}`).prints("sent 1");
  await startSensor("mesh://cellar");
  await run(`record ${topic} --count 1 -o one.mcap --via mesh://cellar`).ended;
  for (const args of [
    `echo ${topic}`,
    `send ${topic} 1 --wait 100ms`,
    `ask ${topic} 1 --timeout 100ms`,
    `answer ${topic} -- cat`,
    `hz ${topic}`,
    `record ${topic} --for 100ms -o none.mcap`,
    "play one.mcap --live",
    "ls",
  ]) {
    const command = run(args);
    await command.prints("--via mesh://cellar");
    await command.stop();
  }
  expect(await run(`echo ${topic} --for 100ms --quiet`).ended).not.toContain("mesh");
  await startSensor("mesh://");
  expect(await run(`echo ${topic} --count 10`).ended).not.toContain("mesh");
});

test("only a command that may use the network names a mesh on another host", async (context) => {
  const site = await Site.open(context, { near: ["a", "b"] });
  const sensor = `PLEXO_VIA="mesh://cellar?open" exec ${example("sensor")}`;
  await start(context, site.lan.host("a"), sensor).prints("sent 1");
  const run = (args: string) => start(context, site.lan.host("b"), `exec ${plexo} ${args}`).ended;
  expect(await run("ls")).not.toContain("cellar");
  const [, suggested] = /use: npx plexo (.*)/.exec(await run('ls --via "mesh://?open"')) ?? [];
  expect(suggested).toBe('ls --via "mesh://cellar?open"');
  expect(await run(`${suggested}`)).toContain(topic);
});

test.for(["mesh://cellar", "multicast://"])(
  "commands print how to reach %s on their host",
  async (url, context) => {
    const site = await Site.open(context, { near: ["a"] });
    await site.sh("a", "ip route add default dev eth0");
    const host = site.lan.host("a");
    const run = (args: string) => start(context, host, `exec ${plexo} ${args}`).ended;
    await start(context, host, `PLEXO_VIA="${url}" exec ${example("sensor")}`).prints("sent 1");
    for (const command of ["ls", "doctor"]) {
      const [, suggested] = /use: npx plexo (.*)/.exec(await run(command)) ?? [];
      expect(suggested, `plexo ${command}`).toContain(url);
      expect(await run(`${suggested}`), `plexo ${command}`).toContain(topic);
    }
    expect(await run(`echo ${topic} --for 100ms`)).toContain(`--for 100ms --via ${url}`);
    const findings = await run(`why ${topic}`);
    expect(findings).toContain(url);
    expect(findings).not.toContain("VLAN");
  },
);

test("why names a public address only if the mesh has no key", async (context) => {
  const site = await Site.open(context, { near: ["a"] });
  await site.sh("a", "ip address add 203.0.113.1/24 dev eth0");
  const why = (url: string) =>
    start(context, site.lan.host("a"), `exec ${plexo} why ${topic} --via "${url}"`).ended;
  expect(await why("mesh://?open")).toContain("public address 203.0.113.1");
  expect(await why(`mesh://?key=${site.makeKey()}`)).not.toContain("public address");
});

test("routed containers meet by one name and a mounted key", async (context) => {
  const site = await Site.open(context, { near: ["sensor"], far: ["logger"] });
  const compose = readFileSync("examples/deployment/compose.mesh.yaml", "utf8");
  const [url, keyPath = "", alias] = [
    /PLEXO_VIA: "(.*)"/,
    /PLEXO_KEY: (.*)/,
    /aliases: \[(.*)\]/,
  ].map((pattern) => pattern.exec(compose)?.[1]);
  const key = site.makeKey();
  const container = (name: string, command = example(name)) =>
    start(
      context,
      site.lan.host(name),
      `mount -t tmpfs secrets /run
      install -D -m 444 "${key}" ${keyPath}
      printf '%s ${alias}\\n' 10.77.0.1 10.77.1.1 > /run/hosts
      mount --bind /run/hosts /etc/hosts
      mount -o remount,bind,ro /run
      PLEXO_VIA="${url}" PLEXO_KEY=${keyPath} exec ${command}`,
    );
  await container("sensor").prints("sent 1");
  const logger = container("logger");
  await logger.prints("°C");
  expect(await container("logger", `${plexo} ls`).ended).toContain(topic);
  await logger.stop();
  expect(await logger.ended).toMatch(/^(?:reading .*\n)+$/);
  await container("logger").prints("°C");
});
