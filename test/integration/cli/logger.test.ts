/** The catch-up of `plexo serve` and `plexo record`, with real files and sockets. */
import { rmSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Neuron, openGanglion, Plexus } from "../../../src/index.ts";
import { systemClock } from "../../../src/io/clock.ts";
import { Logger } from "../../../src/record/catch-up/logger.ts";
import { createRecorder } from "../../../src/record/index.ts";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { freePort } from "../../support/free-port.ts";
import { numbersBelow, plexusOn } from "../../support/history.ts";
import { readLog } from "../../support/logged-events.ts";
import { namespace } from "../../support/neurons.ts";

/** An age is too low by its time in transit, so a message from just before a log may count as part of it. */
async function aMinuteAgo(send: () => Promise<void>): Promise<void> {
  const wallClock = vi.spyOn(Date, "now").mockReturnValue(Date.now() - 60_000);
  await send().finally(() => wallClock.mockRestore());
  const clock = vi.spyOn(systemClock, "nowMs").mockImplementation(() => performance.now() + 60_000);
  onTestFinished(() => clock.mockRestore());
}

async function setUp(options = {}) {
  const codec = jsonCodec(z.object({ n: z.number() }));
  const Count = new Neuron("Count", namespace, codec, { historyMs: 3_600_000, ...options });
  const [port, file] = [await freePort(), makeFolder()];
  const url = `ws://127.0.0.1:${port}`;
  const sensor = await plexusOn(`${url}?bind`);
  const path = file("log.mcap");
  const send = async (first: number, below: number) => {
    for (let n = first; n < below; n++) await sensor.transmit(Count, { n });
  };
  const start = async (loggerOptions = {}) => {
    const [shown, warnings] = [[], []];
    const plexus = new Plexus({ visibility: "hidden", watches: "messages", lingerMs: 20 });
    const logger = new Logger(plexus, {
      waitsForDisk: false,
      onEvent: (event) => event.role === "message" && shown.push(event.sequence),
      onWarning: (text) => warnings.push(text),
      ...loggerOptions,
    });
    const recorder = await createRecorder({ path, totalBytesMax: 1e8, onWarning() {} });
    const stop = () => logger.close().then(() => Promise.all([recorder.close(), plexus.close()]));
    onTestFinished(stop);
    await logger.start(recorder);
    plexus.infuse(await openGanglion(url));
    await logger.monitor.ready;
    return { shown, warnings, recorder, stop, plexus, logger };
  };
  /** Runs a log until it has the numbers 0 and 1. */
  const logFirst = async () => {
    await aMinuteAgo(() => send(-3, 0));
    const { shown, stop } = await start();
    await send(0, 2);
    await expect.poll(() => shown).toEqual([3, 4]);
    await stop();
  };
  const read = () => readLog(path, Count.name);
  return { topic: Count.name, url, path, file, send, start, logFirst, read, sensor };
}

test("serve fetches what was sent while it was down, and its console has that too", async () => {
  const { topic, url, path, send, logFirst, read } = await setUp({ keep: true });
  await logFirst();
  await send(2, 50);
  const served = await startServe([url, "--log", path, "--max-size", "100MB"]);
  await expect.poll(read).toMatchObject({ numbers: numbersBelow(50), losses: [] });
  expect((await read()).messages.filter(({ schema }) => schema === undefined)).toEqual([]);
  expect(await served.json(`/state/${topic}`)).toMatchObject({ entries: [{ value: { n: 49 } }] });
  const listed = async () => {
    const { messages } = await served.call("messages", { topic, limit: 100 });
    return messages.map(({ content }) => JSON.parse(content.json).n).filter((n) => n >= 0);
  };
  await expect.poll(async () => (await listed()).sort((a, b) => a - b)).toEqual(numbersBelow(50));
});

test.for(["transport", "monitor"])(
  "drops in the %s are a loss once the sender has closed",
  async (place) => {
    const { topic, sensor, send, start, read } = await setUp();
    const { shown, plexus, logger } = await start();
    await send(0, 1);
    await expect.poll(() => shown).toEqual([0]);
    await sensor.close();
    const loss = { kind: "loss", topic, count: 3, reason: "queue-full" } as const;
    if (place === "transport")
      plexus.internals.obtainSynapse(topic).dropped(loss.reason, loss.count);
    else logger.monitor.queue.push({ ...loss, timeMs: logger.monitor.nowMs, isOfMonitor: true });
    await expect.poll(read).toMatchObject({ losses: [loss] });
  },
);

test("the snapshot of an undescribed sender counts as a reading, unless it is the server's client", async () => {
  const { topic, send, start } = await setUp({ keep: true });
  const events = [];
  const { logger } = await start({
    isOwnClient: (id) => id === "client",
    onEvent: (event) => events.push(event),
  });
  const roleOf = (id) => events.find(({ role, sender }) => role && sender === id)?.role;
  await send(0, 1);
  await expect.poll(() => events.some(({ kind, sender }) => kind === "type" && sender)).toBe(true);
  const { nowMs: timeMs, queue } = logger.monitor;
  const snapshot = { kind: "message", role: "snapshot", topic, sequence: 1, ageMs: 0 } as const;
  for (const sender of ["client", "program"])
    queue.push({ ...snapshot, sender, timeMs, sentAtMs: timeMs, payload: Buffer.from('{"n":1}') });
  await expect.poll(() => roleOf("program")).toBeDefined();
  expect([roleOf("client"), roleOf("program")]).toEqual(["snapshot", "message"]);
});

test("expired messages are one loss", async () => {
  const { send, start, logFirst, read } = await setUp({ historyMs: 100 });
  await logFirst();
  await send(2, 9);
  await sleep(200);
  await start();
  await expect.poll(read).toMatchObject({ losses: [{ count: 7, sequences: [5, 11] }] });
});

test.each([
  ["missing", rmSync, 0],
  ["damaged", (path) => writeFileSync(path, '{"sources":[1]}'), 1],
])("with a %s checkpoint, the log continues from its end", async (_, spoil, warningCount) => {
  const { file, send, start, logFirst, read } = await setUp();
  await logFirst();
  await send(2, 9);
  spoil(file("log.sequences.json"));
  const { warnings } = await start();
  await expect.poll(read).toMatchObject({ numbers: numbersBelow(9), losses: [] });
  expect(warnings).toHaveLength(warningCount);
});

test("messages for which the disk is too slow are shown at once, and logged later", async () => {
  const { send, start, logFirst, read } = await setUp();
  await logFirst();
  const { shown, recorder } = await start();
  const [write, drained] = [recorder.write.bind(recorder), recorder.drained.bind(recorder)];
  let resume: () => void;
  const stall = new Promise<void>((resolve) => (resume = resolve));
  Object.assign(recorder, { write: (event) => write(event) ?? stall, drained: () => stall });
  await send(2, 9);
  await expect.poll(() => shown).toHaveLength(7);
  Object.assign(recorder, { write, drained });
  resume();
  await expect.poll(read).toMatchObject({ numbers: numbersBelow(9), losses: [] });
  expect((await read()).messages.at(-1).isFetched).toBe(true);
  expect(shown).toHaveLength(7);
});
