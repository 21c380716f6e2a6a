// @module-tag long
/** A log and a network in one console, and clocks that step. */
import { rmSync, statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { openRecording, repairRecording } from "plexo/record";
import { expect, onTestFinished, test } from "vitest";
import { keptByTank, topic } from "../../../../test/support/console/events.ts";
import { newFolder } from "../../../../test/support/console/recordings.ts";
import { createRecordingFile } from "../../../record/file/writer.ts";
import { Eras } from "../eras.ts";
import { withLocalTimes } from "../format.ts";
import { Store } from "../history/store.ts";
import { RecordingLoader } from "../recording-loader.ts";
import { joinedEvents, seamOf } from "../seam.ts";
import { EraQueries } from "./era-queries.ts";

const startMs = Date.UTC(2024, 0);
const patience = { timeout: 60_000, interval: 20 };
const about = { topic, sender: "a" };
const described = (timeMs) => ({ kind: "type", timeMs, ...about, kept: keptByTank });
const reading = (timeMs, sequence, celsius = sequence, role = "message") => {
  const payload = Buffer.from(JSON.stringify({ tank: "A", celsius }));
  return { kind: "message", timeMs, ...about, key: "A", payload, sequence, role };
};
const readings = (fromMs, first, count, everyMs = 1000) =>
  Array.from({ length: count }, (_, index) => reading(fromMs + everyMs * index, first + index));

async function write(path, events) {
  const file = await createRecordingFile(path, { overwrite: true });
  for (const event of events) await file.write(event);
  await file.close();
}

async function open(
  path,
  {
    live,
    seamMs = 0,
    bytesMax = 2 ** 24,
  }: { live?: Eras; seamMs?: number; bytesMax?: number } = {},
) {
  const reopen = () => openRecording(path);
  const options = path && { recording: await reopen(), reopen, names: [], span: {} };
  const log =
    options && new RecordingLoader(options, bytesMax, live && seamOf(() => live.all[0], seamMs));
  onTestFinished(() => log?.close());
  const { handlers } = new EraQueries({ live, log, places: [], troubles: () => [] });
  await expect.poll(() => handlers.status({}), patience).not.toHaveProperty("loadedShare");
  const plot = (query = {}) =>
    handlers.plot({ topic, field: "celsius", bucketCount: 5000, ...query });
  return {
    log,
    handlers,
    plot,
    lines: async (query) => (await plot(query)).lines.map(({ values }) => values),
  };
}

function liveWith(events) {
  const live = new Eras(new Store({}));
  for (const event of events) live.add(event);
  return live;
}

test("each reading is plotted and downloaded once, also if the logger writes it late", async () => {
  const path = join(newFolder(), "log.mcap");
  await write(path, [described(startMs), ...readings(startMs, 0, 3)]);
  const seamMs = startMs + 4500;
  const live = liveWith([
    described(seamMs),
    reading(startMs + 5500, 5, 5, "snapshot"),
    ...readings(startMs + 5999, 6, 3),
  ]);
  const { log, handlers, plot, lines } = await open(path, { live, seamMs });
  await write(path, [described(startMs), ...readings(startMs, 0, 12)]);
  const all = [0, 1, 2, 3, 4, 5, 6, 7, 8];
  await expect.poll(lines, patience).toEqual([all]);
  expect((await plot()).pointCount).toBe(9);
  const { messages } = await handlers.messages({ topic, limit: 99 });
  expect(messages.map(({ content }) => JSON.parse(content.json).celsius).reverse()).toEqual(all);
  const sequences = [];
  for await (const event of joinedEvents(
    log,
    live.all,
    { fromMs: startMs, toMs: Infinity },
    undefined,
  )) {
    if (event.kind === "message") sequences.push(event.sequence);
  }
  expect(sequences).toEqual(all);
});

test("a plot that begins exactly at a reading has no value of an earlier history", async () => {
  const path = join(newFolder(), "log.mcap");
  await write(path, [described(startMs), ...readings(startMs, 0, 3)]);
  const seamMs = startMs + 2500;
  const live = liveWith([described(seamMs), ...readings(startMs + 3000, 3, 6)]);
  const { lines } = await open(path, { live, seamMs });
  expect(await lines({ toMs: startMs + 8000, spanMs: 1000 })).toEqual([[6, 7, 8]]);
});

test.each([
  ["has a gap if readings were missed", 7, [0, 1, 2, null, 7]],
  ["has none if the value has not changed", 2, [0, 1, 2]],
])("after a log that ended long ago, a line %s", async (_, sequence, values) => {
  const path = join(newFolder(), "log.mcap");
  await write(path, [described(startMs), ...readings(startMs, 0, 3)]);
  const seamMs = startMs + 60_000;
  const live = liveWith([described(seamMs), reading(seamMs, sequence, sequence, "snapshot")]);
  const { plot } = await open(path, { live, seamMs });
  expect((await plot()).lines).toMatchObject([{ values, isHeld: true }]);
});

test("between the log and the network, a kept value is stale", async () => {
  const path = join(newFolder(), "log.mcap");
  await write(path, [described(startMs), ...readings(startMs, 0, 3)]);
  const seamMs = startMs + 60_000;
  const live = liveWith([described(seamMs), reading(seamMs, 7, 7, "snapshot")]);
  const { handlers } = await open(path, { live, seamMs });
  const shownAt = async (atMs) => {
    const [card] = (await handlers.values({ topic, limit: 1, atMs })).entries;
    const [row] = await handlers.rows({ atMs, rows: [{ topic, key: "A" }] });
    return [card.text, card.stale, row.tone];
  };
  const stale = { reason: "restored", sinceMs: startMs + 2000 };
  expect(await shownAt(startMs + 2000)).toEqual(["2", undefined, "value"]);
  expect(await shownAt(startMs + 30_000)).toEqual(["2", stale, "stale"]);
  expect(await shownAt(seamMs)).toEqual(["7", undefined, "value"]);
});

async function downloaded(log, live) {
  const notes = [];
  const span = { fromMs: startMs, toMs: Infinity };
  for await (const event of joinedEvents(log, live.all, span, undefined)) {
    if (event.kind === "status" || event.kind === "program") notes.push(event.status);
    if (event.kind === "message") notes.push(event.sequence);
  }
  return notes;
}

const statusAt = (timeMs, status) => ({ kind: "status", timeMs, ...about, key: "A", status });

test.each([
  ["a fresh value", [], ["connection-lost"]],
  ["a stale value", [statusAt(startMs + 2000, "marked")], ["marked"]],
  ["a withdrawn value", [statusAt(startMs + 2000, "withdrawn")], ["withdrawn"]],
])("a download invents nothing about %s while nobody listened", async (_, last, notes) => {
  const seamMs = startMs + 60_000;
  for (const hasRestarted of [false, true]) {
    const folder = newFolder();
    const first = [described(startMs), ...readings(startMs, 0, 3), ...last];
    await write(join(folder, "log.part-000001.mcap"), first);
    // A logger that has written none of its snapshots yet.
    if (hasRestarted) {
      const path = join(folder, "log.part-000002.mcap");
      await write(path, [described(seamMs - 15_000)]);
      truncateSync(path, statSync(path).size - 1);
    }
    const live = liveWith([described(seamMs), reading(seamMs, 2, 2, "snapshot")]);
    const { log } = await open(join(folder, "log.mcap"), { live, seamMs });
    expect(await downloaded(log, live)).toEqual([0, 1, 2, ...notes, 2]);
  }
});

test.each([
  ["stays stale", (atMs) => [statusAt(atMs + 1, "marked")], { stale: { reason: "marked" } }],
  ["holds", () => [], { isHeld: true }],
  ["changes", (atMs) => [reading(atMs + 9000, 8)], { values: [7, 8], isHeld: true }],
])("a value that %s is one line if logger and console start together", async (_, later, line) => {
  const seamMs = startMs + 60_000;
  const atMs = seamMs + 100;
  for (const lagMs of [-5, 0, 200]) {
    const folder = newFolder();
    const run = (fromMs) => [
      described(fromMs),
      reading(fromMs, 7, 7, "snapshot"),
      ...later(fromMs),
      described(fromMs + 20_000),
    ];
    await write(join(folder, "log.part-000001.mcap"), [
      { ...reading(startMs, 0), topic: "a.Other.json" },
    ]);
    await write(join(folder, "log.part-000002.mcap"), run(atMs + lagMs));
    const live = liveWith(run(atMs));
    const { log, plot } = await open(join(folder, "log.mcap"), { live, seamMs });
    await expect.poll(() => log.seam.all[0].endMs, patience).toBeLessThan(Infinity);
    expect((await plot()).lines).toMatchObject([line]);
  }
});

test("a kept number is drawn in steps", async () => {
  const live = liveWith([described(startMs), ...readings(startMs, 0, 3)]);
  const { handlers, plot } = await open(undefined, { live });
  expect((await plot()).isKept).toBe(true);
  expect(await handlers.rows({ rows: [{ topic, key: "A" }] })).toMatchObject([{ isStep: true }]);
});

test.each([-600_000, -40 * 365 * 86_400_000])(
  "after a step of %i ms, each reading is plotted once",
  async (stepMs) => {
    const events = [
      described(startMs),
      ...readings(startMs, 0, 3),
      ...readings(startMs + stepMs, 3, 2),
      ...readings(startMs + 5000, 5, 2),
    ];
    const path = join(newFolder(), "log.mcap");
    await write(path, events);
    const recorded = await open(path);
    for (const { lines } of [recorded, await open(undefined, { live: liveWith(events) })]) {
      const all = (await lines({ spanMs: 900_000 })).flat().filter((each) => each !== null);
      expect(all.toSorted((one, other) => one - other)).toEqual(
        stepMs < -600_000 ? [0, 1, 2, 5, 6] : [0, 1, 2, 3, 4, 5, 6],
      );
    }
    const { clockNote } = await recorded.handlers.status({});
    expect(withLocalTimes(clockNote)).toMatch(/^Note: the clock [^Z]+\d:\d\d[^Z]+$/);
  },
);

test("a sparkline begins in the log, at the pace of its sensor", async () => {
  const path = join(newFolder(), "log.mcap");
  await write(path, [described(startMs), ...readings(startMs, 0, 100, 60_000)]);
  const seamMs = startMs + 99 * 60_000 + 1000;
  const live = liveWith([described(seamMs), reading(seamMs + 59_000, 100)]);
  const { handlers } = await open(path, { live, seamMs });
  const [{ spark }] = await handlers.rows({ rows: [{ topic, key: "A" }] });
  expect([spark[0] < 45, spark.includes(null), spark.at(-1)]).toEqual([true, false, 100]);
});

test.each([1970, 2036])(
  "a run in %i costs only its own readings, live and recorded",
  async (year) => {
    const wrongMs = Date.UTC(year, 5);
    const events = [
      described(startMs),
      ...readings(startMs, 0, 3),
      ...readings(wrongMs, 3, 2),
      ...readings(startMs + 5000, 5, 3),
    ];
    const path = join(newFolder(), "log.mcap");
    await write(path, events);
    for (const { plot } of [await open(path), await open(undefined, { live: liveWith(events) })]) {
      const { fromMs, toMs, lines } = await plot();
      expect([fromMs, toMs]).toEqual([startMs, startMs + 7000]);
      const points = lines.flatMap(({ times, values }) =>
        times.map((timeMs, at) => [timeMs, values[at]]),
      );
      for (const second of [0, 1, 2, 5, 6, 7])
        expect(points).toContainEqual([startMs + 1000 * second, second]);
      expect(lines).toHaveLength(1);
    }
  },
);

test("a long log keeps its spike, and an old hour has its true readings until it is deleted", async () => {
  const path = join(newFolder(), "log.mcap");
  const count = 260_000;
  const celsiusOf = (index) => (index === 777 ? 500 : index % 17);
  await write(
    path,
    (function* () {
      yield described(startMs);
      for (let index = 0; index < count; index += 1)
        yield reading(startMs + 10_000 * index, index, celsiusOf(index));
    })(),
  );
  const { handlers, plot, lines } = await open(path, { bytesMax: 2 ** 22 });
  expect((await handlers.status({})).thinning).toEqual([]);
  expect((await plot()).isThinned).toBe(true);
  const [month, ...others] = await lines({ bucketCount: 500 });
  expect([month.includes(500), month.includes(null), others]).toEqual([true, false, []]);
  const hour = { toMs: startMs + 10_000 * 1000 + 1, spanMs: 3_600_000 };
  expect((await plot(hour)).isThinned).toBe(false);
  expect(await lines(hour)).toEqual([Array.from({ length: 361 }, (_, at) => celsiusOf(640 + at))]);
  const { entries } = await handlers.values({ topic, limit: 1, atMs: startMs + 10_000 * 778 + 1 });
  expect(entries).toMatchObject([{ text: "13", content: { kind: "json" } }]);
  rmSync(path);
  expect((await lines({ ...hour, spanMs: 9_000_000 }))[0]).toContain(500);
});

const hourMs = 3_600_000;

test.each([
  ["a short log", 3, 60_000],
  ["a long log whose last day begins in it", 19, 5000],
  ["a long log whose last day begins in the repeated time", 13.9, 5000],
])("a power cut with a wrong clock is one line with a gap, in %s", async (_, hours, everyMs) => {
  const folder = newFolder();
  const cutMs = startMs + 3 * hourMs;
  const run = (id, events) => [
    { kind: "program", timeMs: events[0].timeMs, id, name: "pi", host: "pi", status: "running" },
    ...[described(events[0].timeMs), ...events].map((each) => ({ ...each, sender: id })),
  ];
  const [first, ...later] = readings(cutMs + 10 * hourMs, 1, (hours * hourMs) / everyMs, everyMs);
  const bootRun = { isSet: true, startMs: cutMs - hourMs / 3, partCount: 0 };
  const clockStepMs = first.timeMs - bootRun.startMs;
  const booted = [reading(bootRun.startMs, 0), { ...first, clockStepMs, bootRun }];
  await write(join(folder, "log.part-000001.mcap"), run("a", readings(startMs, 0, 181, 60_000)));
  await write(join(folder, "log.part-000002.mcap"), run("b", [...booted, ...later]));
  const { plot, handlers } = await open(join(folder, "log.mcap"));
  expect((await handlers.status({})).fileProblem).toMatch(/^Note: nothing was recorded/);
  const seamMs = cutMs + 30 * hourMs;
  const live = await open(join(folder, "log.mcap"), {
    live: liveWith([described(seamMs)]),
    seamMs,
  });
  const { fileProblem, clockNote } = await live.handlers.status({});
  expect([fileProblem, clockNote]).toEqual([undefined, undefined]);
  const { lines, unrecorded } = await plot();
  expect(unrecorded).toEqual([{ fromMs: cutMs, toMs: cutMs + 10 * hourMs }]);
  expect(lines).toHaveLength(1);
  const [{ times, values }] = lines;
  const at = (hour) => values[times.findLastIndex((timeMs) => timeMs <= cutMs + hour * hourMs)];
  expect([-0.25, -0.05, 1, 9.99].map(at)).toEqual([165, 177, null, null]);
  expect(at(10.02)).toBeGreaterThan(0);
  expect((await openRecording(join(folder, "log.mcap"))).info.warnings).toContain(
    "nothing was recorded from 2024-01-01T03:00:00.000Z to 2024-01-01T13:00:00.000Z",
  );
});

test("a live console does not count the losses in its log", async () => {
  const path = join(newFolder(), "log.mcap");
  const loss = (timeMs, count) => ({ kind: "loss", timeMs, topic, count, reason: "gap" });
  await write(path, [described(startMs), loss(startMs, 5), ...readings(startMs, 0, 3)]);
  const seamMs = startMs + hourMs;
  const { handlers } = await open(path, { live: liveWith([loss(seamMs, 2)]), seamMs });
  expect((await handlers.status({})).lostCount).toBe(2);
});

test("a month loads its last day, then the plotted span, and then the rest", async () => {
  const path = join(newFolder(), "log.mcap");
  await write(path, [described(startMs), ...readings(startMs, 0, 30 * 480 + 1, 180_000)]);
  const reopen = () => openRecording(path);
  const options = { recording: await reopen(), reopen, names: [], span: {} };
  const log = new RecordingLoader(options, 2 ** 26);
  onTestFinished(() => log.close());
  log.visible = { fromMs: startMs, toMs: startMs + hourMs };
  await expect.poll(() => log.status, patience).not.toHaveProperty("loadedShare");
  const starts = log.recent.all.flatMap(({ firstMs }) => firstMs ?? []);
  const days = starts.map((firstMs) => Math.round((firstMs - startMs) / (24 * hourMs)));
  expect(days).toEqual([29, 0, 28, 26, 22, 14]);
});

const silent = (timeMs) => ({ kind: "status", timeMs, ...about, key: "A", status: "silent" });
const arriving = (timeMs, events) =>
  events.map((each) => ({ ...each, timeMs, ageMs: timeMs - each.timeMs }));

test.each([
  [3, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]],
  [7, [0, 1, 2, null, 7, 8, 9]],
])("a live plot has the late readings from %i on at their send times", async (first, values) => {
  const all = readings(startMs, 0, 10);
  const late = arriving(startMs + 9500, all.slice(first));
  const live = liveWith([described(startMs), ...all.slice(0, 3), silent(startMs + 6000), ...late]);
  await live.current.settled();
  const { lines } = await (await open(undefined, { live })).plot();
  expect(lines).toMatchObject([{ values, times: values.map((n) => startMs + 1000 * (n ?? 6)) }]);
});

