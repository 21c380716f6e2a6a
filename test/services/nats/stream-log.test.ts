/** `plexo serve` and `plexo record` as a service of a stream. */
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { connect } from "@nats-io/transport-node";
import { expect, onTestFinished, test } from "vitest";
import { NatsGanglion } from "../../../src/brokers/nats/index.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Neuron, Plexus } from "../../../src/index.ts";
import { Logger } from "../../../src/record/catch-up/logger.ts";
import { createRecorder } from "../../../src/record/index.ts";
import { RunningCommand } from "../../support/cli/command.ts";
import { openNetwork } from "../../support/console/network.ts";
import { makeFolder } from "../../support/console/running-serve.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { numbersBelow, plexusOn } from "../../support/history.ts";
import { readLog } from "../../support/logged-events.ts";
import { namespace } from "../../support/neurons.ts";
import { needs } from "../../support/platform.ts";
import { manage } from "./brewery.ts";
import { startServer } from "./server.ts";

const Level = new Neuron("Level", namespace, jsonCodec(), { keep: "tank" });
const count = 5_000;
const patiently = { timeout: 180_000, interval: 100 };

test.for(["serve", "record"])(
  "a killed %s logs each message once, even if its acks were lost",
  { timeout: 300_000 },
  async (name) => {
    const { address } = await startServer({ jetstream: true });
    const [url, path] = [`nats://${address}?stream=BREWERY`, makeFolder()("log.mcap")];
    const service = `${url}&service=log`;
    const args =
      name === "serve"
        ? [service, (await openNetwork()).via, "--port", "0", "--log", path]
        : [">", "--via", service, "-o", path];
    const start = () => {
      const limits = ["--max-size", "1GB", "--flush-every", "1m"];
      const command = new RunningCommand(
        [resolve("dist/cli/main.js"), name, ...args, ...limits],
        {},
      );
      endWithUs(command.child);
      const kill = () => (command.child.kill("SIGKILL"), command.exitCode);
      onTestFinished(kill);
      return kill;
    };
    const client = await connect({ servers: address });
    onTestFinished(() => client.close());
    const { consumers } = await manage(address);
    const info = async () =>
      (await consumers.list("BREWERY").next()).find((each) => each.name.startsWith("log"));
    const isDone = { num_pending: 0, num_ack_pending: 0, delivered: { stream_seq: count } };
    const sensor = await plexusOn(url);
    await sensor.ready(Level);
    let kill = start();
    await expect.poll(info, patiently).toBeDefined();
    await kill();

    // Every other message is from a non-plexo client, and has no id.
    for (let n = 0; n < count; n += 2) {
      await sensor.transmit(Level, { tank: "a", n });
      if (n === 0) await sensor.flush();
      client.publish(Level.name, JSON.stringify({ tank: "b", n: n + 1 }));
    }
    await Promise.all([sensor.flush(), client.flush()]);
    kill = start();
    await expect.poll(async () => (await info()).num_pending, patiently).toBeLessThan(count - 600);
    await kill();
    kill = start();
    await expect.poll(info, patiently).toMatchObject({ num_pending: 0 });
    // Otherwise the redeliveries would take 30 s. Any earlier, they would crowd out the backlog.
    const hurry = async () => consumers.update("BREWERY", (await info()).name, { ack_wait: 2e9 });
    await expect
      .poll(hurry, { ...patiently, interval: 500 })
      .toMatchObject({ num_pending: 0, num_ack_pending: 0 });
    await kill();
    const whole = { numbers: numbersBelow(count), losses: [] };
    expect(await readLog(path, Level.name)).toMatchObject(whole);

    const { config } = await info();
    await consumers.delete("BREWERY", config.durable_name);
    const earlier = { deliver_policy: "by_start_sequence", opt_start_seq: count - 400 };
    await consumers.add("BREWERY", { ...config, ...earlier });
    kill = start();
    await expect.poll(info, patiently).toMatchObject(isDone);
    await kill();
    expect(await readLog(path, Level.name)).toMatchObject(whole);
  },
);

