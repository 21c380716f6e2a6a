import { readFileSync } from "node:fs";
import { join } from "node:path";
import { readXlsx } from "hucre/xlsx";
import type { MonitorEvent, ProgramEvent, StatusEvent } from "plexo/monitor";
import { type ExportOptions, exportTables, openRecording } from "plexo/record";
import { describe, expect, test } from "vitest";
import {
  csvOf,
  described,
  exportEvents,
  message,
  newDirectory,
  noonMs,
  topic,
} from "../../../test/support/exports.ts";
import { createRecordingFile } from "../file/writer.ts";

const hour = 3_600;
const everyMs = hour * 1_000;
const at = (seconds: number) => noonMs + seconds * 1_000;
const stats = ["weighted", "min", "max"] as const;

function program(seconds: number, id: string, to: ProgramEvent["status"], host = "pi") {
  return { kind: "program", timeMs: at(seconds), id, name: "probe", host, status: to } as const;
}
function status(seconds: number, to: StatusEvent["status"], more = {}): MonitorEvent {
  const value = { topic, key: "K", sender: "s", sinceMs: undefined };
  return { kind: "status", timeMs: at(seconds), status: to, ...value, ...more };
}
const kept = (seconds: number, value: unknown, more = {}) =>
  message(seconds, value, { key: "K", ...more });
const from = (sender: string, seconds: number, value: unknown) =>
  message(seconds, value, { sender });
const shortened = (line: string) => line.replace(/^\S+ (\d\d):00:00.000/, "$1").replaceAll('"', "");

function withoutCoverage([heading = "", ...lines]: readonly string[]): string[] {
  const isShown = heading.split(",").map((name) => !name.includes(" coverage"));
  const cellsOf = (line: string) => line.split(/,(?! )/).filter((_, column) => isShown[column]);
  return lines.map((line) => shortened(cellsOf(line).join()));
}

/** The hourly rows, each beginning with its hour, without quotes and coverage. */
async function rowsOf(events: readonly MonitorEvent[], options: Partial<ExportOptions> = {}) {
  return withoutCoverage((await csvOf(events, { everyMs, ...options })).lines);
}

describe("senders", () => {
  const first = [program(0, "a", "running"), from("a", 1, 4)];
  test.for<[string, MonitorEvent[], string[]]>([
    [
      "a restarted program continues its series",
      [program(2, "a", "closed"), program(60, "b", "joined"), from("b", 61, 6)],
      ["12,probe,2,,5"],
    ],
    [
      "so does one whose predecessor is missed only after its start",
      [from("b", 3, 6), program(3, "b", "joined"), program(6, "a", "silent")],
      ["12,probe,2,,5"],
    ],
    [
      "programs of one name that run together do not mix",
      [program(2, "b", "joined"), from("b", 3, 20), program(60, "a", "closed")],
      ["12,probe,1,,4", "12,probe #2,1,,20"],
    ],
    [
      "nor do programs on different hosts",
      [program(2, "a", "closed"), program(3, "b", "joined", "other"), from("b", 4, 20)],
      ["12,probe,1,,4", "12,probe #2,1,,20"],
    ],
    [
      "nor does a silent one that returns",
      [program(5, "a", "silent"), program(6, "b", "joined"), from("b", 7, 20), from("a", 90, 4)],
      ["12,probe,2,,4", "12,probe #2,1,,20"],
    ],
    [
      "of two that have ended, a new one continues neither",
      [program(1, "b", "joined"), from("b", 2, 20), program(3, "a", "closed")].concat(
        program(3, "b", "closed"),
        program(9, "c", "joined"),
        from("c", 9, 21),
      ),
      ["12,probe,1,,4", "12,probe #2,1,,20", "12,probe #3,1,,21"],
    ],
  ])("%s", async ([, events, rows]) => {
    expect(await rowsOf([...first, ...events])).toEqual(rows);
  });

  test("the staleness of a predecessor does not end the new value", async () => {
    const events = [
      program(0, "s", "running"),
      kept(0, 10),
      program(1_800, "new", "joined"),
      kept(1_800, 20, { sender: "new" }),
      status(1_803, "silent"),
      program(1_803, "s", "silent"),
      kept(hour, 0, { sender: "new" }),
    ];
    expect((await rowsOf(events, { stats }))[0]).toBe("12,K,probe,2,,15,15,10,20");
  });

  test.for([
    [1, 1],
    [200, 2],
  ] as const)("a schema %i large messages late takes %i passes", async ([count, passCount]) => {
    const large = { topic: "dev.Large.bytes", payload: new Uint8Array(65_536) };
    const text = JSON.stringify({ type: "number", unit: "°F" });
    const events = [
      message(0, 68),
      ...Array.from({ length: count }, () => message(1, 0, large)),
      described(2, { notation: "json-schema", text }),
    ];
    let readCount = 0;
    const source = { events: () => ((readCount += 1), events) };
    const { paths } = await exportTables(source, { path: join(newDirectory(), "a.csv"), everyMs });
    expect(readFileSync(paths[1] ?? "", "utf8")).toContain('"value (°F)"');
    expect(readCount).toBe(passCount);
  });
});

