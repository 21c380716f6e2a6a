/** `plexo record` as an operator meets it: real processes that are killed, paused and restarted. */
import { spawnSync } from "node:child_process";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { partPath } from "../../../src/record/file/part-names.ts";
import { openRecording } from "../../../src/record/index.ts";
import { BuiltCommand, RunningCommand } from "../../support/cli/command.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { allNeed, needs } from "../../support/platform.ts";
import { SocketFolder } from "../../support/socket-folder.ts";

const topic = "dev.test.Count.json";
let built;
let folder;
let path;
let running = [];

allNeed("POSIX signals");
beforeAll(() => {
  built = new BuiltCommand();
  // There it finds the built package by its name.
  copyFileSync("test/integration/cli/record-sender.js", join(dirname(built.main), "sender.js"));
});
afterAll(() => built.remove());
beforeEach(() => {
  folder = new SocketFolder();
  path = join(folder.path, "log.mcap");
});
afterEach(async () => {
  for (const { child } of running) child.kill("SIGKILL");
  await Promise.all(running.map(({ exitCode }) => exitCode));
  running = [];
  folder.remove();
});

const until = (check) => vi.waitFor(check, { timeout: 100_000, interval: 50 });
const range = (count, from = 0) => Array.from({ length: count }, (_, index) => from + index);
const via = () => `pubsub+ipc://?peers=${folder.at("a").path},${folder.at("b").path}`;

function startRecorder(flags = [], options = {}) {
  const recorder = built.start(
    ["record", "dev.test.>", "-o", path, "--via", via(), ...flags],
    options,
  );
  running.push(recorder);
  return recorder;
}

function startSender(name, { socket = "a", policy = "drop-newest" } = {}) {
  const url = `pubsub+ipc://${folder.at(socket).path}`;
  const sender = new RunningCommand(
    [join(dirname(built.main), "sender.js"), url, name, policy],
    {},
  );
  running.push(sender);
  const order = async (line) => {
    const { length } = sender.stdout.lines;
    sender.child.stdin.write(`${line}\n`);
    await sender.stdout.hasLines(length + 1);
    return Number(sender.stdout.lines.at(-1));
  };
  return Object.assign(sender, { order });
}

async function read(file = path) {
  const recording = await openRecording(file);
  const events = [];
  for await (const batch of recording.batches()) for (const event of batch) events.push(event);
  await recording.close();
  const values = events
    .filter((event) => event.kind === "message" && event.topic === topic)
    .map(({ payload }) => JSON.parse(Buffer.from(payload).toString()));
  return { info: recording.info, events, values, numbers: values.map(({ number }) => number) };
}

const untilRecorded = (count) =>
  until(async () => expect((await read()).numbers.length).toBeGreaterThanOrEqual(count));

async function stop(recorder, signal = "SIGTERM") {
  recorder.child.kill(signal);
  return await recorder.exitCode;
}

/** Sends single messages until one of them is the last in the file, so that every gap is visible. */
async function catchUp(sender) {
  const sentBefore = await sender.order(0);
  await until(async () => {
    await sender.order(1);
    expect((await read()).numbers.at(-1)).toBeGreaterThanOrEqual(sentBefore);
  });
}

test.each(["SIGINT", "SIGTERM", "SIGHUP"])(
  "%s completes the file, and prints a summary",
  async (signal) => {
    const recorder = startRecorder();
    await startSender("hall").order(100);
    await untilRecorded(100);
    expect(await stop(recorder, signal)).toBe(0);
    const { info, numbers } = await read();
    expect(numbers).toEqual(range(100));
    expect(info.isComplete).toBe(true);
    expect(recorder.stderr.lines.at(-1)).toMatch(
      /^plexo: recorded 10\d messages in .* to .*log.mcap .*; none lost$/,
    );
    expect(String(recorder.stderr)).not.toContain("\u001b");
  },
);

test("--count stops at that message", async () => {
  const recorder = startRecorder(["--count", "20"]);
  await startSender("hall").order("flood");
  expect(await recorder.exitCode).toBe(0);
  expect((await read()).info).toMatchObject({ messageCount: 20, isComplete: true });
});

test("--part-time takes days", async () => {
  const flags = ["--via", via(), "--part-time", "1d", "--for", "1ms"];
  const outcome = await new TestShell().run("record", ">", "-o", path, ...flags);
  expect(outcome.exitCode).toBe(0);
  expect(existsSync(partPath(path, 1))).toBe(true);
});

