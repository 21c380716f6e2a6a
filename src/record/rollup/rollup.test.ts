// @module-tag long
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fromJson, toBinary } from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { expect, test } from "vitest";
import { newFolder } from "../../../test/support/console/recordings.ts";
import { exportTables } from "../export/export-tables.ts";
import { loadZstd } from "../file/compression.ts";
import { Part } from "../file/part.ts";
import { partPath } from "../file/part-names.ts";
import { openRecording } from "../file/recording.ts";
import { rewrite } from "../file/repair.ts";
import type { RecordingEventsOptions } from "../file/types.ts";
import { createRecordingFile } from "../file/writer.ts";
import { Moment } from "../moment.ts";
import { RollupBuilder } from "./builder.ts";
import { eventsOfRollup, jsonOfRollup } from "./format.ts";

const hourMs = 3_600_000;
/** Berlin's clock is set back two hours later. */
const startMs = Date.UTC(2024, 9, 26, 23, 7);
const [keptTopic, plainTopic] = ["dev.Tank.json", "dev.Flow.json"];
const kept = { hasKeys: true, keyField: "tank", isDurable: false };
const schemaIn = (unit) => ({
  notation: "json-schema",
  text: JSON.stringify({ type: "object", properties: { heat: { type: "number", unit } } }),
});

function randomOf(seed: number) {
  let state = 7_919 * seed;
  return () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
}

/** The events of each hour. Sender `a` is cut off in the fourth, and its readings are fetched in the fifth. */
function hoursOf(random: () => number, hourCount: number) {
  const sensors = [
    { topic: keptTopic, sender: "a", key: "A" },
    { topic: keptTopic, sender: "b", key: "B" },
    { topic: plainTopic, sender: "c", key: undefined },
  ].map((about) => ({ about, unit: "l", line: 1 }));
  const missed: { timeMs: number; role: string }[] = [];
  return Array.from({ length: hourCount }, (_, hour) => {
    const events: object[] = [];
    for (let sequence = 180 * hour; sequence < 180 * (hour + 1); sequence += 1) {
      for (const [at, sensor] of sensors.entries()) {
        const { topic, sender, key } = sensor.about;
        const timeMs = startMs + 20_000 * sequence + 1_000 * (at + random());
        const add = (event) => events.push({ ...sensor.about, ...event, timeMs });
        const happens = () => random() < 0.002;
        const program = { kind: "program", id: sender, name: sender, host: "cellar" };
        if (sequence === 0 || happens()) add({ ...program, status: "running" });
        if (sequence === 0 || happens()) {
          add({ kind: "type", schema: schemaIn(random() < 0.5 ? "°C" : "°F"), kept: key && kept });
        }
        if (happens()) sensor.unit = sensor.unit === "l" ? "hl" : "l";
        if (happens()) sensor.line += 1;
        const heat = happens() ? null : random() < 0.01 ? 1e9 * (random() - 0.5) : random();
        const level = { value: Math.round(100 * random()) / 10, unit: sensor.unit };
        const text = happens()
          ? "{"
          : JSON.stringify({ tank: key, heat, level, line: sensor.line });
        const role = key && happens() ? "snapshot" : "message";
        const message = { kind: "message", payload: Buffer.from(text), sequence, role };
        if (at === 0 && sequence >= 600 && sequence < 650) {
          if (sequence === 600) add({ kind: "status", status: "silent", sinceMs: timeMs });
          missed.push({ ...message, role: "message", timeMs });
          continue;
        }
        for (const each of at === 0 && sequence === 800 ? missed : []) {
          add({ ...each, isFetched: true, ageMs: timeMs - each.timeMs });
        }
        add(message);
        if (key && happens()) add({ kind: "status", status: "marked", sinceMs: timeMs });
        if (happens()) add({ ...program, status: "silent" });
        if (happens()) events.push({ kind: "loss", timeMs, topic, count: 2, reason: "gap" });
      }
    }
    return events;
  });
}

async function writeLog(hours) {
  const path = join(newFolder(), "log.mcap");
  const moment = new Moment();
  for (const [at, events] of hours.entries()) {
    const part = partPath(path, at + 1);
    const file = await createRecordingFile(part);
    for (const event of moment.events(events[0].timeMs)) await file.repeat(event);
    for (const event of events) {
      moment.add(event);
      await file.write(event);
    }
    await file.close();
    await rewrite(part, part, { overwrite: true });
  }
  return path;
}

