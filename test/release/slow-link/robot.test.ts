/**
 * A robot on a link of 10 Mbit/s sends 24 Mbit/s of images, and emergency stops. Needs Linux and root.
 * Unlike other tests, these limit real time, because that is the promise.
 */
import process from "node:process";
import { expect, type TestContext, test } from "vitest";
import { LineProgram } from "../../services/interop/line-program.ts";
import { Site } from "../mesh/site.ts";
import {
  oneTransport,
  recipeAt,
  recorderProgram,
  robotProgram,
  stationProgram,
} from "./programs.ts";

interface Line {
  readonly event: string;
  readonly delayMs?: number;
  readonly message?: string;
}

class Program extends LineProgram<Line> {
  readonly #lines: Line[] = [];

  constructor(context: TestContext, site: Site, host: string, source: string) {
    const node = [process.execPath, "--input-type=module", "--eval", source];
    super(host, site.lan.host(host).command(["env", "-u", "PLEXO_KEY", ...node]), 90_000);
    context.onTestFinished(() => this.kill());
  }

  linesOf(event: string): Line[] {
    return this.#lines.filter((line) => line.event === event);
  }

  /** Resolves with the first `count` lines of an event. */
  async first(count: number, event: string): Promise<Line[]> {
    await this.until(`to print ${count} of ${event}`, () => this.linesOf(event).length >= count);
    return this.linesOf(event).slice(0, count);
  }

  async longestDelayMs(count: number, event: string): Promise<number> {
    return Math.max(...(await this.first(count, event)).map(({ delayMs }) => Number(delayMs)));
  }

  protected override take(line: Line): void {
    this.#lines.push(line);
  }

  protected override facts(): readonly string[] {
    return this.#lines.flatMap(({ message }) => message ?? []);
  }
}

async function openSite(context: TestContext, link: "slow" | "fast") {
  const site = await Site.open(context, { near: ["robot", "station"] });
  const limit = "tc qdisc add dev eth0 root tbf rate 10mbit burst 64kb latency 50ms";
  if (link === "slow") for (const host of ["robot", "station"]) await site.sh(host, limit);
  const start = (host: string, source: string) => new Program(context, site, host, source);
  return { site, start };
}

/** The URLs of the robot and the station. */
const urls = {
  mesh: () => ["mesh://?open", "mesh://?open"],
  pair: (port) => [`pair://10.77.0.1:${port}?bind`, `pair://10.77.0.1:${port}`],
  pubsub: (port) => [
    `pubsub://10.77.0.1:${port}?peers=10.77.0.2:${port}`,
    `pubsub://10.77.0.2:${port}?peers=10.77.0.1:${port}`,
  ],
} satisfies Record<string, (port: number) => [string, string]>;

/** Enough for every default send queue but a pair's to fill. */
const seconds = 20;

async function expectIncident(site: Site, robot: Program): Promise<void> {
  const [incident] = await robot.first(1, "slow-subscriber");
  const afterSeconds = robot.linesOf("image-sent").length / 10;
  site.print(`after ${afterSeconds} s: ${incident?.message}`);
  expect(incident?.message).toMatch(/dev\.rig\.Image.*handler.*link.*"Slow links" in docs\/guide/);
  expect(afterSeconds).toBeLessThan(10);
}

async function expectPromptCommands(site: Site, robot: Program, station: Program): Promise<void> {
  const count = 2 * seconds;
  const delaysMs = {
    stop: await station.longestDelayMs(count, "stop"),
    halt: await robot.longestDelayMs(count, "halt"),
    reply: await station.longestDelayMs(count, "reply"),
  };
  site.print(`the longest delays in ms: ${JSON.stringify(delaysMs)}`);
  expect(Math.max(...Object.values(delaysMs))).toBeLessThan(500);
  // The first request also discovers the responder, but must not wait for 2 s of images.
  expect(await station.longestDelayMs(1, "first-reply")).toBeLessThan(1_500);
  // At most the newest one is under way.
  expect(robot.linesOf("stop-sent").length - station.linesOf("stop").length).toBeLessThan(2);
  expect(station.linesOf("halt-sent").length - robot.linesOf("halt").length).toBeLessThan(2);
  expect(station.linesOf("ask-failed")).toEqual([]);
  expect(robot.linesOf("slow-subscriber")).toEqual([]);
}

test.concurrent.for(["mesh", "pair", "pubsub"] as const)(
  "on one %s, stops are late, and the incident soon names the recipe",
  async (transport, context) => {
    const { site, start } = await openSite(context, "slow");
    const [robotUrl, stationUrl] = urls[transport](7000);
    const robot = start("robot", oneTransport(robotUrl) + robotProgram(1));
    const station = start("station", oneTransport(stationUrl) + stationProgram());
    await expectIncident(site, robot);
    expect(await station.longestDelayMs(8, "stop")).toBeGreaterThan(2_000);
    const haltMs = await robot.longestDelayMs(8, "halt");
    site.print(`a stop towards the robot takes up to ${haltMs} ms`);
  },
);

test.concurrent("the incident also names the recipe for a passive subscriber", async (context) => {
  const { site, start } = await openSite(context, "slow");
  const robot = start("robot", oneTransport("mesh://?open") + robotProgram(1));
  start("robot", oneTransport("mesh://?open") + stationProgram());
  start("station", oneTransport("mesh://?open", { watches: "messages" }) + recorderProgram);
  await expectIncident(site, robot);
});

test("for a slow handler, the incident's other remedy works", async (context) => {
  const { site, start } = await openSite(context, "fast");
  const blocked = start("robot", oneTransport("mesh://before?open") + robotProgram(1));
  start("station", oneTransport("mesh://before?open") + stationProgram(500, "block"));
  const robot = start("robot", oneTransport("mesh://after?open") + robotProgram(1));
  const station = start("station", oneTransport("mesh://after?open") + stationProgram(500));
  await expectIncident(site, blocked);
  await expectPromptCommands(site, robot, station);
});

test("with the recipe, commands are prompt, and a fast link keeps the full rate", async (context) => {
  const { site, start } = await openSite(context, "slow");
  const recipe = recipeAt("mesh://?open", "mesh://video?open");
  const robot = start("robot", recipe + robotProgram(2));
  const recorder = start("robot", recipe + recorderProgram);
  const station = start("station", recipe + stationProgram());
  await expectPromptCommands(site, robot, station);
  const sentCount = robot.linesOf("image-sent").length;
  expect(sentCount).toBeGreaterThanOrEqual(10 * seconds);
  expect(sentCount - recorder.linesOf("image").length).toBeLessThan(3);
  site.print(
    `images on the slow link: up to ${await station.longestDelayMs(3 * seconds, "image")} ms old`,
  );
});

test.concurrent.for(["pair", "pubsub"] as const)(
  "the recipe works on %s with a second port",
  async (transport, context) => {
    const { site, start } = await openSite(context, "slow");
    const [main, video] = [urls[transport](7000), urls[transport](7001)];
    const robot = start("robot", recipeAt(main[0], video[0]) + robotProgram(1));
    const station = start("station", recipeAt(main[1], video[1]) + stationProgram());
    await expectPromptCommands(site, robot, station);
    await station.first(3 * seconds, "image");
  },
);
