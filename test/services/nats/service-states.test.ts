/** The states in a stream's service: through clients and HTTP, and after an upgrade from the previous release. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { RunningCommand } from "../../support/cli/command.ts";
import { makeFolder } from "../../support/console/running-serve.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { numbersBelow, plexusOn } from "../../support/history.ts";
import { readLog } from "../../support/logged-events.ts";
import { installPreviousRelease } from "../../support/previous-release.ts";
import { openPython } from "../python-formats/peer.ts";
import { manage } from "./brewery.ts";
import { startReplica, startStream } from "./settings-site.ts";

const Flag = new Neuron("Flag", "shop", jsonCodec(), { keep: "name" });

async function openShop() {
  const { nats, url } = await startStream();
  const manager = await manage(nats.address);
  const sender = await plexusOn(url);
  await sender.ready(Flag);
  return {
    url,
    send: async (numbers: readonly number[]) => {
      for (const n of numbers) await sender.transmit(Flag, { name: "a", n }, { confirm: true });
    },
    consumersOf: async (service: string) =>
      (await manager.consumers.list("SITE").next()).filter(({ name }) => name.startsWith(service)),
  };
}

function start(args: readonly string[]) {
  const command = new RunningCommand(args, {});
  endWithUs(command.child);
  const stop = () => (command.child.kill("SIGTERM"), command.exitCode);
  onTestFinished(async () => void (await stop()));
  return { lines: () => command.stdout.lines, stop };
}

test("the states of a server's clients take no job of its service", async () => {
  const { url, send } = await openShop();
  const python = await openPython();
  const replica = await startReplica(`${url}&service=api`, { types: [Flag] });
  const request = replica.openGateway();
  const startWorker = async () => {
    const plexus = await plexusOn(`${url}&service=api`);
    await plexus.react(Flag, ({ n }) => void handled.push(n)).ready;
    return plexus;
  };
  const handled: number[] = [];
  const worker = await startWorker();
  await send([0]);

  const state = replica.page.state(Flag);
  const seen: number[] = [];
  await replica.page.react(Flag, ({ n }) => void seen.push(n), { kept: true }).ready;
  const code = `
import sys, time
from plexo_connect import *
client = connect_blocking(sys.argv[1])
flags = client.state(Neuron("Flag", "shop", dict, keep="name"))
while True:
    print((flags.fresh("a") or {}).get("n"))
    time.sleep(0.1)`;
  const { output } = python.start("-c", code, replica.url);
  const shown = async () => [
    state.fresh("a")?.n,
    Number(output.stdout.split("\n").at(-2)),
    (await request("GET", `/state/${Flag.name}/a`)).value?.n,
  ];
  await expect.poll(shown).toEqual([0, 0, 0]);

  await send(numbersBelow(50).slice(1));
  await expect.poll(shown).toEqual([49, 49, 49]);
  await expect.poll(() => handled).toEqual(numbersBelow(50));
  await worker.close({ lingerMs: Infinity });
  await send(numbersBelow(100).slice(50));
  await expect.poll(shown).toEqual([99, 99, 99]);
  await startWorker();
  await expect.poll(() => handled).toEqual(numbersBelow(100));
  await expect.poll(() => seen).toEqual(numbersBelow(100));
});

const member = `
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
const Flag = new Neuron("Flag", "shop", jsonCodec(), { keep: "name" });
const plexus = await Plexus.open(process.argv[2]);
process.on("SIGTERM", () => plexus.close({ lingerMs: 60_000 }).then(() => process.exit()));
const flags = plexus.state(Flag);
if (process.argv[3]) await plexus.react(Flag, ({ n }) => console.log("job", n)).ready;
setInterval(() => console.log("state", flags.fresh("a")?.n), 100);
`;

test("a worker, a state and a log of the previous release go on where they were", async () => {
  const { url, send, consumersOf } = await openShop();
  mkdirSync(".cache", { recursive: true });
  const [previous, current] = ["previous-", "current-"].map((name) => {
    const folder = mkdtempSync(resolve(".cache", name));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    writeFileSync(join(folder, "member.js"), member);
    return folder;
  });
  installPreviousRelease(previous);
  const log = makeFolder()("log.mcap");
  const jobs: number[] = [];

  /** Runs the programs, which must reach `last` with the messages that wait and those of `numbers`. */
  async function run(folder: string, root: string, numbers: readonly number[]): Promise<void> {
    const worker = start([join(folder, "member.js"), `${url}&service=worker`, "handles"]);
    const reader = start([join(folder, "member.js"), `${url}&service=reader`]);
    const record = ["record", ">", "--via", `${url}&service=log`, "-o", log, "--max-size", "1GB"];
    const logger = start([join(root, "dist/cli/main.js"), ...record]);
    await expect.poll(() => consumersOf("log")).not.toEqual([]);
    await expect.poll(() => consumersOf("worker")).not.toEqual([]);
    await send(numbers);
    const last = numbers.at(-1);
    await expect.poll(worker.lines).toContain(`job ${last}`);
    for (const { lines } of [worker, reader]) await expect.poll(lines).toContain(`state ${last}`);
    await expect.poll(async () => (await readLog(log, Flag.name)).numbers).toContain(last);
    await Promise.all([worker.stop(), reader.stop(), logger.stop()]);
    jobs.push(...worker.lines().flatMap((line) => line.match(/(?<=job )\d+/)?.map(Number) ?? []));
  }

  const numbers = numbersBelow(50);
  await run(previous, join(previous, "node_modules/plexo"), numbers.slice(0, 10));
  expect(await consumersOf("reader")).toHaveLength(1);
  for (const from of [10, 30]) {
    await send(numbers.slice(from, from + 10));
    await run(current, ".", numbers.slice(from + 10, from + 20));
  }
  expect(jobs).toEqual(numbers);
  expect(await readLog(log, Flag.name)).toMatchObject({ numbers, losses: [] });
});
