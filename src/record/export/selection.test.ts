import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readXlsx } from "hucre/xlsx";
import { expect, test } from "vitest";
import {
  csvOf,
  exportEvents,
  message,
  newDirectory,
  noonMs,
  topic,
} from "../../../test/support/exports.ts";

const relay = "dev.cellar.Relay.json";
const probe = { topic, key: "A", field: "value", name: "Probe" };

test("selected fields of several types get a column each, in the given order", async () => {
  const timeMs = noonMs + 4_000;
  const { lines } = await csvOf(
    [
      message(0, false, { topic: relay }),
      message(1, { value: 9.5, unit: "°C" }, { key: "A" }),
      message(2, { value: 18, unit: "°C" }, { key: "B" }),
      message(3, { value: 49, unit: "°F" }, { key: "A" }),
      { kind: "status", timeMs, topic, key: "A", sender: "s", status: "silent", sinceMs: timeMs },
    ],
    {
      columns: [
        probe,
        { topic: relay, field: "", name: "Chiller" },
        { ...probe, key: "C", name: "Absent" },
      ],
    },
  );
  expect(lines).toEqual([
    '"time (UTC)","Probe (°C)","Probe (°F)","Chiller","Absent","sender","note"',
    '2026-03-01 12:00:00.000,,,FALSE,,"s",',
    '2026-03-01 12:00:01.000,9.5,,,,"s",',
    '2026-03-01 12:00:03.000,,49,,,"s",',
    '2026-03-01 12:00:04.000,,,,,"s","Probe: stale: silent"',
  ]);
});

test("a selected field without a key has a column for each key", async () => {
  const events = ["A", "B"].map((key) => message(0, 1, { key }));
  const { lines } = await csvOf(events, { columns: [{ ...probe, key: undefined }] });
  expect(lines[0]).toBe('"time (UTC)","Probe A","Probe B","sender","note"');
});

test("columns must not be empty, or be combined with intervals", async () => {
  await expect(csvOf([], { columns: [] })).rejects.toThrow("at least one");
  await expect(csvOf([], { columns: [probe], everyMs: 1 })).rejects.toThrow("cannot be combined");
});

test("a workbook has one sheet, and a name becomes no formula in either format", async () => {
  const events = [message(0, 9.5, { key: "A" }), message(1, true, { topic: relay })];
  const columns = [probe, { topic: relay, field: "", name: "=1+1" }];
  const path = join(newDirectory(), "out.xlsx");
  await exportEvents(events, { path, columns });
  const { sheets } = await readXlsx(readFileSync(path));
  expect(sheets.map(({ name }) => name)).toEqual(["selection"]);
  expect(sheets[0].rows.map((row) => row.slice(1, 3))).toEqual([
    ["Probe", "=1+1"],
    [9.5, null],
    [null, true],
  ]);
  expect((await csvOf(events, { columns })).lines[0]).toContain(`"'=1+1"`);
});
