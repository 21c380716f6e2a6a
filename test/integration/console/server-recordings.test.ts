/** The built command: its recorder, its downloads, and `plexo console FILE`. */
import { randomBytes } from "node:crypto";
import { readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Namespace, Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { record } from "plexo/record";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { startMs, topic } from "../../support/console/events.ts";
import { openNetwork } from "../../support/console/network.ts";
import {
  newFolder,
  readRecording,
  requestDownload,
  writeCellar,
} from "../../support/console/recordings.ts";
import {
  type ConsoleOptions,
  type RunningConsole,
  spawnConsole,
  startConsole,
} from "../../support/console/running-console.ts";
import { needs } from "../../support/platform.ts";

const Note = new Neuron("Note", new Namespace("dev.cellar"), jsonCodec(z.string()), { keep: true });
const noteTopic = "dev.cellar.Note.json";
const patience = { timeout: 60_000, interval: 30 };

async function startLive(args: readonly string[] = [], options: ConsoleOptions = {}) {
  const [folder, { via, program }] = [newFolder(), await openNetwork()];
  const server = await startConsole(["--via", via, "--record-dir", folder, ...args], options);
  const sender = await program("cellar");
  /** Resolves when the console has the note. */
  const send = async (text: string) => {
    await sender.transmit(Note, text);
    const last = async () =>
      JSON.stringify(await server.call("messages", { topic: noteTopic, limit: 1 }));
    await expect.poll(last, patience).toContain(text.slice(0, 20));
  };
  return { folder, server, send };
}

async function startLoaded(args: readonly string[], options: ConsoleOptions = {}) {
  const server = await startConsole(args, options);
  await expect.poll(() => server.call("status", {}), patience).not.toHaveProperty("loadedShare");
  return server;
}

async function saved(server: RunningConsole, request: object = {}) {
  const response = await requestDownload(server, { format: "mcap", ...request });
  const path = join(newFolder(), "saved.mcap");
  writeFileSync(path, Buffer.from(await response.arrayBuffer()));
  const notes = decodeURIComponent(response.headers.get("plexo-notes") ?? "");
  return { ...(await readRecording(path)), notes };
}

test("each recording gets a new file, and Ctrl-C finishes the running one", async () => {
  needs("POSIX signals");
  const { folder, server, send } = await startLive();
  await send("before");
  await expect
    .poll(() => server.call("type", { topic: noteTopic }), patience)
    .toHaveProperty("kept");
  const [first, same] = await Promise.all([1, 2].map(() => server.call("startRecording", {})));
  expect(same?.path).toBe(first?.path);
  await server.call("stopRecording", {});
  const { path } = await server.call("startRecording", {});
  await send("during");
  await expect(server.call("startRecording", { path: "mine.mcap" })).rejects.toThrow(
    "unknown member path",
  );
  expect(await server.stop()).toBe(0);
  expect(readdirSync(folder)).toHaveLength(2);
  expect(String(server.command.stderr)).toContain(`recorded ${path}`);
  expect(await readRecording(first?.path ?? "")).toMatchObject({ values: ["before"] });
  expect(await readRecording(path)).toMatchObject({
    info: { isComplete: true },
    values: ["before", "during"],
  });
});

test.for([
  ["its size limit", ["--record-mb", "1"], {}, /limit of 1 MiB/],
  ["a full disk", [], { fileBlocksMax: 100 }, /EFBIG|too large/],
] as const)("a recording ends at %s, and the console goes on", async ([, args, options, error]) => {
  needs("a POSIX shell");
  const { server, send } = await startLive(args, options);
  const { path } = await server.call("startRecording", {});
  const recorder = async () => (await server.call("status", {})).recorder;
  while ((await recorder())?.isRunning) await send(randomBytes(40_000).toString("hex"));
  expect((await recorder())?.error).toMatch(error);
  expect(statSync(path).size).toBeLessThan(3 * 2 ** 20);
  await send("afterwards");
});

test("a read-only console refuses to record, but saves, and says what its history has dropped", async () => {
  const { folder, server, send } = await startLive(["--read-only", "--history-mb", "1"]);
  await expect(server.call("startRecording", {})).rejects.toThrow("--read-only");
  expect(readdirSync(folder)).toEqual([]);
  await send("first");
  expect(await saved(server)).toMatchObject({
    notes: "[]",
    values: expect.arrayContaining(["first"]),
  });
  for (let count = 0; count < 25; count++) await send(randomBytes(20_000).toString("hex"));
  const { notes, info } = await saved(server);
  expect(notes).toContain("which the history no longer has");
  expect(info.lostCount).toBeGreaterThan(0);
});

test("a download needs the token and a valid request, has a safe name, and leaves no file", async () => {
  const [odd, temporary] = ['dev.cellar.Tür";x=\\.json', newFolder()];
  const path = await writeCellar(join(newFolder(), "a.mcap"), { count: 3, topic: odd });
  const server = await startLoaded([path], { env: { TMPDIR: temporary, TEMP: temporary } });
  const csv = { format: "csv", topic: odd, timeZone: "Asia/Tokyo" };
  expect((await requestDownload({ ...server, token: "wrong" }, csv)).status).toBe(401);
  for (const change of [
    { format: "../x" },
    { timeZone: "Mars" },
    { topic: undefined },
    { path: "x" },
  ]) {
    expect((await requestDownload(server, { ...csv, ...change })).status).toBe(400);
  }
  const unknown = await requestDownload(server, { ...csv, topic: "dev.cellar.Other.json" });
  expect(await unknown.text()).toContain("there is nothing to export");
  const response = await requestDownload(server, csv);
  expect(response.headers.get("content-disposition")).toBe(
    'attachment; filename="T_r_x_-2027-01-15-170000.csv"',
  );
  expect(await response.text()).toContain("17:00:02");
  // Node 22 and later put their compile cache there.
  const left = () => readdirSync(temporary).filter((name) => name !== "node-compile-cache");
  await expect.poll(left, patience).toEqual([]);
});

test("a recording beyond the history's memory is thinned, but not in downloads or with --from", {
  tags: "long",
}, async () => {
  const count = 40_000;
  const path = await writeCellar(join(newFolder(), "a.mcap"), { count });
  const whole = await startLoaded([path, "--history-mb", "1"]);
  expect((await whole.call("status", {})).thinning).toEqual([]);
  const plot = await whole.call("plot", { topic, field: "celsius", bucketCount: 10 });
  expect([plot.lines[0]?.values[0], plot.lines[0]?.values.at(-1)]).toEqual([0, count - 1]);
  const { values, notes } = await saved(whole, { toMs: startMs + 12_000, spanMs: 2500 });
  expect(values).toEqual([9, 10, 11, 12].map((celsius) => ({ tank: "A", celsius })));
  expect(notes).toBe("[]");

  const part = await startLoaded([path, "--history-mb", "1", "--from", "9.5s", "--to", "12s"]);
  expect(await part.call("status", {})).toMatchObject({ thinning: [], firstMs: startMs + 9500 });
  expect((await saved(part)).values).toEqual(values);
});

test("a download says that the logger has deleted a part since the log was opened", async () => {
  const folder = newFolder();
  const first = await writeCellar(join(folder, "a.part-000001.mcap"), { count: 3 });
  await writeCellar(join(folder, "a.part-000002.mcap"), { count: 3, first: 3 });
  const server = await startLoaded([join(folder, "a.mcap")]);
  rmSync(first);
  expect((await saved(server)).notes).toContain("has deleted a part");
});

test("several parts open as one, also if the last is cut off", async () => {
  const folder = newFolder();
  const first = await writeCellar(join(folder, "a.mcap"), { count: 10 });
  const last = await writeCellar(join(folder, "b.mcap"), { count: 10, first: 10 });
  truncateSync(last, readFileSync(last).length - 20);
  const server = await startLoaded([first, last]);
  expect(await server.call("status", {})).toMatchObject({
    places: ["a.mcap", "b.mcap"],
    firstMs: startMs,
    nowMs: startMs + 19_000,
    fileProblem: expect.stringContaining("plexo repair"),
  });
  await expect(server.call("send", { topic, json: "1" })).rejects.toThrow("on no network");
  await expect(server.call("startRecording", {})).rejects.toThrow("on no network");
});

test("the plot has a gap where no recorder ran, and the banner names the cut and the missing part", async () => {
  const folder = newFolder();
  await writeCellar(join(folder, "a.part-000001.mcap"), { count: 3 });
  const last = await writeCellar(join(folder, "a.part-000003.mcap"), { count: 3, first: 100 });
  truncateSync(last, readFileSync(last).length - 20);
  const server = await startLoaded([join(folder, "a.mcap")]);
  expect((await server.call("status", {})).fileProblem).toMatch(
    /^a\.part-000003\.mcap is cut off.* 1 part is missing/,
  );
  const { lines } = await server.call("plot", { topic, field: "celsius", bucketCount: 500 });
  expect(lines.map(({ values }) => values)).toEqual([[0, 1, 2, null, 100, 101, 102]]);
});

test("a log and the network are one plot, whose current value comes from the network", async () => {
  const [path, { via, program }] = [join(newFolder(), "log.mcap"), await openNetwork()];
  const Level = new Neuron("Level", new Namespace("dev.cellar"), jsonCodec(z.number()), {
    keep: true,
  });
  const about = { topic: "dev.cellar.Level.json" };
  const sender = await program("cellar");
  const recorder = await record(sender, { path });
  onTestFinished(() => recorder.close());
  for (const level of [1, 2]) await sender.transmit(Level, level);
  const server = await startLoaded([path, "--via", via]);
  const current = async () => (await server.call("values", { ...about, limit: 9 })).entries;
  await expect.poll(current, patience).toMatchObject([{ text: "2" }]);
  await sender.transmit(Level, 3);
  const lines = async () =>
    (await server.call("plot", { ...about, field: "", bucketCount: 10_000 })).lines;
  await expect
    .poll(lines, patience)
    .toMatchObject([{ label: "cellar", values: [1, 2, 3], isHeld: true }]);
  expect((await saved(server)).values).toEqual([1, 2, 3]);
  const status = await server.call("status", {});
  expect([status.isRecording, status.readOnlyReason, status.fileProblem]).toEqual([
    false,
    undefined,
    undefined,
  ]);
});

test.for([
  [["missing.mcap"], "missing.mcap"],
  [["a.mcap", "--record-mb", "1"], "--record-mb does not apply to a recording"],
  [["--via", "inproc://a", "--from", "1s"], "--from needs the file of a recording"],
  [["--via", "inproc://a", "--record-dir", "missing"], "--record-dir missing is not a directory"],
] as const)("%j is refused", async ([args, message]) => {
  const command = spawnConsole(args);
  expect(await command.exitCode).toBeGreaterThan(0);
  expect(String(command.stderr)).toContain(message);
});