test("a lone message reaches the disk, and a killed logger's successor continues its parts", async () => {
  const flags = ["--max-size", "10MB"];
  const first = startRecorder(flags);
  const sender = startSender("hall");
  await sender.order(1);
  await untilRecorded(1);
  const rival = startRecorder(flags);
  expect(await rival.exitCode).toBe(1);
  expect(String(rival.stderr)).toContain(`process ${first.child.pid} on`);
  await stop(first, "SIGKILL");
  expect(await read()).toMatchObject({ numbers: [0], info: { isComplete: false } });

  const second = startRecorder(flags);
  await catchUp(sender);
  await until(async () => {
    expect((await read(partPath(path, 2))).events).toContainEqual(
      expect.objectContaining({ key: "hall" }),
    );
  });
  expect(await stop(second)).toBe(0);
  expect((await read()).info.files.map((file) => file.path)).toEqual([
    partPath(path, 1),
    partPath(path, 2),
  ]);
});

test("a kill under load leaves what was flushed", async () => {
  const recorder = startRecorder();
  await startSender("hall").order("flood");
  await untilRecorded(5_000);
  await stop(recorder, "SIGKILL");
  const { info, numbers } = await read();
  expect(info.isComplete).toBe(false);
  expect(numbers.length).toBeGreaterThanOrEqual(5_000);
  expect(numbers.every((number, index) => index === 0 || number > numbers[index - 1])).toBe(true);
});

test("rotation loses and repeats nothing", async () => {
  const recorder = startRecorder(["--part-size", "100kB"]);
  await untilRecorded(await startSender("hall", { policy: "block" }).order(10_000));
  expect(await stop(recorder)).toBe(0);
  const { info, numbers } = await read();
  expect(numbers).toEqual(range(10_000));
  expect(info.files.length).toBeGreaterThan(9);
  for (const file of info.files) expect(statSync(file.path).size).toBeLessThanOrEqual(100_000);
});

test("after a pause of the recorder, the losses in the file equal the missing messages", {
  tags: "long",
}, async () => {
  const recorder = startRecorder();
  const sender = startSender("hall");
  await sender.order(10);
  await untilRecorded(10);
  recorder.child.kill("SIGSTOP");
  await sender.order(200_000);
  recorder.child.kill("SIGCONT");
  await catchUp(sender);
  expect(await stop(recorder)).toBe(0);
  const { info, numbers } = await read();
  expect(info.lostCount).toBeGreaterThan(0);
  expect(info.lostCount).toBe(numbers.at(-1) + 1 - numbers.length);
  expect(recorder.stderr.lines.at(-1)).toContain(`${info.lostCount.toLocaleString("en")} lost`);
});

test("senders that join, restart and are paused are recorded as such", {
  tags: "long",
}, async () => {
  const recorder = startRecorder();
  const [first, other] = [startSender("first"), startSender("other", { socket: "b" })];
  const statusesOf = async (name) =>
    (await read()).events
      .filter((event) => event.kind === "program" && event.name === name)
      .map(({ status }) => status);
  await Promise.all([first.order(10), other.order(10)]);
  await until(async () =>
    expect([await statusesOf("first"), await statusesOf("other")].flat()).toHaveLength(2),
  );
  await untilRecorded(20);
  // The doors were sent before the recorder subscribed, so they come in snapshots.
  await until(async () => {
    const keys = (await read()).events.map(({ key }) => key);
    expect(keys).toEqual(expect.arrayContaining(["first", "other"]));
  });
  await stop(first, "SIGKILL");
  other.child.kill("SIGSTOP");
  await startSender("second").order(10);
  const doorStatuses = async () =>
    (await read()).events
      .filter(({ kind, key }) => kind === "status" && key === "other")
      .map(({ status }) => status);
  // The program and its door have heartbeats of their own, so either may time out first.
  await until(async () => {
    expect(await statusesOf("other")).toContain("silent");
    expect(await doorStatuses()).toContain("silent");
  });
  other.child.kill("SIGCONT");
  await until(async () => expect((await statusesOf("other")).at(-1)).toBe("joined"));
  await other.order(10);
  await untilRecorded(40);
  await until(async () => {
    expect((await doorStatuses()).at(-1)).toBe("fresh");
    expect(await statusesOf("first")).toContain("silent");
  });
  await stop(recorder);
  const { info, values } = await read();
  const numbersOf = (name) =>
    values.filter((value) => value.name === name).map(({ number }) => number);
  expect(["first", "second", "other"].map(numbersOf)).toEqual([range(10), range(10), range(20)]);
  expect(info.lostCount).toBe(0);
});

