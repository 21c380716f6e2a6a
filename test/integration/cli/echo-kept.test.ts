/** `plexo echo --kept`: patterns, keys, stale values and withdrawals. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import { Namespace, Neuron, Plexus } from "plexo";
import { encryptedCodec } from "plexo/encrypted";
import { jsonCodec } from "plexo/json";
import { PubSubGanglion } from "plexo/pubsub";
import { fileStore } from "plexo/store";
import { expect, onTestFinished, test, vi } from "vitest";
import { run } from "../../../src/cli/program.ts";
import { linesOf, TestShell } from "../../support/cli/shell.ts";

const home = new Namespace("dev.home");
const byName = { keep: ({ name }) => name };
const Door = new Neuron("Door", home, jsonCodec(), byName);
const Mode = new Neuron("Mode", home, jsonCodec(), { keep: true });
const id = expect.stringMatching(/^[0-9a-f]{16}-\d+$/);
const time = expect.stringMatching(/^\d{4}-\d\d-\d\dT[\d:]+\.\d{3}Z$/);

async function openHall(options = {}) {
  const publisher = new PubSubGanglion({ bind: { host: "127.0.0.1", port: 0 } });
  const hall = new Plexus({ name: "hall", ganglia: [publisher], ...options });
  onTestFinished(() => hall.close());
  hall.on("incident", () => {});
  await publisher.opened;
  return { hall, via: ["--via", `pubsub://?peers=127.0.0.1:${publisher.address.port}`] };
}

function startEcho(...args) {
  const shell = new TestShell();
  let output = "";
  for (const stream of [shell.stdout, shell.stderr])
    stream.on("data", (chunk) => (output += chunk));
  const ended = shell.run("echo", ...args);
  onTestFinished(() => shell.interrupt());
  return {
    ended,
    prints: async (wanted) => {
      await expect.poll(() => output, { timeout: 30_000, interval: 10 }).toContain(wanted);
    },
    stop: () => {
      shell.interrupt();
      return ended;
    },
  };
}

test("a pattern gives the kept values with their keys, also of later types, and each message once", async () => {
  const { hall, via } = await openHall();
  await hall.transmit(Door, { name: "front" });
  await hall.transmit(
    new Neuron("Gate", new Namespace("dev.yard"), jsonCodec(), { keep: true }),
    0,
  );
  const echo = startEcho("--kept", "dev.home.>", Door.name, ...via);
  await echo.prints("front");
  await hall.ready("dev.home.Bell.json", { receivers: 1, watchers: true });
  const Lamp = new Neuron("Lamp", home, jsonCodec(), byName);
  await hall.transmit(Lamp, { name: "porch" });
  await hall.transmit(new Neuron("Bell", home, jsonCodec()), "rings");
  // Only a state shows this mark, so the snapshot of the later type has arrived by then.
  await hall.transmit(Lamp, { name: "shed" });
  hall.markStale(Lamp, "shed");
  await echo.prints("marked");
  await echo.prints("rings");
  const { exitCode, stdout } = await echo.stop();
  expect(linesOf(stdout).filter(({ key }) => key !== "shed")).toEqual([
    { time, topic: Door.name, id, key: "front", value: { name: "front" } },
    { time, topic: Lamp.name, id, key: "porch", value: { name: "porch" } },
    { time, topic: "dev.home.Bell.json", id, value: "rings" },
  ]);
  expect(exitCode).toBe(0);
});

test("values that wait for a slow reader are printed after the stop, and count", async () => {
  const { hall, via } = await openHall();
  for (let door = 0; door < 3_000; door++) await hall.transmit(Door, { name: `door ${door}` });
  const shell = new TestShell();
  const exitCode = run(["echo", "--kept", Door.name, "--count", "3000", ...via], shell);
  // A subscriber that starts after echo's first line gets the same snapshot after it.
  await expect.poll(() => shell.stdout.writableNeedDrain).toBe(true);
  await new TestShell().run("echo", "--kept", Door.name, "--count", "3000", ...via);
  shell.interrupt();
  await setImmediate();
  const printed = text(shell.stdout);
  expect(await exitCode).toBe(0);
  shell.stdout.end();
  expect(linesOf(await printed)).toHaveLength(3_000);
});

test("the time of a line follows a system clock that was set back", async () => {
  const { hall, via } = await openHall();
  await hall.transmit(Mode, "day");
  const echo = startEcho("--kept", Mode.name, "--count", "2", ...via);
  await echo.prints("day");
  const now = Date.now.bind(Date);
  vi.spyOn(Date, "now").mockImplementation(() => now() - 3_600_000);
  await hall.transmit(Mode, "night");
  const [day, night] = linesOf((await echo.ended).stdout).map((line) => Date.parse(line.time));
  expect(night).toBeLessThan(day - 3_000_000);
});

test("notices go to standard error, do not count, and keep keys and names as text", async () => {
  const { hall, via } = await openHall({ name: "hall\u001b[31m" });
  const name = "front\n\u001b[2J\u202e";
  await hall.transmit(Door, { name });
  const echo = startEcho("--kept", Door.name, "-n", "2", ...via);
  await echo.prints("front");
  hall.markStale(Door, name);
  await echo.prints("marked");
  hall.withdraw(Door, name);
  await echo.prints("withdrawn");
  await hall.transmit(Door, { name: "back" });
  const { exitCode, stdout, stderr } = await echo.ended;
  expect(linesOf(stdout).map(({ key }) => key)).toEqual([name, "back"]);
  const subject = String.raw`plexo: dev.home.Door.json "front\n\u001b[2J\u202e" from hall\u001b[31m`;
  expect(stderr.replace(/since \S+Z/, "since TIME")).toBe(
    `${subject} is stale since TIME: marked\n${subject} was withdrawn\n`,
  );
  expect(stdout).not.toContain("\u202e");
  expect(exitCode).toBe(0);
});

test("--events prints JSON lines, and only for the current value of a type without keys", async () => {
  const { hall, via } = await openHall();
  await hall.transmit(Mode, "away");
  const echo = startEcho("--events", Mode.name, ...via);
  await echo.prints("away");
  await hall.transmit(Mode, "night");
  await echo.prints("night");
  hall.withdraw(Mode);
  await echo.prints("withdrawn");
  await hall.transmit(Mode, "day");
  await echo.prints("day");
  await hall.close();
  await echo.prints("closed");
  const lines = linesOf((await echo.stop()).stdout);
  const about = { time, topic: Mode.name, sender: hall.nodeId, senderName: "hall" };
  expect(lines).toEqual([
    { time, topic: Mode.name, id, value: "away" },
    { time, topic: Mode.name, id, value: "night" },
    { ...about, event: "withdrawn", id: lines[1].id },
    { time, topic: Mode.name, id, value: "day" },
    { ...about, event: "stale", id: lines[3].id, stale: { reason: "closed", since: time } },
  ]);
});

test("a value that is already stale is printed with the reason and its sender", async () => {
  const { hall, via } = await openHall();
  await hall.transmit(Door, { name: "front" });
  hall.markStale(Door, "front");
  const { stdout } = await startEcho("--kept", Door.name, "-n", "1", ...via).ended;
  const stale = { reason: "marked", since: time };
  const sender = { sender: hall.nodeId, senderName: "hall" };
  expect(linesOf(stdout)).toEqual([
    { time, topic: Door.name, key: "front", stale, ...sender, value: { name: "front" } },
  ]);
});

test("a pattern finds restored values, and a restart makes a printed value fresh again", async () => {
  const folder = mkdtempSync(join(tmpdir(), "plexo-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const Lock = new Neuron("Lock", home, jsonCodec(), { ...byName, durable: true });
  const first = new Plexus({ store: fileStore(folder) });
  await first.transmit(Lock, { name: "front" });
  await first.close();
  // The restarted programs send nothing, and never use the neuron.
  const { hall, via } = await openHall({ store: fileStore(folder) });
  const spare = await openHall({ name: "spare" });
  const echo = startEcho("--events", "dev.>", ...via, ...spare.via);
  await echo.prints("front");
  await hall.close();
  await echo.prints("closed");
  spare.hall.infuse(new Plexus({ name: "again", store: fileStore(folder) }));
  await echo.prints("fresh");
  expect(linesOf((await echo.stop()).stdout)).toMatchObject([
    { key: "front", sentAt: time, value: { name: "front" } },
    { event: "stale", key: "front", senderName: "hall" },
    { event: "fresh", key: "front", senderName: "again" },
  ]);
});

test("all values of an encrypted type are printed, and none of their keys", async () => {
  const { hall, via } = await openHall();
  const codec = encryptedCodec(jsonCodec(), [{ id: 1, key: new Uint8Array(32) }]);
  const Safe = new Neuron("Safe", home, codec, byName);
  for (const name of ["upstairs", "downstairs", "cellar"]) await hall.transmit(Safe, { name });
  const { stdout } = await startEcho("--kept", "dev.>", "-n", "3", ...via).ended;
  expect(linesOf(stdout)).toHaveLength(3);
  expect(stdout).not.toMatch(/"key"|stairs|cellar/);
});

test("a key is not reported as stale while another sender has a fresh value", async () => {
  const [old, next] = [await openHall({ name: "old" }), await openHall({ name: "next" })];
  await old.hall.transmit(Door, { name: "front", by: "old" });
  await old.hall.transmit(Door, { name: "back" });
  await next.hall.transmit(Door, { name: "front", by: "next" });
  const echo = startEcho("--events", Door.name, ...old.via, ...next.via);
  for (const part of ['"by":"old"', '"by":"next"', '"back"']) await echo.prints(part);
  await old.hall.close();
  await echo.prints('"event":"stale"');
  const events = linesOf((await echo.stop()).stdout).filter(({ event }) => event !== undefined);
  expect(events).toMatchObject([{ event: "stale", key: "back" }]);
});
