import { Neuron, openGanglion, Plexus, Question } from "plexo";
import { avroCodec } from "plexo/avro";
import { compressedCodec } from "plexo/compressed";
import { jsonCodec } from "plexo/json";
import { afterAll, expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { BuiltCommand } from "../../support/cli/command.ts";
import { linesOf, TestShell } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";
import { namespace } from "../../support/neurons.ts";
import { fileOf, first, message, second, status, type } from "../record/played.ts";

const Count = new Neuron("Count", namespace, jsonCodec());
const Level = new Neuron("Level", namespace, jsonCodec(), { keep: ({ tank }) => tank });
const Order = new Question(
  new Neuron("Order", namespace, jsonCodec()),
  new Neuron("Done", namespace, jsonCodec()),
);
const avro = (field) => {
  const schema = { type: "record", name: "Flow", fields: [{ name: field, type: "int" }] };
  return new Neuron("Flow", namespace, avroCodec(schema));
};
const [Litres, Gallons] = [avro("litres"), avro("gallons")];
const flows = () => [
  message(0, Litres, { litres: 4 }),
  message(1, Gallons, { gallons: 1 }, { sender: second }),
  type(50, Litres),
  type(50, Gallons, { sender: second }),
];
const orders = () => [
  message(0, Order.asked, "plain"),
  type(1, Order.asked, { answerTopic: Order.answered.name }),
  message(2, Order.asked, "asked", { role: "request" }),
  message(3, Order.answered, "done", { role: "reply", sender: second }),
  message(4, Count, 1),
];
const multicast = async () => `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`;
const patiently = { timeout: 30_000 };

const built = new BuiltCommand();
afterAll(() => built.remove());

async function join(url) {
  const plexus = new Plexus({ ganglia: [await openGanglion(url)] });
  plexus.on("incident", () => {});
  onTestFinished(() => plexus.close());
  return plexus;
}

test("without --live it prints, decodes by each sender's schema, and opens no transport", async () => {
  const level = [message(60, Level, { tank: "A" }), status(61, Level, "A", "withdrawn")];
  const file = await fileOf([
    ...flows(),
    ...level,
    message(62, Order.asked, 1, { role: "request" }),
  ]);
  const { exitCode, stdout, stderr } = await new TestShell().run("play", file, "--via", "none://");
  expect(linesOf(stdout)).toMatchObject([
    { time: "2026-03-01T00:00:00.000Z", topic: Litres.name, value: { litres: 4 } },
    { id: expect.stringContaining(second), value: { gallons: 1 } },
    { key: "A", value: { tank: "A" } },
  ]);
  expect(stderr.trimEnd().split("\n")).toEqual([
    "plexo: printing only; --live sends the messages into the network",
    `plexo: ${Level.name} "A" from ${first} was withdrawn`,
    "plexo: requests left out: 1; replies: 0; --requests plays them",
  ]);
  expect(exitCode).toBe(0);
});

test("compressed payloads are printed as values, up to 1 MiB", async () => {
  const codec = compressedCodec(jsonCodec(), "gzip", { bytesMax: 2 ** 21 });
  const Note = new Neuron("Note", namespace, codec);
  const file = await fileOf([message(0, Note, "short"), message(1, Note, "x".repeat(2 ** 20))]);
  expect(linesOf((await new TestShell().run("play", file)).stdout)).toMatchObject([
    { value: "short" },
    { error: expect.stringContaining("too many bytes when unpacked"), hex: expect.any(String) },
  ]);
});

test("patterns, --from and --to select, and the kept values come first", async () => {
  const counts = [1, 2, 3, 4].map((count) => message(count * 60_000, Count, count));
  const file = await fileOf([...flows(), message(60, Level, { tank: "A" }), ...counts]);
  const span = ["--from", "90s", "--to", "-1m", "--speed", "max"];
  const { stdout } = await new TestShell().run("play", file, "*.*.*.json", ...span);
  expect(linesOf(stdout).map(({ value }) => value)).toEqual([{ tank: "A" }, 2, 3]);
});

test.each([
  [["--speed", "0"], 2, "above 0"],
  [["--from", "1h"], 2, "after the end"],
  [["dev.other.>"], 2, "has no message of dev.other.>"],
  [["dev.>.x"], 2, ">"],
  [["--live", "--via", "pubsub://127.0.0.1:0", "--wait", "50ms"], 1, "no receiver"],
])("%j fails with %d", async (args, code, text) => {
  const outcome = await new TestShell().run("play", await fileOf(orders()), ...args);
  expect(outcome).toMatchObject({ exitCode: code, stderr: expect.stringContaining(text) });
});

test.each([
  [[], 130],
  [["--loop"], 0],
])("Ctrl-C ends a long pause, with %j", async (args, code) => {
  const shell = new TestShell();
  const file = await fileOf([message(0, Count, 1), message(3_600_000, Count, 2)]);
  void shell.printed(/"value":1/).then(() => shell.interrupt());
  expect((await shell.run("play", file, ...args)).exitCode).toBe(code);
});

test("--live does not trigger a responder in another process; --requests does, once each", async () => {
  const url = `pair://127.0.0.1:${await freePort()}`;
  const plexus = await join(`${url}?bind`);
  const got = [];
  plexus.answer(Order, (order) => got.push(order));
  plexus.react(Count, (count) => void got.push(count));
  const args = ["play", await fileOf(orders()), "--live", "--via", url, "--speed", "max"];
  const careful = built.start(args);
  expect(await careful.exitCode).toBe(0);
  await expect.poll(() => got, patiently).toEqual([1]);
  expect(careful.stderr.lines).toEqual([
    "plexo: messages sent: 1",
    "plexo: requests left out: 2; replies: 1; --requests plays them",
  ]);
  expect(await built.start([...args, "--requests"]).exitCode).toBe(0);
  await expect.poll(() => got.map(String).sort(), patiently).toEqual(["1", "1", "asked", "plain"]);
});

test("a late subscriber in another process gets the state, and sees the replay end", async () => {
  const level = (atMs, tank, more) => message(atMs, Level, { tank, atMs }, more);
  const file = await fileOf([
    ...["A", "B", "C"].map((tank) => level(0, tank)),
    level(1, "A", { sender: second }),
    status(2, Level, "B", "withdrawn"),
    status(3, Level, "C", "silent"),
    level(2_000, "D"),
    message(2_001, Count, 1),
    message(3_600_000, Count, 2),
  ]);
  const url = await multicast();
  const counts = [];
  (await join(url)).react(Count, (count) => void counts.push(count));
  const command = built.start(["play", file, "--live", "--from", "1.9s", "--via", url]);
  await expect.poll(() => counts, patiently).toEqual([1]);
  const state = (await join(url)).state(Level);
  const summary = () =>
    ["A", "B", "C", "D"].map((key) => state.all(key).map(({ stale }) => stale?.reason ?? "fresh"));
  await expect.poll(summary, patiently).toEqual([["fresh", "fresh"], [], ["marked"], ["fresh"]]);
  command.child.kill("SIGINT");
  await command.exitCode;
  await expect.poll(() => state.entry("D").isStale, patiently).toBe(true);
});

test("echo decodes a live replay by the recorded schemas", async () => {
  const via = ["--via", await multicast()];
  const file = await fileOf([...flows(), message(3_600_000, Litres, { litres: 0 })]);
  const echoing = new TestShell().run("echo", Litres.name, "--count", "2", ...via);
  const command = built.start(["play", file, "--live", ...via]);
  const values = linesOf((await echoing).stdout).map(({ value }) => value);
  command.child.kill("SIGINT");
  await command.exitCode;
  expect(values).toEqual([{ litres: 4 }, { gallons: 1 }]);
});

test.each([
  [{ celsius: 11 }, /^plexo: messages sent: 3\n$/],
  [{ c: 11 }, /a message of .*Heat.json does not fit the schema of .*celsius/],
])("--live checks %j against the subscriber's schema", async (value, text) => {
  const url = `pair://127.0.0.1:${await freePort()}`;
  const Heat = new Neuron("Heat", namespace, jsonCodec(z.object({ celsius: z.number() })));
  (await join(`${url}?bind`)).react(Heat, () => {});
  const Recorded = new Neuron("Heat", namespace, jsonCodec());
  const file = await fileOf([0, 1, 2].map((at) => message(at, Recorded, value)));
  const outcome = await new TestShell().run("play", file, "--live", "--via", url);
  expect(outcome).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(text) });
});

test("--live prints no warning of Node for many types", async () => {
  const url = await multicast();
  const neurons = Array.from(
    { length: 12 },
    (_, at) => new Neuron(`Heat${at}`, namespace, jsonCodec()),
  );
  const plexus = await join(url);
  for (const neuron of neurons) plexus.react(neuron, () => {});
  const file = await fileOf(neurons.map((neuron) => message(0, neuron, 1)));
  const warnings: Error[] = [];
  const note = (warning: Error): unknown => warnings.push(warning);
  process.on("warning", note);
  const outcome = await new TestShell().run("play", file, "--live", "--via", url);
  process.off("warning", note);
  expect([outcome.exitCode, warnings]).toEqual([0, []]);
});