describe("texts", () => {
  const tanks = [4, 20, 6, 22].map((t, index) =>
    message(index, { tank: t < 10 ? "A" : "B", t, at: new Date(at(index)).toJSON() }),
  );

  test("one that varies within a mean is left out, and the split is offered", async () => {
    const { lines, warnings } = await csvOf(tanks, { everyMs });
    expect(lines.slice(1).map(shortened)).toEqual([
      "12,s,4,mixed: tank,,13,2026-03-01T12:00:03.000Z",
    ]);
    expect(warnings).toEqual([expect.stringMatching(/values of tank.* --by tank$/)]);
  });

  test("by splits the rows, also in a workbook", { tags: "long" }, async () => {
    const path = join(newDirectory(), "out.xlsx");
    const options = { path, everyMs, by: ["tank"], stats: ["max"] } as const;
    expect((await exportEvents(tanks, options)).warnings).toEqual([]);
    const [sheet] = (await readXlsx(readFileSync(path))).sheets;
    expect(sheet?.rows.map((row) => row.slice(4, 7))).toEqual([
      ["tank", "t", "t max"],
      ["A", 5, 6],
      ["B", 21, 22],
    ]);
  });

  test("by takes nested numbers and missing values, and reports an unknown field", async () => {
    const events = [1, 2, 1, null].map((id, t) => message(t, { tank: { id }, t }));
    const { lines, warnings } = await csvOf(events, { everyMs, by: ["tank.id", "tnak"] });
    expect(lines.slice(1).map(shortened)).toEqual(["12,s,2,,1,1", "12,s,1,,2,1", "12,s,1,,,3"]);
    expect(warnings).toEqual([expect.stringContaining('no message has the field "tnak"')]);
  });

  test("a name that some messages lack is left out too", async () => {
    const events = [message(0, { t: 20 }), message(1, { t: 4, tank: "A" })];
    expect(await rowsOf(events)).toEqual(["12,s,2,mixed: tank,12,"]);
  });

  test("without a mean, the last one stays", async () => {
    expect(await rowsOf([message(0, "open"), message(1, "shut")])).toEqual(["12,s,2,,shut"]);
  });
});