/** `skippedCount` is that of the last pass, which gives the rows. */
async function exported(path, options, usesRollups = true) {
  await using recording = await openRecording(path);
  let skippedCount = 0;
  async function* batches({ rollups, ...selection }: RecordingEventsOptions) {
    skippedCount = 0;
    for await (const batch of recording.batches(
      usesRollups ? { ...selection, rollups } : selection,
    )) {
      for (const each of batch)
        if (each.kind === "message") skippedCount += each.skipped?.count ?? 0;
      yield batch;
    }
  }
  const source = { info: recording.info, events: () => [], batches };
  const defaults = { path: `${path}.csv`, overwrite: true, everyMs: hourMs, timeZone: "UTC" };
  const result = await exportTables(source, { ...defaults, ...options });
  const texts = result.paths.map((each) => readFileSync(each, "utf8"));
  return { skippedCount, result: { ...result, texts } };
}

test.each([0, 1, 2])("rollups give the same export as the readings, log %i", async (index) => {
  const random = randomOf(3 * Number(process.env["TEST_SEED"] ?? 1) + index);
  const path = await writeLog(hoursOf(random, 7));
  const stats = ["weighted", "min", "max"];
  const span = { fromMs: startMs + random() * hourMs, toMs: startMs + (3 + 4 * random()) * hourMs };
  for (const [usesRollups, options] of [
    [true, {}],
    [true, { stats, timeZone: "Europe/Berlin" }],
    [true, { stats, timeZone: "Asia/Kathmandu", topics: [plainTopic] }],
    [true, { stats, everyMs: 24 * hourMs, by: ["level.unit"], ...span }],
    [true, { stats, everyMs: hourMs / 2, everyOffsetMs: hourMs / 4 }],
    [false, { stats, by: ["level.value"], toMs: startMs + 1.1 * hourMs }],
    [false, { everyMs: hourMs / 6, ...span }],
  ] as const) {
    const { result, skippedCount } = await exported(path, options);
    expect(result).toEqual((await exported(path, options, false)).result);
    expect([options, skippedCount > 0]).toEqual([options, usesRollups]);
  }
});

/**
 * Six hours of senders with single late readings, and with outages of which one spans a whole part.
 * @param isRough Adds wrong ages, lost and doubled readings, and statuses within the outages.
 */
function lateHoursOf(random: () => number, isRough: boolean) {
  const events: { timeMs: number }[] = [];
  const schema = schemaIn("°C");
  const happens = (share) => isRough && random() < share;
  const senders = [["A"], ["B"], ["C", "D"], [undefined], ["sleeper"]];
  for (const [at, keys] of senders.entries()) {
    const [sender, topic] = [`s${at}`, keys[0] ? keptTopic : plainTopic];
    const sleeps = keys[0] === "sleeper";
    const way = ["fetched", "queued", "stored"][Math.floor(3 * random())];
    const fromMs = startMs + (0.5 + 2 * random()) * hourMs;
    const toMs = fromMs + (at === 0 ? 2.1 : random()) * hourMs;
    const missed: { timeMs: number }[] = [];
    const stepMs = sleeps ? 600_000 : 15_000;
    for (let sequence = 0; sequence < (6 * hourMs) / stepMs; sequence += 1) {
      const timeMs = startMs + stepMs * sequence + 1_000 * (at + random());
      const key = keys[sequence % keys.length];
      const add = (event) => events.push({ topic, sender, key, ...event, timeMs });
      const report = (status) => {
        add({ kind: "program", id: sender, name: sender, host: "cellar", status });
        if (status === "running") add({ kind: "type", schema, kept: key && kept });
        else if (key) for (const each of keys) add({ kind: "status", key: each, status });
      };
      const payload = Buffer.from(JSON.stringify({ tank: key, heat: random() }));
      const message = { kind: "message", role: "message", timeMs, key, sequence, payload, schema };
      if (key && happens(0.001)) add({ kind: "status", status: "marked" });
      if (timeMs >= fromMs && timeMs < toMs) {
        if (missed.length === 0) report("silent");
        missed.push(message);
        continue;
      }
      if (sequence === 0 || sleeps || missed.length > 0) report("running");
      for (const each of missed.splice(0)) {
        const sentMs = each.timeMs - (happens(0.005) ? 60_000 * random() : 0);
        const age = way === "stored" ? { storedAtMs: sentMs } : { ageMs: timeMs - sentMs };
        if (!happens(0.01)) add({ ...each, ...age, isFetched: way === "fetched" || undefined });
      }
      add({ ...message, ageMs: sleeps || random() < 0.005 ? 150 : undefined });
      if (happens(0.0002)) add({ ...message, sequence: sequence >> 1, ageMs: hourMs * random() });
      if (sleeps) report("closed");
    }
  }
  events.sort((one, other) => one.timeMs - other.timeMs);
  return Array.from({ length: 6 }, (_, hour) =>
    events.filter(({ timeMs }) => Math.floor((timeMs - startMs) / hourMs) === hour),
  );
}

