import { rm, truncate, writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { partPath } from "../../../../src/record/file/part-names.ts";
import { openRecording } from "../../../../src/record/file/recording.ts";
import { createRecorder } from "../../../../src/record/recorder/recorder.ts";
import { eventsOf, message, startMs, temporaryPath } from "../../../support/recording-files.ts";

const minuteMs = 60_000;

function program(offsetMs, id, status = "running") {
  return { kind: "program", timeMs: startMs + offsetMs, id, name: id, host: "pi", status };
}

function withdrawal(offsetMs, key) {
  const { timeMs, topic, sender } = message(offsetMs);
  return { kind: "status", timeMs, topic, key, sender, status: "withdrawn", sinceMs: undefined };
}

function stale(offsetMs, key) {
  return { ...withdrawal(offsetMs, key), status: "connection-lost", sinceMs: startMs + offsetMs };
}

async function run(path, events) {
  const recorder = await createRecorder({ path, partMs: minuteMs });
  for (const event of events) await recorder.write(event);
  await recorder.close();
}

const firstRun = [
  program(0, "a1"),
  program(0, "b2"),
  ...["gone", "stays", "late"].map((key) => message(1, { key })),
];

test("a restart ends the values and programs that the new run does not find", async () => {
  const path = await temporaryPath();
  await run(path, firstRun);
  // A recorder that was killed before its first chunk.
  await run(path, []);
  await truncate(partPath(path, 2), 20);
  const secondRun = [
    program(10_000, "a1"),
    message(10_200, { key: "stays", role: "snapshot" }),
    message(20_000, { key: "late" }),
  ];
  await run(path, secondRun);
  const ended = [withdrawal(10_000, "gone"), withdrawal(10_000, "late")];
  const rest = [...ended, program(10_000, "b2", "closed"), ...secondRun];
  const during = [...firstRun, ...["gone", "stays", "late"].map((key) => stale(1, key))];
  expect(await eventsOf(path)).toEqual([...during, ...rest]);
  expect(await eventsOf(path, { toMs: startMs + 5_000 })).toEqual(during);
  expect((await eventsOf(path, { fromMs: startMs + 5_000 })).slice(8)).toEqual(rest);
  const { programs, warnings } = (await openRecording(path)).info;
  expect(warnings).toEqual([
    "nothing was recorded from 2026-03-01T12:00:00.001Z to 2026-03-01T12:00:10.000Z",
  ]);
  expect(programs).toMatchObject([
    { id: "a1", status: "running" },
    { id: "b2", status: "closed" },
  ]);
});

test("a withdrawal in a missing part is not lost, and rotation adds none", async () => {
  const path = await temporaryPath();
  await run(path, [...firstRun, withdrawal(minuteMs, "gone"), program(2 * minuteMs, "c3")]);
  const statuses = async () => (await eventsOf(path)).filter(({ kind }) => kind === "status");
  expect(await statuses()).toEqual([withdrawal(minuteMs, "gone")]);
  expect((await openRecording(path)).info.warnings).toEqual([]);
  await rm(partPath(path, 2));
  expect((await statuses()).slice(3)).toEqual([withdrawal(2 * minuteMs, "gone")]);
});

test("an unreadable part is left out with a warning, unless it is the only one", async () => {
  const path = await temporaryPath();
  await writeFile(partPath(path, 1), "not a recording");
  await expect(openRecording(path)).rejects.toThrow(/not an MCAP file/);
  await run(path, firstRun);
  expect((await openRecording(path)).info).toMatchObject({
    messageCount: 3,
    isComplete: false,
    warnings: [expect.stringMatching(/left out: .*000001.mcap is not an MCAP file/)],
  });
});

test("reading continues after a part that is deleted while it is read", async () => {
  const path = await temporaryPath();
  await run(path, [message(0), message(1)]);
  await run(path, [message(20_000)]);
  const read = [];
  for await (const event of (await openRecording(path)).events()) {
    if (read.push(event.timeMs - startMs) === 1) await rm(partPath(path, 1));
  }
  expect(read).toEqual([0, 1, 20_000]);
});
