import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { create, toBinary } from "@bufbuild/protobuf";
import { FieldDescriptorProto_Type, FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { readXlsx } from "hucre/xlsx";
import { bytesCodec, StoreError, UsageError } from "plexo";
import { avroCodec } from "plexo/avro";
import { compressedCodec } from "plexo/compressed";
import type { MonitorEvent } from "plexo/monitor";
import { type ExportOptions, exportTables } from "plexo/record";
import { loadTranscoder } from "plexo/schemas";
import { describe, expect, test } from "vitest";
import {
  bytesOf,
  csvOf,
  described,
  exportEvents,
  message,
  newDirectory,
  noonMs,
  topic,
} from "../../../test/support/exports.ts";
import { Staging } from "../../io/staging.ts";
import type { ExportProgress } from "./options.ts";
import { writeWorkbook } from "./xlsx.ts";

const unitSchema = (unit: string) => ({
  notation: "json-schema",
  text: JSON.stringify({
    properties: { t: { $ref: "#/$defs/t" } },
    $defs: { t: { anyOf: [{ type: "number", unit }, { type: "null" }] } },
  }),
});
const stale = (seconds: number, key: string, sender = "s"): MonitorEvent => {
  const timeMs = noonMs + seconds * 1_000;
  return { kind: "status", timeMs, topic, key, sender, status: "silent", sinceMs: timeMs };
};
const lost = (count: number, of: string | undefined, reason = "gap"): MonitorEvent => ({
  kind: "loss",
  timeMs: noonMs + 9_000,
  topic: of,
  count,
  reason,
});
const program = (id: string): MonitorEvent => ({
  kind: "program",
  timeMs: noonMs + 9_000,
  id,
  name: "cellar",
  host: "h",
  status: "joined",
});
const withoutTimes = (lines: readonly string[]) => lines.map((line) => line.replace(/^.*?,/, ""));

describe("columns", () => {
  test("a message from a stream has the time at which the server stored it", async () => {
    const { lines } = await csvOf([message(60, 1, { storedAtMs: noonMs + 5_000 }), message(61, 2)]);
    expect(lines.slice(1).map((line) => /:(\d\d:\d\d)/.exec(line)?.[1])).toEqual([
      "00:05",
      "01:01",
    ]);
  });

  test("nested fields, short arrays and late fields get columns; names may follow messages", async () => {
    const long = Array.from({ length: 17 }, () => 0);
    const { lines } = await csvOf([
      message(0, { cone: { t: -1.5 }, xy: [1, null] }, { key: "A" }),
      message(1.5, { note: "x", on: false, long }, { sender: "other", role: "snapshot" }),
      program("s"),
      program("other"),
    ]);
    expect(lines).toEqual([
      '"time (UTC)","key","sender","note","cone.t","xy.0","note #2","on","long"',
      '2026-03-01 12:00:00.000,"A","cellar",,-1.5,1,,,',
      `2026-03-01 12:00:01.500,,"cellar #2","snapshot",,,"x",FALSE,"[${long.join()}]"`,
    ]);
  });

  test("each unit has its own column, from a late schema or a sibling field", async () => {
    const { lines } = await csvOf([
      message(0, { t: 20 }),
      message(1, { t: 68 }, { sender: "us" }),
      message(2, { value: 3, unit: "bar", battery: 90 }, { sender: undefined }),
      described(3, unitSchema("°C")),
      described(3, unitSchema("°F"), { sender: "us" }),
    ]);
    expect(withoutTimes(lines)).toEqual([
      '"sender","note","t (°C)","t (°F)","value (bar)","unit","battery"',
      '"s",,20,,,,',
      '"us",,,68,,,',
      ',,,,3,"bar",90',
    ]);
  });

  test("each unit and each precision of a time in Avro has its own column", async () => {
    const eventsOf = (sender: string, unit: string, logicalType: string): MonitorEvent[] => {
      const fields = [
        { name: "t", type: "double", unit },
        { name: "at", type: { type: "long", logicalType } },
      ];
      const codec = avroCodec({ type: "record", name: "R", fields });
      const [more, text] = [{ topic: "dev.Reading.avro", sender }, codec.schema?.text ?? ""];
      const payload = codec.encode({ t: 20, at: 1 });
      return [described(0, { notation: "avro", text }, more), message(0, 0, { ...more, payload })];
    };
    const { lines } = await csvOf([
      ...eventsOf("a", "°C", "timestamp-millis"),
      ...eventsOf("b", "°F", "timestamp-micros"),
    ]);
    expect(lines[0]).toContain('"t (°C)","at (ms)","t (°F)","at (µs)"');
  });

  test("a sender whose description was not recorded does not get the subscribers' unit", async () => {
    const { lines } = await csvOf([
      described(0, unitSchema("°C"), { sender: undefined }),
      message(1, { t: 68 }, { sender: "killed" }),
      message(2, { t: 20 }, { sender: "plain" }),
      described(3, undefined, { sender: "plain" }),
    ]);
    expect(withoutTimes(lines)).toEqual([
      '"sender","note","t","t (°C)"',
      '"killed",,68,',
      '"plain",,,20',
    ]);
  });

  test("fields beyond the limit share one column", async () => {
    const wide = Object.fromEntries(Array.from({ length: 252 }, (_, index) => [`f${index}`, 1]));
    const { lines, warnings } = await csvOf([message(0, wide)]);
    expect(lines[0]).toMatch(/"f249","other fields"$/);
    expect(lines[1]).toMatch(/,1,"\{""f250"":1,""f251"":1\}"$/);
    expect(warnings).toEqual([expect.stringContaining("250 columns")]);
  });

  test("long integers keep their digits, and negative ones get no apostrophe", async () => {
    const payload = bytesOf(
      "[-9007199254740993,1152921504606846976,1e300,1e999,0.1234567890123456]",
    );
    const { lines } = await csvOf([message(0, 0, { payload })]);
    expect(withoutTimes(lines)[1]).toBe(
      '"s",,"-9007199254740993","1152921504606846976",1e+300,"Infinity",0.1234567890123456',
    );
  });
});

describe("decoding", () => {
  test("a binary message is decoded by its sender's later schema, and by no other", async () => {
    const avro = { topic: "dev.Count.avro" };
    const fields = [{ name: "count", type: "long" }];
    const schema = {
      notation: "avro",
      text: JSON.stringify({ type: "record", name: "C", fields }),
    };
    const payload = (await loadTranscoder(avro.topic, schema)).fromJson('{"count":7}');
    const { lines } = await csvOf([
      message(0, 0, { ...avro, payload }),
      message(1, 0, { ...avro, payload, sender: "hidden" }),
      described(2, schema, avro),
    ]);
    expect(withoutTimes(lines).slice(1)).toEqual([
      '"s",,7',
      `"hidden","not decoded: the sender's schema was not recorded",`,
    ]);
  });

  test("the 64-bit integers of Protocol Buffers are numbers, unlike strings of digits", async () => {
    const proto = { topic: "dev.Count.protobuf" };
    const field = [
      { name: "count", number: 1, type: FieldDescriptorProto_Type.INT64 },
      { name: "code", number: 2, type: FieldDescriptorProto_Type.STRING },
      { name: "zero", number: 3, type: FieldDescriptorProto_Type.INT32 },
    ].map((each) => ({ ...each, jsonName: each.name }));
    const file = [{ name: "c.proto", syntax: "proto3", messageType: [{ name: "C", field }] }];
    const set = toBinary(FileDescriptorSetSchema, create(FileDescriptorSetSchema, { file }));
    const descriptorSet = Buffer.from(set).toString("base64");
    const schema = { notation: "protobuf", text: "", typeName: "C", descriptorSet };
    const payload = (await loadTranscoder(proto.topic, schema)).fromJson('{"count":7,"code":"12"}');
    const { lines } = await csvOf([
      described(0, schema, proto),
      message(0, 0, { ...proto, payload }),
    ]);
    expect(withoutTimes(lines)[1]).toBe('"s",,7,"12",0');
  });

  test("repeated payloads keep their own values, and follow a change of schema", async () => {
    const values = Array.from({ length: 1_000 }, (_, index) => 1_000 + ((index * 7) % 500));
    const { lines } = await csvOf([
      described(0, unitSchema("°C")),
      ...values.map((t) => message(0, { t })),
      described(1, unitSchema("°F")),
      message(1, { t: 1_000 }),
    ]);
    expect(withoutTimes(lines).slice(1)).toEqual([
      ...values.map((t) => `"s",,${t},`),
      '"s",,,1000',
    ]);
  });

  test("compressed messages are decoded", async () => {
    const more = {
      topic: "dev.A.json_gzip",
      payload: compressedCodec(bytesCodec, "gzip").encode(bytesOf("5")),
    };
    const { lines } = await csvOf([message(0, 0, more)]);
    expect(withoutTimes(lines)).toEqual(['"sender","note","value"', '"s",,5']);
  });

  test("undecodable, encrypted and lost messages are reported", async () => {
    const path = join(newDirectory(), "out.csv");
    const events = [
      message(0, 0, { payload: bytesOf("{") }),
      message(1, 0, { topic: "dev.Secret.json_xchacha20-poly1305" }),
      lost(3, topic),
      lost(4, undefined),
      lost(0, undefined, "damaged"),
    ];
    const result = await exportEvents(events, { path });
    expect(result).toMatchObject({ messageCount: 2, undecodedCount: 2, lostCount: 7 });
    expect(result.warnings).toEqual([
      expect.stringMatching(/^dev.Reading.json: 1 message not decoded: not JSON/),
      "dev.Reading.json: 3 messages lost",
      expect.stringMatching(/1 message not decoded: the type is encrypted$/),
      "4 messages of unknown types lost: gap",
      "messages of unknown types lost: damaged",
    ]);
    expect(readFileSync(result.paths[0] ?? "", "utf8")).toMatch(
      /"not decoded: .*\r\n.*"3 lost: gap"/,
    );
  });
});

describe("intervals", () => {
  test("a row has the mean of numbers and the texts that do not vary; nothing is carried on", async () => {
    const { lines } = await csvOf(
      [
        message(1, { t: "unavailable", mode: "off" }, { key: "A" }),
        message(2, { t: 0.1 }, { key: "A" }),
        message(3, { t: 5 }, { key: "B" }),
        message(4, { t: 0.2, mode: "cool" }, { key: "A" }),
        stale(59, "B"),
        stale(60, "A"),
        stale(300, "B", "old"),
        message(301, { t: 6 }, { key: "B" }),
      ],
      { everyMs: 60_000 },
    );
    expect(lines).toEqual([
      '"time (UTC)","key","sender","messages","note","t","mode"',
      '2026-03-01 12:00:00.000,"A","s",3,"mixed: mode",0.15,',
      '2026-03-01 12:00:00.000,"B","s",1,"stale: silent",5,',
      '2026-03-01 12:01:00.000,"A","s",0,"stale: silent",,',
      '2026-03-01 12:05:00.000,"B","old",0,"stale: silent",,',
      '2026-03-01 12:05:00.000,"B","s",1,,6,',
    ]);
  });

  test("without intervals, staleness has its own row", async () => {
    const { lines } = await csvOf([message(0, 1, { key: "A" }), stale(1, "A")]);
    expect(lines[2]).toBe('2026-03-01 12:00:01.000,"A","s","stale: silent",');
  });

  const hourly = (start: string, count: number) =>
    Array.from({ length: count }, (_, hour) =>
      message(0, 1, { timeMs: Date.parse(start) + hour * 3_600_000 }),
    );

  test.for([
    [
      "Europe/Berlin",
      "2026-10-24T23:30Z",
      3,
      1,
      [
        '2026-10-25 01:00:00.000,2,"s",1',
        '2026-10-25 02:00:00.000,2,"s",1',
        '2026-10-25 02:00:00.000,1,"s",1',
      ],
    ],
    [
      "Europe/Berlin",
      "2026-10-24T22:00Z",
      26,
      24,
      ['2026-10-25 00:00:00.000,2,"s",25', '2026-10-26 00:00:00.000,1,"s",1'],
    ],
    [
      "America/New_York",
      "2026-03-08T05:00Z",
      24,
      24,
      ['2026-03-08 00:00:00.000,-5,"s",23', '2026-03-09 00:00:00.000,-4,"s",1'],
    ],
    ["Asia/Kathmandu", "2026-03-01T00:20Z", 1, 1, ['2026-03-01 06:00:00.000,"s",1']],
  ] as const)(
    "they follow the clock of %s from %s",
    async ([timeZone, start, count, hours, rows]) => {
      const { lines } = await csvOf(hourly(start, count), { timeZone, everyMs: hours * 3_600_000 });
      expect(lines.slice(1)).toEqual(rows.map((row) => `${row},,1`));
    },
  );
});

describe("files", () => {
  const many = Array.from({ length: 5_000 }, (_, index) =>
    message(index, { index, padding: "ü".repeat(300) }),
  );

  test("all rows arrive in order, and each phase reports its progress", async () => {
    const reports: ExportProgress[] = [];
    const { lines } = await csvOf(many, { onProgress: (each) => reports.push(each) });
    expect(lines.slice(1).map((line) => Number(line.split(",")[3]))).toEqual([...many.keys()]);
    expect([...new Set(reports.map(({ phase }) => phase))]).toEqual(["scan", "decode", "write"]);
    expect(reports.at(-1)).toEqual({ phase: "write", count: 5_000, totalCount: 5_000 });
  });

  test("topics and the end are applied even if the source ignores them", async () => {
    const events = [message(0, 1), message(0, 2, { topic: "other.A.json" }), message(5, 3)];
    const { tables } = await csvOf(events, { topics: ["dev.>"], toMs: noonMs });
    expect(tables).toEqual([{ topic, rowCount: 1 }]);
  });

  const topics = [
    "../a/b.json",
    "a.History.json",
    "a.X.json",
    "a.x.json",
    "b.X.json",
    `${"ü".repeat(120)}.json`,
  ];
  const ofTopics = topics.map((each) => message(0, 1, { topic: each }));

  test("CSV files have safe and distinct names, and a byte order mark", async () => {
    const directory = newDirectory();
    const { paths } = await exportEvents(ofTopics, { path: join(directory, "out.csv") });
    const names = [
      ".._a_b.json",
      "a.History.json",
      "a.X.json",
      "a.x.json-2",
      "b.X.json",
      `${"ü".repeat(72)}.json`,
    ];
    expect(paths).toEqual(names.map((name) => join(directory, `out.${name}.csv`)));
    expect(readdirSync(directory).sort()).toEqual(paths.map((path) => basename(path)).sort());
    expect(readFileSync(paths[0] ?? "").toString("hex", 0, 3)).toBe("efbbbf");
  });

  test("sheets have valid and distinct names, and frozen headings", { tags: "long" }, async () => {
    const path = join(newDirectory(), "out.xlsx");
    await exportEvents(ofTopics, { path });
    const { sheets } = await readXlsx(readFileSync(path));
    expect(sheets.map(({ name }) => name)).toEqual([
      "-a-b",
      "History_",
      "a.X",
      "x",
      "b.X",
      "ü".repeat(31),
    ]);
    for (const { freezePane, rows } of sheets) {
      expect(freezePane).toMatchObject({ rows: 1 });
      expect(rows[1]).toEqual([new Date(noonMs), "s", null, 1]);
    }
  });

  test("a long table continues on further sheets", async () => {
    const staging = await Staging.beside(join(newDirectory(), "out.xlsx"));
    const sheetOf = (name: string, values: number[]) => ({
      topic: `dev.${name}.json`,
      headings: ["time", name],
      rowCount: values.length,
      async *batches() {
        yield values.map((value) => [noonMs, value]);
      },
    });
    const file = await staging.create();
    const options = { staging, warnings: [], rowsPerSheetMax: 3 };
    await writeWorkbook([sheetOf("A", [1, 2, 3]), sheetOf("B", [4, 5])], file, options);
    const { sheets } = await readXlsx(await file.read(0, file.byteCount));
    await staging.close();
    expect(sheets.map(({ name, rows }) => [name, ...rows.map((row) => row[1])])).toEqual([
      ["A", "A", 1, 2],
      ["A #2", "A", 3],
      ["B", "B", 4, 5],
    ]);
  });

  describe.for(["out.csv", "out.xlsx"])("%s", (name) => {
    test("a file is replaced only on request, even if it appears meanwhile", async () => {
      const directory = newDirectory();
      const path = join(directory, name);
      const onProgress = ({ phase }: ExportProgress) =>
        phase === "write" && writeFileSync(path, "mine");
      const events = [message(0, 1)];
      await expect(exportEvents(events, { path, onProgress })).rejects.toThrow(/already exists/);
      expect(readFileSync(path, "utf8")).toBe("mine");
      await exportEvents(events, { path, overwrite: true });
      expect(readFileSync(path, "utf8")).not.toBe("mine");
      expect(readdirSync(directory)).toEqual([name]);
    });

    test.for(["scan", "decode", "write"])(
      "cancelling in %s leaves the old file alone",
      async (when) => {
        const directory = newDirectory();
        const path = join(directory, name);
        writeFileSync(path, "old");
        const controller = new AbortController();
        const reason = new Error("enough");
        const onProgress = ({ phase }: ExportProgress) =>
          phase === when && controller.abort(reason);
        const options = { path, overwrite: true, onProgress, signal: controller.signal };
        await expect(exportEvents(many.slice(0, 1_200), options)).rejects.toBe(reason);
        expect(readdirSync(directory)).toEqual([name]);
        expect(readFileSync(path, "utf8")).toBe("old");
      },
    );
  });

  test("a failing source leaves nothing, and a missing directory is explained", async () => {
    const directory = newDirectory();
    function* events() {
      yield message(0, 1);
      throw new Error("broken");
    }
    await expect(exportTables({ events }, { path: join(directory, "a.csv") })).rejects.toThrow(
      "broken",
    );
    const missing = exportEvents([message(0, 1)], { path: join(directory, "no", "a.csv") });
    await expect(missing).rejects.toThrow(StoreError);
    await expect(missing).rejects.toThrow(/a\.csv: its directory does not exist/);
    expect(readdirSync(directory)).toEqual([]);
  });

  test.for<[Partial<ExportOptions>, RegExp]>([
    [{ path: "out.xls" }, /must end in \.csv or \.xlsx/],
    [{ timeZone: "Berlin" }, /unknown time zone "Berlin"/],
    [{ separator: "." }, /separator is "\."/],
    [{ separator: ",", decimalComma: true }, /another separator/],
    [{ everyMs: 0 }, /everyMs is 0/],
    [{ fromMs: 2, toMs: 1 }, /must not follow/],
    [{ topics: ["none.>"] }, /nothing to export/],
  ])("%j is refused", async ([options, text]) => {
    const exported = csvOf([message(0, 1)], options);
    await expect(exported).rejects.toThrow(UsageError);
    await expect(exported).rejects.toThrow(text);
  });
});

test("a snapshot does not change the mean of an interval that has messages", async () => {
  const snapshot = (seconds: number, value: number, key: string) =>
    message(seconds, value, { key, role: "snapshot" });
  const { lines } = await csvOf(
    [
      snapshot(0, 100, "A"),
      snapshot(0, 7, "B"),
      message(1, 10, { key: "A" }),
      message(2, 20, { key: "A" }),
      snapshot(3, 20, "A"),
      snapshot(3, 8, "B"),
    ],
    { everyMs: 60_000 },
  );
  expect(withoutTimes(lines).slice(1)).toEqual(['"A","s",2,,15', '"B","s",1,,8']);
});