test.each([0, 1, 2, 3])("late readings change no row and cost no rollup, log %i", async (index) => {
  const random = randomOf(4 * Number(process.env["TEST_SEED"] ?? 1) + index);
  const isRough = index > 1;
  const path = await writeLog(lateHoursOf(random, isRough));
  const stats = ["weighted", "min", "max"];
  const [fromMs, toMs] = [0, 3].map((hour) => startMs + (hour + 2 * random()) * hourMs);
  for (const options of [{ stats }, { stats, everyMs: hourMs / 4 }, { stats, fromMs, toMs }]) {
    const { result, skippedCount } = await exported(path, options);
    expect(result).toEqual((await exported(path, options, false)).result);
    if (!isRough && !options.toMs) expect(skippedCount).toBeGreaterThan(0.9 * result.messageCount);
  }
});

/** Four hours of a sleeper, whose runs connect in any order after an outage, beside a steady sender. */
function sleeperHoursOf(random: () => number, key: string | undefined, readingsPerRun: number) {
  const events: { timeMs: number }[] = [];
  const [topic, sender, schema] = [key ? keptTopic : plainTopic, "sleeper", schemaIn("°C")];
  const reading = () => {
    const payload = Buffer.from(JSON.stringify({ tank: key, heat: random() }));
    return { kind: "message", role: "message", payload, schema };
  };
  const [fromMs = 0, toMs = 0] = [0.3, 1.5].map((hour) => startMs + (hour + random()) * hourMs);
  const runs = Array.from({ length: 230 }, (_, at) => {
    const sentMs = startMs + 60_000 * at + 1_000 * random();
    const isCutOff = sentMs > fromMs && sentMs < toMs;
    // Neighbours connect at similar times, so that rollups find ascending runs with holes.
    return { sentMs, timeMs: isCutOff ? toMs + 5_000 + 50 * at + 300 * random() : sentMs + 5_000 };
  }).sort((one, other) => one.timeMs - other.timeMs);
  let sequence = 0;
  let newest = { sentMs: 0, message: reading() };
  for (const { sentMs, timeMs } of runs) {
    const add = (event) => events.push({ topic, sender, key, ...event, timeMs });
    if (sequence === 0) {
      const program = { kind: "program", id: sender, name: sender, host: "cellar" };
      add({ ...program, status: "running", isOwnClient: true, sleeps: true });
      add({ kind: "type", schema, kept: key && kept });
    }
    for (let at = 0; at < readingsPerRun; at += 1) {
      const message = reading();
      add({ ...message, sequence: sequence++, ageMs: timeMs - sentMs - 1_000 * at });
      if (sentMs >= newest.sentMs) newest = { sentMs, message };
    }
    if (key && sentMs < newest.sentMs)
      add({ ...newest.message, role: "snapshot", sequence: sequence++ });
  }
  for (let at = 0; at < 2_880; at += 1) {
    const steady = { ...reading(), topic: "dev.Air.json", sender: "steady", sequence: at };
    events.push({ ...steady, timeMs: startMs + 5_000 * at });
  }
  events.sort((one, other) => one.timeMs - other.timeMs);
  return Array.from({ length: 4 }, (_, hour) =>
    events.filter(({ timeMs }) => Math.floor((timeMs - startMs) / hourMs) === hour),
  );
}

test.each([
  ["A", 1],
  ["A", 4],
  [undefined, 1],
  [undefined, 4],
])("a sleeper's runs in any order change no row: key %s, %i per run", async (key, count) => {
  const random = randomOf(4 * Number(process.env["TEST_SEED"] ?? 1) + count);
  const path = await writeLog(sleeperHoursOf(random, key, count));
  for (const everyMs of [hourMs, hourMs / 4]) {
    const options = { stats: ["weighted", "min", "max"], everyMs };
    const { result, skippedCount } = await exported(path, options);
    expect(result).toEqual((await exported(path, options, false)).result);
    // The last part follows the outage, and keeps its rollup.
    expect(skippedCount).toBeGreaterThan(700);
  }
});

