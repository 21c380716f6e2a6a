import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { TestShell } from "../../../../test/support/cli/shell.ts";
import { bytesOf, message, newDirectory, topic } from "../../../../test/support/exports.ts";
import { createRecordingFile } from "../../../record/file/writer.ts";

async function newRecording() {
  const directory = newDirectory();
  const path = join(directory, "in.mcap");
  const file = await createRecordingFile(path);
  for (const seconds of [0, 61, 62, 200]) await file.write(message(seconds, { t: seconds }));
  await file.write(message(201, 0, { topic: "dev.Bad.json", payload: bytesOf("{") }));
  await file.close();
  return { directory, path, out: join(directory, "out.csv") };
}

test("the options select and format the rows; only --force overwrites", async () => {
  const { path, out } = await newRecording();
  const args = ["export", path, topic, "-o", out, "--time-zone", "Asia/Tokyo"];
  const span = ["--from", "30s", "--to", "-1m"];
  const outcome = await new TestShell().run(...args, ...span, "--every", "1m", "--decimal-comma");
  expect(outcome).toEqual({ exitCode: 0, stdout: `${out}: 1 row of ${topic}\n`, stderr: "" });
  expect(readFileSync(out, "utf8")).toBe(
    '\ufeff"time (Asia/Tokyo)";"sender";"messages";"note";"t"\r\n2026-03-01 21:01:00,000;"s";2;;61,5\r\n',
  );
  expect(await new TestShell().run(...args)).toMatchObject({
    exitCode: 2,
    stderr: `plexo: ${out} already exists; --force overwrites it\n`,
  });
  await new TestShell().run(...args, "--force", "--every", "1d", "--separator", "tab");
  expect(readFileSync(out, "utf8")).toContain('2026-03-01 00:00:00.000\t"s"\t4\t\t80.75\r\n');
});

test.each([
  ["15min", "UTC", "2026-03-01 12:00"],
  ["1w", "UTC", "2026-02-23 00:00"],
  // There, it is Monday already.
  ["1w", "Pacific/Auckland", "2026-03-02 00:00"],
  ["7d", "UTC", "2026-02-26 00:00"],
])("with --every %s in %s, the row of a Sunday noon starts at %s", async (every, zone, start) => {
  const { path, out } = await newRecording();
  await new TestShell().run(
    "export",
    path,
    topic,
    "-o",
    out,
    "--time-zone",
    zone,
    "--every",
    every,
  );
  expect(readFileSync(out, "utf8").split("\r\n").slice(1)).toEqual([
    `${start}:00.000,"s",4,,80.75`,
    "",
  ]);
});

test("--by and --stats add rows and columns, and need --every", async () => {
  const { path, out } = await newRecording();
  const run = (...args: string[]) =>
    new TestShell().run("export", path, topic, "-o", out, "--force", ...args);
  await run("--every", "1h", "--stats", "max,min", "--stats", "weighted");
  expect(readFileSync(out, "utf8")).toMatch(
    /"t","t max","t min","t weighted","t coverage"\r\n.*,80.75,200,0,43.\d+/,
  );
  expect((await run("--every", "1h", "--by", "t")).stdout).toContain("4 rows");
  expect(await run("--by", "t")).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining("--by needs --every"),
  });
});

test("a type name in place of a topic gets a hint", async () => {
  const { directory, path } = await newRecording();
  const out = join(directory, "out.csv");
  const { exitCode, stderr } = await new TestShell().run("export", path, "Reading", "-o", out);
  expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/nothing to export.*plexo info/)]);
});

test("a terminal gets a progress bar, and undecodable messages a warning", async () => {
  const { directory, path } = await newRecording();
  const shell = new TestShell();
  shell.stdout.isTTY = true;
  const { exitCode, stdout, stderr } = await shell.run(
    "export",
    path,
    "-o",
    join(directory, "out.xlsx"),
  );
  expect(exitCode).toBe(0);
  expect(stdout).toMatch(/2\/3 decoding \[#+\] 100% {2}5 messages/);
  expect(stdout).toContain(`out.xlsx: 4 rows of ${topic}\n`);
  expect(stderr).toMatch(/^plexo: dev\.Bad\.json: 1 message not decoded: not JSON/);
});

test("Ctrl-C leaves no file", async () => {
  const { directory, path, out } = await newRecording();
  const shell = new TestShell();
  shell.stdout.isTTY = true;
  void shell.printed(/scanning/).then(() => shell.interrupt());
  expect((await shell.run("export", path, "-o", out)).exitCode).toBe(130);
  expect(readdirSync(directory)).toEqual(["in.mcap"]);
});