describe("stats", () => {
  test("a value counts until the next, and fills the hours between", async () => {
    const value = (watts: number) => ({ name: "chiller", watts });
    const events = [kept(0, value(20)), kept(2.75 * hour, value(120)), kept(3 * hour, value(30))];
    expect(await rowsOf(events, { stats })).toEqual([
      "12,K,s,1,,chiller,20,20,20,20",
      "13,K,s,0,,chiller,,20,20,20",
      "14,K,s,1,,chiller,120,45,20,120",
      "15,K,s,1,,chiller,30,,30,30",
    ]);
  });

  test("it counts only while it is fresh and known, and never as zero", async () => {
    const events = [
      kept(0, 10),
      status(0.5 * hour, "silent", { sinceMs: at(0.25 * hour) }),
      kept(0.75 * hour, 30),
      status(1.5 * hour, "expired"),
      status(4.5 * hour, "fresh"),
      kept(5.25 * hour, null),
      kept(5.75 * hour, 50),
      status(6 * hour, "withdrawn"),
      kept(9 * hour, 1),
    ];
    expect(await rowsOf(events, { stats: ["weighted"] })).toEqual([
      "12,K,s,2,fresh,20,20",
      "13,K,s,0,stale: expired,,30",
      "16,K,s,0,fresh,,30",
      "17,K,s,2,,50,40",
      "18,K,s,0,withdrawn,,",
      "21,K,s,1,,1,",
    ]);
  });

  test("a new unit or group ends the old value of its key", async () => {
    const events = [
      kept(0, { value: 20, unit: "°C" }),
      kept(0.5 * hour, { value: 68, unit: "°F" }),
      status(1.5 * hour, "closed"),
    ];
    expect(await rowsOf(events, { stats: ["weighted"], by: ["unit"] })).toEqual([
      "12,K,s,1,,20,20,°C,,",
      "12,K,s,1,,,,°F,68,68",
      "13,K,s,0,stale: closed,,,°F,,68",
    ]);
  });

  test("a first message without its key joins the series of that key", async () => {
    const description = { hasKeys: true, keyField: "tank", isDurable: false, keyCount: 1 };
    const events = [
      message(0, { tank: "K", t: 10 }),
      described(0, undefined, { kept: description }),
      kept(1, { tank: "K", t: 10 }, { role: "snapshot" }),
      status(2, "withdrawn", { key: undefined }),
      kept(0.5 * hour, { tank: "K", t: 30 }),
      status(hour, "closed"),
    ];
    expect(await rowsOf(events, { stats: ["weighted"] })).toEqual([
      "12,K,s,2,,K,20,20",
      "13,K,s,0,stale: closed,,,",
    ]);
  });

  test("a message that is not kept counts only in its own interval", async () => {
    const events = [message(0, 10), message(0.75 * hour, 50), message(3.5 * hour, 1)];
    expect(await rowsOf(events, { stats })).toEqual(["12,s,2,,30,20,10,50", "15,s,1,,1,,1,1"]);
  });

  test("a day of 25 hours weighs all of them", async () => {
    const start = { timeMs: Date.parse("2026-10-24T22:00Z") };
    const later = (hours: number) => ({ timeMs: start.timeMs + hours * everyMs });
    const events = [kept(0, 0, start), kept(0, 25, later(24)), kept(0, 0, later(25))];
    const options = { stats: ["weighted"], timeZone: "Europe/Berlin" } as const;
    expect((await rowsOf(events, { ...options, everyMs: 24 * everyMs }))[0]).toBe(
      "00,2,K,s,2,,12.5,1",
    );
    expect(await rowsOf(events, options)).toHaveLength(26);
  });

  async function recordedRows(events: readonly MonitorEvent[], options: Partial<ExportOptions>) {
    const [path, out] = ["in.mcap", "out.csv"].map((name) => join(newDirectory(), name));
    const file = await createRecordingFile(path);
    for (const event of events) await file.write(event);
    await file.close();
    await using recording = await openRecording(path);
    const common = { path: out, everyMs, timeZone: "UTC", topics: [topic] };
    await exportTables(recording, { ...common, stats: ["weighted"], ...options });
    return withoutCoverage(readFileSync(out, "utf8").split("\r\n").slice(0, -1));
  }
  const other = (seconds: number, more = {}) =>
    message(seconds, 0, { topic: "dev.Other.json", ...more });

  test("it starts with the value in effect, and ends with the span or the recording", async () => {
    const events = [kept(0, 10), kept(2.75 * hour, 30), other(4.5 * hour)];
    const rows = ["14,K,s,1,,30,20", "15,K,s,0,,,30", "16,K,s,0,,,30"];
    const fromMs = at(2.5 * hour);
    expect(await recordedRows(events, { fromMs, toMs: at(9 * hour) })).toEqual(rows);
    expect(await recordedRows(events, { fromMs, toMs: at(4 * hour) })).toEqual(rows.slice(0, 2));
  });

  test("a step of the clock neither fills nor mixes hours", async () => {
    const year = 365 * 24 * hour;
    const events = [
      kept(-year, 10),
      other(0.5 * hour, { clockStepMs: year * 1_000 }),
      kept(1.5 * hour, 20),
      kept(0.75 * hour, 40, { clockStepMs: -everyMs }),
      other(hour),
    ];
    expect(await recordedRows(events, {})).toEqual([
      "12,K,s,1,clock set forward,10,10",
      "12,K,s,0,clock set forward,,10",
      "13,K,s,1,clock set back,20,13.3333333333333",
      "12,K,s,1,clock set back,40,40",
    ]);
  });

  test("a step within an interval continues its row", async () => {
    const events = [
      kept(0, 10),
      kept(0.25 * hour, 40, { clockStepMs: -everyMs / 2 }),
      kept(hour, 0),
    ];
    expect((await rowsOf(events, { stats }))[0]).toBe("12,K,s,2,clock set back,25,25,10,40");
    const { lines } = await csvOf(events);
    expect(lines[2]).toBe('2026-03-01 12:15:00.000,,,"clock set back",');
  });

  test("filling a long gap can be cancelled", async () => {
    const signal = AbortSignal.timeout(1);
    const events = [kept(0, 1), kept(1e6, 2)];
    await expect(csvOf(events, { everyMs: 1, stats, signal })).rejects.toThrow(/timeout/);
  });
});