test("a late reading within a run costs only the rollups of the parts that it concerns", async () => {
  const hours = lateHoursOf(randomOf(1), false);
  const [first = []] = hours;
  first.splice(300, 0, Object.assign({}, first[299], { sequence: 0, ageMs: 100_000 }));
  const path = await writeLog(hours);
  const { result, skippedCount } = await exported(path, { stats: ["weighted"] });
  expect(result).toEqual((await exported(path, { stats: ["weighted"] }, false)).result);
  expect(skippedCount / result.messageCount).toBeGreaterThan(0.4);
  expect(skippedCount / result.messageCount).toBeLessThan(0.9);
});

test("a rollup of version 1 is read", () => {
  const totals = [[1, 3, 2, 0, 30, 0]];
  const json = {
    version: 1,
    schemas: [],
    sources: [{ topic: plainTopic, role: "message" }],
    shapes: [{ fields: ["value"], hasSchema: false }],
    payloads: "13",
    rows: [
      [0, 10, 0, null, 1],
      [0, 30, 2, null, 1, 1, 1, 0, totals],
    ],
  };
  const events = eventsOfRollup(json, { widthMs: hourMs, messageCount: 3, hasExtremes: false });
  const skipped = { count: 1, sinceMs: 10, untilMs: 30, run: { totals } };
  expect(events).toMatchObject([{ timeMs: 10 }, { timeMs: 30, skipped }]);
});

test("a damaged rollup changes no result", async () => {
  const path = partPath(await writeLog(hoursOf(randomOf(1), 1)), 1);
  const { result, skippedCount } = await exported(path, {});
  expect(skippedCount).toBeGreaterThan(0);
  const bytes = readFileSync(path);
  for (const name of ["plexo.rollup.3600000", "plexo.rollup.900000"]) {
    const at = bytes.indexOf(name) + 200;
    bytes.fill(0, at, at + 8);
  }
  writeFileSync(path, bytes);
  expect(await exported(path, {})).toEqual({ result, skippedCount: 0 });
});

test("a rollup of another version, or of other messages, is refused", () => {
  const json = jsonOfRollup([]) as object;
  const expected = { widthMs: hourMs, messageCount: 0, hasExtremes: true };
  expect(eventsOfRollup(json, expected)).toEqual([]);
  expect(() => eventsOfRollup({ ...json, version: 3 }, expected)).toThrow("version");
  expect(() => eventsOfRollup(json, { ...expected, messageCount: 1 })).toThrow("lacks");
});

test("rollups do not make a part exceed its limit", async () => {
  const path = partPath(await writeLog(hoursOf(randomOf(1), 1)), 1);
  const bytesMax = statSync(path).size - 1;
  await rewrite(path, path, { overwrite: true }, { bytesMax });
  expect(statSync(path).size).toBeLessThanOrEqual(bytesMax);
});

test("readings that precede their sender's schema are not summed by that of the subscribers", async () => {
  const [topic, sender] = ["dev.Tank.protobuf", "a"];
  const schemaWith = (...names: string[]) => {
    const field = names.map((name, at) => {
      return { name, jsonName: name, number: at + 1, type: "TYPE_INT32" };
    });
    const file = [{ name: "tank.proto", syntax: "proto3", messageType: [{ name: "Tank", field }] }];
    const bytes = toBinary(FileDescriptorSetSchema, fromJson(FileDescriptorSetSchema, { file }));
    const descriptorSet = Buffer.from(bytes).toString("base64");
    return { notation: "protobuf", text: names.join(), typeName: "Tank", descriptorSet };
  };
  const payload = Uint8Array.of(0x08, 1, 0x10, 50);
  const readings = Array.from({ length: 2_000 }, (_, sequence) => {
    return { kind: "message", role: "message", sender, sequence, payload };
  });
  const random = randomOf(1);
  const events = [
    { kind: "type", schema: schemaWith("level", "heat") },
    { kind: "type", sender },
    ...readings,
    { kind: "type", sender, schema: schemaWith("heat", "level") },
  ].map((event, at) => ({ ...event, topic, timeMs: startMs + 1_000 * (at + random()) }));
  const { result } = await exported(await writeLog([events]), {});
  expect(result.texts[0]).toContain(",1,50");
});

test("a rollup is given up before the escaped text of large payloads fills the memory", async () => {
  const path = partPath(await writeLog(hoursOf(randomOf(1), 1)), 1);
  const builder = new RollupBuilder(await Part.open(path, await loadZstd(), {}));
  const image = { topic: "dev.Image.raw", timeMs: startMs, payload: new Uint8Array(6 * 2 ** 20) };
  const unknown = { sender: undefined, sequence: undefined, key: undefined, sentAtMs: undefined };
  const event = { kind: "message", role: "message", ...image, ...unknown } as const;
  await builder.add({ events: [event], repeated: new Set() });
  expect(builder.finish().length).toBe(0);
});
