// @module-tag long
/**
 * A publisher that falls behind names a remedy, `plexo why` repeats it, and the remedy works. The
 * hosts are network namespaces. Needs Linux and root.
 */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { Finding } from "plexo/network";
import { afterAll, beforeAll, expect, onTestFinished, type TestContext, test } from "vitest";
import { type Host, Lan } from "../../services/interop/epgm/lan.ts";
import { setUpNamespaces } from "../../services/interop/epgm/namespaces.ts";
import { BuiltCommand } from "../../support/cli/command.ts";
import { linesOf } from "../../support/cli/shell.ts";
import { MissingPeer, peersArePromised } from "../../support/set-up/missing-peer.ts";

const run = promisify(execFile);
const member = fileURLToPath(new URL("late-member.mjs", import.meta.url));
const topic = "dev.rig.Frame.bytes";
const [multicast, mesh] = ["multicast://?open", "mesh://?open"];
let command: BuiltCommand;
let missing: MissingPeer | undefined;

beforeAll(async () => {
  try {
    await setUpNamespaces();
    command = new BuiltCommand();
  } catch (error) {
    if (!(error instanceof MissingPeer) || peersArePromised()) throw error;
    missing = error;
  }
});

afterAll(() => command?.remove());

async function openHosts(context: TestContext) {
  if (missing !== undefined) context.skip(missing.message);
  const lan = await Lan.open({ near: ["robot", "desk", "laptop"] });
  onTestFinished(() => lan[Symbol.asyncDispose]());
  for (const host of lan.hosts) await host.ip("route", "add", "default", "dev", "eth0");
  return { robot: lan.host("robot"), desk: lan.host("desk"), laptop: lan.host("laptop") };
}

/** Limits the switch's port that leads to the third host. */
async function limitLink(laptop: Host, rate: string): Promise<void> {
  const port = [
    "-n",
    laptop.namespace.replace(/laptop$/, "switch"),
    "qdisc",
    "add",
    "dev",
    "port0.3",
  ];
  await run("tc", [...port, "root", "tbf", "rate", rate, "burst", "32kb", "latency", "50ms"]);
}

function start(host: Host, ...args: readonly string[]) {
  const [file, ...rest] = host.command([process.execPath, member, ...args]);
  const child = spawn(file, rest, { stdio: ["ignore", "pipe", "inherit"] });
  const closed = once(child, "close");
  const stop = async () => {
    child.kill("SIGKILL");
    await closed;
  };
  onTestFinished(stop);
  const [incidents, agesMs]: [object[], number[]] = [[], []];
  createInterface(child.stdout).on("line", (line) => {
    const { incident, ageMs } = JSON.parse(line);
    if (incident === undefined) agesMs.push(ageMs);
    else incidents.push(incident);
  });
  /** Resolves when 60 further frames in a row were fresh. A late camera never gets there. */
  const keepsUp = async () => {
    agesMs.length = 0;
    const freshCount = () => agesMs.length - 1 - agesMs.findLastIndex((each) => each > 1_000);
    await expect.poll(freshCount).toBeGreaterThanOrEqual(60);
  };
  return { incidents, agesMs, keepsUp, stop };
}

/** Rejects unless `plexo why` exits with 0. */
async function notesAt(host: Host, url: string): Promise<readonly Finding[]> {
  const [file, ...rest] = host.command([
    process.execPath,
    command.main,
    "why",
    topic,
    "--via",
    url,
  ]);
  const findings = linesOf((await run(file, rest)).stdout) as unknown as Finding[];
  return findings.filter(({ cause }) => cause === "queue");
}

function note(remedy: string) {
  const text = expect.stringMatching(/^camera (is|has fallen) behind/);
  return { state: "note", text, remedy: expect.stringContaining(remedy) };
}

test("a blocking camera that does not await is told of its event loop", async (context) => {
  const { robot, desk } = await openHosts(context);
  start(desk, "viewer", multicast);
  const { incidents } = start(robot, "camera", multicast, "unawaited");
  await expect.poll(() => incidents).not.toEqual([]);
  await expect.poll(() => notesAt(desk, multicast)).toMatchObject([note("worker thread")]);
  const message = expect.stringMatching(/event loop.*worker thread, or use mesh:\/\//);
  expect(incidents).toEqual([{ kind: "slow-handler", message }]);
});

test.for([
  ["a worker thread", multicast, "worker"],
  ["an awaited transmit", multicast, "blocking"],
  ["a mesh", mesh, "unawaited"],
] as const)("that camera keeps up with %s", async ([, url, driver], context) => {
  const { robot, desk } = await openHosts(context);
  const viewer = start(desk, "viewer", url);
  const camera = start(robot, "camera", url, driver);
  await viewer.keepsUp();
  expect(await notesAt(desk, url)).toEqual([]);
  expect(camera.incidents).toEqual([]);
});

test("a receiver that slows the others is named, and stopping it helps", async (context) => {
  const { robot, desk, laptop } = await openHosts(context);
  // Repairs or a lowered rate then leave less than the camera needs.
  await limitLink(laptop, "18mbit");
  const viewer = start(desk, "viewer", multicast);
  const { incidents } = start(robot, "camera", `${multicast}&bitsPerSecond=32000000`, "timer");
  await viewer.keepsUp();
  const slow = start(laptop, "tool", multicast);
  await expect.poll(() => incidents).not.toEqual([]);
  const remedy = `stop the receiver at ${laptop.address}`;
  await expect.poll(() => notesAt(desk, multicast)).toMatchObject([note(remedy)]);
  await slow.stop();
  await viewer.keepsUp();
  expect(await notesAt(desk, multicast)).toEqual([]);
  expect(incidents).toMatchObject([{ kind: "slow-subscriber", remote: laptop.address }]);
  expect(viewer.incidents).toEqual([]);
});

test("why names the remedy for a slow TCP link", async (context) => {
  const { robot, desk, laptop } = await openHosts(context);
  await limitLink(laptop, "5mbit");
  const { agesMs } = start(laptop, "viewer", mesh);
  start(robot, "camera", mesh, "worker");
  await expect.poll(() => agesMs).not.toEqual([]);
  const remedy = expect.stringContaining("if its link is slow, await transmit, or send less");
  await expect
    .poll(() => notesAt(desk, mesh))
    .toContainEqual(expect.objectContaining({ state: "note", remedy }));
});