/** A logger on a disk of 4 MB, whose first ten messages are acknowledged. */
async function startOnSmallDisk(context) {
  needs("Linux", context);
  const disk = makeFolder()("disk");
  mkdirSync(disk);
  const { status } = spawnSync("mount", ["-t", "tmpfs", "-o", "size=4m", "tmpfs", disk]);
  context.skip(status !== 0, "needs root, to mount a tmpfs");
  onTestFinished(() => void spawnSync("umount", ["--lazy", disk]));
  const { address } = await startServer({ jetstream: true });
  const url = `nats://${address}?stream=BREWERY`;
  const stream = { name: "BREWERY", service: "log", ackWaitMs: 1_000 };
  const plexus = new Plexus({ ganglia: [new NatsGanglion({ servers: [address], stream })] });
  plexus.on("incident", () => {});
  const [path, ignore] = [join(disk, "log.mcap"), () => {}];
  const recorder = await createRecorder({ path, totalBytesMax: 1e9, onWarning: ignore });
  const logger = new Logger(plexus, { waitsForDisk: false, onEvent: ignore, onWarning: ignore });
  const close = async () => {
    await logger.close();
    await Promise.allSettled([plexus.close(), recorder.close()]);
  };
  onTestFinished(close);
  await logger.start(recorder);
  const sensor = await plexusOn(url);
  await Promise.all([sensor.ready(Level), logger.monitor.ready]);
  const { consumers } = await manage(address);
  const info = async () =>
    (await consumers.list("BREWERY").next()).find((each) => each.name.startsWith("log"));
  let n = 0;
  const sendUpTo = async (end) => {
    const noise = () => randomBytes(1_000).toString("hex");
    while (n < end) await sensor.transmit(Level, { tank: "a", n: n++, noise: noise() });
    await sensor.flush();
  };
  const acked = async () => (await info()).ack_floor.stream_seq;
  await sendUpTo(10);
  await expect.poll(acked, patiently).toBe(10);
  const signals = await watchSignals(address, (await info()).name);
  return { disk, path, recorder, info, acked, signals, sendUpTo, close };
}

/** What a consumer tells the server about each message, by its sequence number in the stream. */
async function watchSignals(address, consumer) {
  const client = await connect({ servers: address });
  onTestFinished(() => client.close());
  const signals = new Map();
  client.subscribe(`$JS.ACK.BREWERY.${consumer}.>`, {
    callback: (_error, message) => {
      const sequence = Number(message.subject.split(".").at(-4));
      signals.set(sequence, [...(signals.get(sequence) ?? []), message.string()]);
    },
  });
  await client.flush();
  return signals;
}

/** Waits until the logger has held the messages for three times `ackWaitMs`, and returned none. */
async function expectHeld(signals, first, last) {
  const sent = () => numbersBelow(last + 1 - first).map((n) => signals.get(first + n) ?? []);
  await expect.poll(() => Math.min(...sent().map(({ length }) => length))).toBeGreaterThan(9);
  expect(new Set(sent().flat())).toEqual(new Set(["+WPI"]));
}

test("messages stay unacknowledged while the disk is full, and are then logged once", async (context) => {
  const { disk, path, info, acked, signals, sendUpTo, close } = await startOnSmallDisk(context);
  const other = join(disk, "other");
  expect(() => writeFileSync(other, Buffer.alloc(1e7))).toThrow("ENOSPC");
  await sendUpTo(700);
  await expectHeld(signals, 21, 500);
  expect(await acked()).toBeLessThan(20);
  expect((await info()).num_pending).toBeGreaterThan(100);
  rmSync(other);
  await expect.poll(acked, patiently).toBe(700);
  await close();
  expect(await readLog(path, Level.name)).toMatchObject({ numbers: numbersBelow(700), losses: [] });
});

test("messages stay unacknowledged after the log has failed", async (context) => {
  const { disk, recorder, info, acked, signals, sendUpTo, close } = await startOnSmallDisk(context);
  // The next part cannot be created.
  spawnSync("umount", ["--lazy", disk]);
  rmSync(disk, { recursive: true });
  await recorder.write({ kind: "loss", timeMs: 0, topic: undefined, count: 1, reason: "lost" });
  await expect(recorder.closed).rejects.toThrow("cannot record");
  await sendUpTo(30);
  await expectHeld(signals, 11, 30);
  expect(await info()).toMatchObject({ num_ack_pending: 20 });
  await close();
  expect(await acked()).toBe(10);
});