describe("outages", () => {
  const weighted = { everyMs, stats: ["weighted"] } as const;
  const covered = async (events: readonly MonitorEvent[], options = {}) =>
    (await csvOf(events, { ...weighted, ...options })).lines.slice(1).map(shortened);

  /** Each list of events is one run of a logger. */
  async function logged(runs: readonly MonitorEvent[][], options: Partial<ExportOptions> = {}) {
    const directory = newDirectory();
    for (const [index, events] of runs.entries()) {
      const file = await createRecordingFile(join(directory, `a.part-00000${index + 1}.mcap`));
      for (const event of events) await file.write(event);
      await file.close();
    }
    await using recording = await openRecording(join(directory, "a.mcap"));
    const path = join(directory, "out.csv");
    await exportTables(recording, { path, timeZone: "UTC", ...weighted, ...options });
    return readFileSync(path, "utf8").split("\r\n").slice(1, -1).map(shortened);
  }

  test.for(["closed", "silent"] as const)("a value ends when its sender is %s", async (end) => {
    const first = [program(0, "a", "joined"), from("a", 0, 10), from("a", 270, 30)];
    const second = [program(1_800, "b", "joined"), from("b", 1_800, 10), from("b", 2_160, 10)];
    expect(await covered([...first, program(360, "a", end), ...second])).toEqual([
      "12,probe,4,,15,12.5,0.2",
    ]);
  });

  test("that of a one-shot sender lasts until the next", async () => {
    const run = (id: string, seconds: number, value: number) => [
      program(seconds, id, "joined"),
      from(id, seconds, value),
      program(seconds, id, "closed"),
    ];
    const events = [...run("a", 0, 10), ...run("b", 2_700, 50), ...run("c", hour, 0)];
    expect((await covered(events))[0]).toBe("12,probe,2,,30,20,1");
  });

  test.for(["s", undefined])("a break ends the value of sender %s", async (sender) => {
    const sent = (seconds: number, value: number) => message(seconds, value, { sender });
    const runs = [
      [sent(0, 10), sent(360, 30)],
      [sent(1_800, 20), sent(2_160, 20)],
    ];
    expect(await logged(runs)).toEqual([`12,${sender ?? ""},4,,20,15,0.2`]);
    expect(await logged(runs, { toMs: at(900) })).toEqual([`12,${sender ?? ""},2,,20,10,0.1`]);
  });

  test("a span that begins in a break has no old value", async () => {
    const runs = [[kept(0, 10)], [kept(1.5 * hour, 20), kept(2 * hour, 20)]];
    expect((await logged(runs, { fromMs: at(900), stats })).slice(0, 2)).toEqual([
      "12,K,s,0,stale: connection-lost,,,,,",
      "13,K,s,1,,20,20,0.5,20,20",
    ]);
  });

  test("the coverage of a long day is relative to its 25 hours", async () => {
    const timeMs = Date.parse("2026-10-24T22:00Z");
    const events = [kept(0, 1, { timeMs }), kept(0, 1, { timeMs: timeMs + 5 * everyMs })];
    const options = { everyMs: 24 * everyMs, timeZone: "Europe/Berlin" };
    expect(await covered(events, options)).toEqual(["00,K,s,2,,1,1,0.2"]);
  });
});

