import { join } from "node:path";
import { expect, test } from "vitest";
import {
  bytesOf,
  exportEvents,
  message,
  newDirectory,
  noonMs,
  topic,
} from "../../support/exports.ts";
import { convert, readBack } from "./read-back.ts";

const id = "12345678901234567891";
const texts = ["=1+1", "+1", "-1+1", "@x", " =1+1", "1E5", "007", id, "1.2.26", 'Kühl <&> "🍺"\nb'];
const events = [
  message(0.25, { "=2+2": -1.5, on: true }),
  message(1, 0, { payload: bytesOf(`{"text":${id}}`) }),
  ...texts.map((text) => message(2, { text })),
];
const firstRow = [{ date: "2026-03-01T13:00:00.25" }, "s", null, -1.5, true];
const timeZone = "Europe/Berlin";

test("in XLSX, text stays text, times are dates, and each type has its sheet", async () => {
  const path = join(newDirectory(), "out.xlsx");
  const odd = [{ text: "a\u0001\uffff\ud800b" }, { text: "_x0041_" }, { text: "x".repeat(40_000) }];
  const others = odd.map((value) => message(3, value, { topic: "dev.a/b[1].json" }));
  await exportEvents([...events, ...others], { path, timeZone });
  const sheets = await readBack(path);
  expect(Object.keys(sheets)).toEqual(["Reading", "a-b-1-", "Warnings"]);
  const [headings, first, ...rows] = sheets["Reading"] ?? [];
  expect(headings).toEqual(["time (Europe/Berlin)", "sender", "note", "=2+2", "on", "text"]);
  expect(first).toEqual(firstRow);
  expect(rows.map((row) => row[5])).toEqual([id, ...texts]);
  expect(sheets["a-b-1-"]?.map((row) => row[3])).toEqual([
    "text",
    expect.stringMatching(/^a.*b$/),
    "_x0041_",
    `${"x".repeat(32_766)}…`,
  ]);
  expect(sheets["Warnings"]).toEqual([[expect.stringContaining("1 text cut")]]);
});

test("the table of a plot has local times, numbers, empty gaps and no formula", async () => {
  const path = join(newDirectory(), "out.xlsx");
  const readings = [
    message(0, { mode: "=1+1", value: 12, unit: "°C", on: true }, { key: "A" }),
    message(900, { mode: "007", on: false }, { key: "A" }),
  ];
  const lines = ["mode", "value", "on"].map((field) => ({ topic, field, name: `=${field}` }));
  const plot = { span: { fromMs: noonMs, toMs: noonMs + 5_400_000 }, everyMs: 3_600_000, lines };
  await exportEvents(readings, { path, timeZone, plot });
  const rows = (await readBack(path))["plot"] ?? [];
  expect(rows).toEqual([
    ["time (Europe/Berlin)", "=value A (°C)", "=on A", "=mode A"],
    [{ date: "2026-03-01T13:00:00" }, 12, 0.25, "007"],
    [{ date: "2026-03-01T14:00:00" }, null, 0, "007"],
    ["interval: 1 h"],
  ]);
  expect(await convert(path)).toContain("<text:p>2026-03-01 14:00</text:p>");
});

// The filter: separator, quote, UTF-8, first line, column types, locale, whether quoted fields are
// text, and whether dates are detected.
test.for([
  { locale: "English", decimalComma: false, filter: "44,34,76,1,,1033,true,true" },
  { locale: "German", decimalComma: true, filter: "59,34,76,1,,1031,true,true" },
])("CSV has its numbers, dates and texts in $locale", async ({ decimalComma, filter }) => {
  const path = join(newDirectory(), "out.csv");
  await exportEvents(events, { path, timeZone, decimalComma });
  const [headings, first, ...rows] = (await readBack(path, filter))["out"] ?? [];
  expect(headings).toEqual(["time (Europe/Berlin)", "sender", "note", "'=2+2", "on", "text"]);
  expect(first?.slice(0, 4)).toEqual(firstRow.slice(0, 4));
  const guarded = texts.map((text, index) => (index < 5 ? `'${text}` : text));
  expect(rows.map((row) => row[5])).toEqual([id, ...guarded]);
});

test.for([
  { how: "with the default settings", filter: undefined },
  { how: "with the wrong separator", filter: "59,34,76" },
])("no text of a CSV file becomes a formula $how", async ({ filter }) => {
  const path = join(newDirectory(), "out.csv");
  const inner = ["a;=1+1;b", "a\n=1+1\nb", "\0=1+1"].map((text) => message(3, { text }));
  await exportEvents([...events, ...inner, message(4, 1, { key: "=1+1", sender: "=1+1" })], {
    path,
  });
  const cells = (await readBack(path, filter))["out"]?.flat() ?? [];
  expect(cells).toContain("'=1+1");
  expect(cells.filter((cell) => Object.hasOwn(Object(cell), "formula"))).toEqual([]);
});