test.each([
  [3, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9], []],
  [7, [0, 1, 2, null, 7, 8, 9], [{ fromMs: startMs + 2000, toMs: startMs + 7000 }]],
])(
  "a break shows only what the readings from %i on leave of it",
  async (first, values, unrecorded) => {
    const [folder, all] = [newFolder(), readings(startMs, 0, 10)];
    const program = {
      kind: "program",
      timeMs: startMs,
      id: "a",
      name: "probe",
      host: "pi",
      status: "running",
    };
    const late = arriving(startMs + 9500, all.slice(first, 9)).map((each) => ({
      ...each,
      isFetched: true,
    }));
    await write(join(folder, "log.part-000001.mcap"), [
      program,
      described(startMs),
      ...all.slice(0, 3),
    ]);
    await write(join(folder, "log.part-000002.mcap"), [all[9], ...late]);
    const { plot } = await open(join(folder, "log.mcap"));
    expect(await plot()).toMatchObject({ lines: [{ values }], unrecorded });
  },
);

test("a long log is plotted from rollups with its spikes and gaps, and zooming shows the readings", async () => {
  const [path, dayMs] = [join(newFolder(), "log.mcap"), 86_400_000];
  const [first, second] = [1, 2].map((at) => path.replace(".mcap", `.part-00000${at}.mcap`));
  const spikes = { 700: 99, 1_500: -99 };
  const events = Array.from({ length: 2_000 }, (_, at) => ({
    ...reading(startMs + 10_000 * at, at, spikes[at] ?? at % 7),
    key: undefined,
  })).toSpliced(1_100, 20);
  await write(`${path}.unpacked`, events);
  await repairRecording(`${path}.unpacked`, first);
  await write(second, [{ ...events[0], timeMs: startMs + 30 * dayMs }]);
  // Only a log with many messages is loaded from rollups.
  const recording = await openRecording(path);
  Object.assign(recording.info, { messageCount: 1e6 });
  const options = { recording, reopen: async () => recording, names: [], span: {} };
  const log = new RecordingLoader(options, 2 ** 24);
  onTestFinished(() => log.close());
  const { handlers } = new EraQueries({ live: undefined, log, places: [], troubles: () => [] });
  await expect.poll(() => handlers.status({}), patience).not.toHaveProperty("loadedShare");
  const query = { topic, field: "celsius", bucketCount: 500 };

  const month = await handlers.plot({ ...query, toMs: startMs + 29 * dayMs });
  expect(month.pointCount).toBeLessThan(30);
  const { times, values } = month.lines[0];
  expect(times[values.indexOf(99)]).toBe(startMs + 7_000_000);
  expect(times[values.indexOf(-99)]).toBe(startMs + 15_000_000);
  const series = log.older.all[0].types.get(topic).plots.tracks.get(undefined)[0].allSeries.at(-1);
  expect(series.at(startMs + 11_100_000).value).toBeNaN();
  expect(events.filter(({ timeMs }) => Number.isNaN(series.at(timeMs).value))).toEqual([]);
  expect(await handlers.type({ topic })).toMatchObject({ messageCount: 1_981 });

  const atMs = startMs + 7_020_000;
  const zoomed = await handlers.plot({ ...query, toMs: atMs, spanMs: 40_000 });
  expect(zoomed.lines[0].values).toEqual([5, 6, 99, 1, 2]);
  const { messages } = await handlers.messages({ topic, atMs, limit: 3 });
  expect(messages.map(({ timeMs }) => atMs - timeMs)).toEqual([0, 10_000, 20_000]);
});