describe("snapshots", () => {
  const sent = (sequence: number, value: number, more = {}) =>
    kept(sequence, value, { sequence, ...more });
  const role = "snapshot";

  test("one that has overtaken its message counts once", async () => {
    const events = [sent(0, 10), sent(2, 40, { role }), sent(1, 10, { timeMs: at(2) })];
    expect(await rowsOf(events)).toEqual(["12,K,s,3,,20"]);
    expect(await rowsOf([...events, sent(2, 40)])).toEqual(["12,K,s,3,,20"]);
    expect(await rowsOf([sent(0, 10), sent(hour, 40, { role }), sent(hour + 1, 20)])).toEqual([
      "12,K,s,1,,10",
      "13,K,s,2,,30",
    ]);
  });

  test.for([{}, { stats }, { by: ["tank"] }])(
    "a message that it has overtaken counts in its own interval, with %j",
    async (options) => {
      const value = (celsius: number) => ({ celsius, tank: "A" });
      const events = [
        kept(0, value(10), { sequence: 0 }),
        kept(hour - 1, value(40), { sequence: 1, role }),
        kept(hour + 1, value(40), { sequence: 1 }),
        kept(hour + 2, value(20), { sequence: 2 }),
      ];
      const rows = await rowsOf(events, options);
      expect(rows.map((row) => row.split(",").slice(0, 6).join())).toEqual([
        "12,K,s,2,,25",
        "13,K,s,2,,30",
      ]);
    },
  );

  test("first messages get their keys from it, and nothing is withdrawn", async () => {
    const events = [
      sent(0, 10, { key: undefined }),
      sent(0, 10, { role }),
      sent(1, 20),
      status(2, "withdrawn", { key: undefined }),
    ];
    expect((await csvOf(events)).lines.slice(1).map((line) => line.slice(24))).toEqual([
      '"K","s",,10',
      '"K","s","snapshot",10',
      '"K","s",,20',
    ]);
    expect(await rowsOf(events)).toEqual(["12,K,s,2,,15"]);
  });
});

test.for<[object, RegExp]>([
  [{ by: ["tank"] }, /by needs everyMs/],
  [{ everyMs, by: [1] }, /list of field names/],
  [{ everyMs, stats: ["median"] }, /weighted, min, max/],
])("%j is refused", async ([options, text]) => {
  await expect(csvOf([message(0, 1)], options)).rejects.toThrow(text);
});

test("the older value of a restarted program does not replace that of its predecessor", async () => {
  const older = { sender: "b", role: "snapshot", olderThan: "a" };
  const events = [
    program(0, "a", "running"),
    kept(0, 4, { sender: "a" }),
    program(1, "a", "closed"),
    program(2, "b", "joined"),
    kept(2, 20, older),
    program(hour - 1, "b", "closed"),
  ];
  expect(await rowsOf(events, { stats: ["weighted"] })).toEqual(["12,K,probe,1,,4,4"]);
});