test("--last writes at SIGUSR2 and at the end", async () => {
  const recorder = startRecorder(["--last", "10m"]);
  await startSender("hall").order(50);
  expect(existsSync(partPath(path, 1))).toBe(false);
  await until(async () => {
    recorder.child.kill("SIGUSR2");
    expect((await read()).numbers).toEqual(range(50));
  });
  expect(await stop(recorder)).toBe(0);
  const { info, numbers } = await read();
  expect(numbers).toEqual(range(50));
  expect(info.files.length).toBeGreaterThan(1);
  for (const file of info.files)
    expect(recorder.stderr.lines).toContain(`plexo: saved ${file.path}`);
});

test.for([[], ["--part-size", "100kB"]])(
  "it fails with the reason if the disk stays full, and the files can be read, case %#",
  async (flags, context) => {
    needs("Linux", context);
    const disk = join(folder.path, "disk");
    mkdirSync(disk);
    const mount = () =>
      spawnSync("mount", ["-t", "tmpfs", "-o", "size=512k", "tmpfs", disk]).status;
    context.skip(process.getuid() !== 0 || mount() !== 0, "needs root, to mount a small tmpfs");
    try {
      path = join(disk, "log.mcap");
      const recorder = startRecorder(flags);
      const sender = startSender("hall");
      await untilRecorded(await sender.order(100));
      const fill = () => writeFileSync(join(disk, "other"), Buffer.alloc(1e6));
      expect(fill).toThrow("ENOSPC");
      await sender.order("flood");
      if (flags.length > 0) {
        await until(() => expect(String(recorder.stderr)).toContain("until there is room"));
        recorder.child.kill("SIGTERM");
      }
      expect(await recorder.exitCode).toBe(1);
      expect(recorder.stderr.lines.at(-1)).toMatch(/^plexo: .*disk.log.*ENOSPC/);
      expect((await read()).numbers.slice(0, 100)).toEqual(range(100));
    } finally {
      spawnSync("umount", ["--lazy", disk]);
    }
  },
);

test("the output is checked before the network, and overwritten only with --force", async () => {
  writeFileSync(path, "notes");
  const run = (...args) => new TestShell().run("record", ">", "-q", ...args);
  // This transport cannot be opened, so its error would come first.
  const broken = ["--via", `pair+ipc://${folder.path}/missing/a?bind`];
  expect(await run("-o", path, ...broken)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringMatching(/exists.*--force/),
  });
  expect(await run("-o", path, "--force", ...broken)).toMatchObject({ exitCode: 1 });
  expect(readFileSync(path, "utf8")).toBe("notes");
  expect(await run("-o", join(folder.path, "missing", "a.mcap"), ...broken)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("directory does not exist"),
  });
  expect(await run("-o", join(folder.path, "new.mcap"), ...broken)).toMatchObject({ exitCode: 1 });
  expect(existsSync(join(folder.path, "new.mcap"))).toBe(false);
  expect(await run("-o", path, "--via", via(), "--force", "--for", "0")).toMatchObject({
    exitCode: 0,
  });
  expect((await read()).info).toMatchObject({ isComplete: true, messageCount: 0 });
  expect(await run("-o", path, "--via", via(), "--force", "--for", "0", "-n", "1")).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("0 of 1 messages"),
  });
});

test.each([
  [["--max-size", "500"], /such as 500MB/],
  [["--part-size", "1kB"], /at least 10kB/],
  [["--part-size", "1GB", "--max-size", "1GiB"], /two parts/],
  [["--last-memory", "1MB"], /needs --last/],
  [["a..b"], /a\.\.b/],
])("%j is refused, and leaves no file", async (flags, text) => {
  const outcome = await new TestShell().run("record", ">", "-o", path, "--via", via(), ...flags);
  expect(outcome).toMatchObject({ exitCode: 2, stderr: expect.stringMatching(text) });
  expect(folder.names).toEqual([]);
});
