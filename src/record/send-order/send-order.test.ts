// @module-tag long
import { readFile, stat, truncate } from "node:fs/promises";
import { describe, expect, test } from "vitest";
import {
  eventsOf,
  message,
  reading,
  startMs,
  temporaryPath,
  writeChunks,
} from "../../../test/support/recording-files.ts";
import { Plexus } from "../../plexus/plexus.ts";
import { Ledger } from "../catch-up/ledger.ts";
import { exportTables } from "../export/export-tables.ts";
import { partPath } from "../file/part-names.ts";
import { openRecording } from "../file/recording.ts";
import { repairRecording } from "../file/repair.ts";
import { play } from "../play/play.ts";

const at = (second) => startMs + 1_000 * second;
const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);
const about = { topic: reading, sender: "a", key: "A" };
/** Reading `n` is sent at second `n`. */
const live = (n, more = {}) =>
  message(1_000 * n, { ...about, sequence: n, payload: Buffer.from(`{"n":${n}}`), ...more });
const queued = (n, second, more = {}) =>
  live(n, { timeMs: at(second), ageMs: 1_000 * (second - n), ...more });
const fetched = (n, second, more = {}) => queued(n, second, { isFetched: true, ...more });
const stored = (n, second) => live(n, { timeMs: at(second), storedAtMs: at(n) });
const status = (second, name) => ({ kind: "status", timeMs: at(second), ...about, status: name });
const running = (second) => ({
  kind: "program",
  timeMs: at(second),
  id: "a",
  name: "probe",
  host: "pi",
  status: "running",
});
const lives = (from, to) => range(from, to).map((n) => live(n));

async function logOf(...parts) {
  const path = await temporaryPath();
  for (const [index, events] of parts.entries())
    await writeChunks(partPath(path, index + 1), events);
  return path;
}

/** A reading at its true time is its number. */
function briefOf(event) {
  const second = (event.timeMs - startMs) / 1_000;
  if (event.kind === "program") return [];
  if (event.kind !== "message") return `${event.status ?? event.kind} at ${second}`;
  return event.sequence === second ? second : `${event.sequence} at ${second}`;
}

const shown = async (path, span = {}) =>
  (await eventsOf(path, { ...span, bySendTime: true })).flatMap(briefOf);

test.each([
  ["fetched", fetched],
  ["queued", queued],
  ["stored", stored],
])("%s readings fill an outage", async (_, late) => {
  const path = await logOf([
    ...lives(0, 3),
    status(6.5, "silent"),
    status(12.5, "expired"),
    ...range(3, 20).map((n) => late(n, 19.5)),
    live(19, { role: "snapshot", timeMs: at(19.6) }),
    ...lives(20, 30),
  ]);
  expect(await shown(path)).toEqual(range(0, 30));
  expect(await shown(path, { fromMs: at(7.5), toMs: at(10) })).toEqual(["7 at 7.5", 8, 9, 10]);
});

test("a snapshot that overtakes two live readings doubles neither", async () => {
  const ledger = new Ledger({ nowMs: () => 0, timeMs: () => at(3), uptimeOf() {}, lost() {} });
  ledger.restore({ sinceMs: at(0), sources: [] });
  ledger.describe(reading, "a", 60_000);
  const arrived = [
    live(0),
    queued(2, 2.25, { role: "snapshot" }),
    live(1, { timeMs: at(2.5) }),
    live(2, { timeMs: at(2.75) }),
    live(3),
  ];
  const path = await logOf(arrived.map((event) => ledger.admit(event)));
  expect(await shown(path)).toEqual([0, "1 at 2", 2, 3]);
});

test("a hole that remains is stale, and has its loss, also after a repair", async () => {
  const loss = { kind: "loss", timeMs: at(20), topic: reading, count: 14, reason: "gap" };
  const hole = { sender: "a", sequences: [3, 16], periodMs: [at(2), at(17)] };
  const late = range(17, 20).map((n) => fetched(n, 20));
  const path = await logOf([
    ...lives(0, 3),
    status(6, "silent"),
    live(20),
    { ...loss, ...hole },
    ...late,
  ]);
  const copy = await temporaryPath();
  await repairRecording(partPath(path, 1), copy);
  expect(await shown(copy)).toEqual([0, 1, 2, "loss at 2", "silent at 6", 17, 18, 19, 20]);
});

test("a queue that has dropped the rest of an outage leaves it stale", async () => {
  const path = await logOf([live(0), status(4, "silent"), queued(1, 60), queued(2, 60), live(61)]);
  expect(await shown(path)).toEqual([0, 1, 2, "silent at 7", 61]);
});

test("a client's reconnect takes two numbers, so times show whether its queue fills the outage", async () => {
  const outageUntil = (n) =>
    logOf([
      ...lives(0, 3),
      status(2.5, "connection-lost"),
      live(2, { role: "snapshot", timeMs: at(5), sequence: 4 }),
      queued(n, 5, { sequence: 5 }),
    ]);
  expect(await shown(await outageUntil(3))).toEqual([0, 1, 2, "5 at 3"]);
  expect(await shown(await outageUntil(4))).toEqual([0, 1, 2, "connection-lost at 2.5", "5 at 4"]);
});

test("a sender that still counts as silent just after its backlog leaves no gap", async () => {
  const backlog = [live(0), queued(1, 3), queued(2, 3), live(3), status(3.1, "silent")];
  expect(await shown(await logOf([...backlog, live(4)]))).toEqual(range(0, 5));
  expect(await shown(await logOf([...backlog, live(9)]))).toEqual([0, 1, 2, 3, "silent at 7", 9]);
});

test("a fetched value does not end as the current one", async () => {
  const inexact = await logOf([live(0), live(2), fetched(1, 3, { ageMs: 500 })]);
  expect(await shown(inexact)).toEqual([0, "1 at 2", 2]);
  expect(await eventsOf(inexact, { fromMs: at(4) })).toMatchObject([{ sequence: 2 }]);
  const withdrawn = await logOf([live(0), status(5, "withdrawn"), fetched(1, 6)]);
  expect(await shown(withdrawn)).toEqual([0, 1, "withdrawn at 5"]);
  const unknownKey = await logOf([live(0), live(3), fetched(1, 4, { key: "B" })]);
  expect(await shown(unknownKey)).toEqual([0, 1, 3, "withdrawn at 4"]);
});

test.each([
  ["kept", "A", 0],
  ["plain", undefined, 0],
  ["kept", "A", 20],
])(
  "the means of a %s type (key %s) include a later part that lacks %i bytes",
  async (_, key, cutBytes) => {
    const late = range(15, 60).map((n) => fetched(n, 70 + n / 100));
    const parts = [
      [running(0), ...lives(0, 15)],
      lives(60, 70),
      [live(70), ...late],
      lives(71, 80),
    ];
    const path = await logOf(...parts.map((events) => events.map((each) => ({ ...each, key }))));
    await truncate(partPath(path, 3), (await stat(partPath(path, 3))).size - cutBytes);
    const span = { fromMs: at(10), toMs: at(30) - 0.01 };
    const recording = await openRecording(path, { span: () => span });
    const options = { ...span, everyMs: 10_000, stats: ["weighted"] };
    const { paths } = await exportTables(recording, { path: `${path}.csv`, ...options });
    const rows = (await readFile(paths[0], "utf8")).trim().split("\n").slice(1);
    const numbersOf = (row) =>
      row
        .split(",")
        .map(Number)
        .filter(Boolean)
        .map((each) => +each.toFixed(3));
    expect(rows.map(numbersOf)).toEqual([
      [10, 14.5, 14.5, 1],
      [10, 24.5, 24.5, 1],
    ]);
  },
);

test("a stream's backlog begins the recording and its replay", async () => {
  const recording = await openRecording(await logOf([live(3), stored(1, 4), stored(2, 4)]));
  expect(recording.info.firstMs).toBe(at(1));
  const [plexus, played] = [new Plexus(), []];
  await play(recording, plexus, { speed: Infinity, onEvent: (event) => void played.push(event) });
  await plexus.close();
  expect(played.flatMap(briefOf)).toEqual([1, 2, 3]);
});

test.each([61, 121])("release 0.6's boot clock, set at second %i, is corrected", async (second) => {
  const behind = (event) => ({ ...event, timeMs: event.timeMs - 45_000 });
  const boot = [live(60), ...range(10, 60).map((n) => fetched(n, 61))].map(behind);
  const path = await logOf(lives(0, 10), [...boot, live(second, { clockStepMs: 45_000 })]);
  expect(await shown(path)).toEqual([...range(0, 61), second]);
});

test("a day of readings is in order, even if its second half was fetched first", async () => {
  const late = [...range(40_000, 86_400), ...range(1, 40_000)].map((n, index) =>
    fetched(n, 86_400 + Math.floor(index / 1_000)),
  );
  const all = await shown(await logOf([live(0)], [live(86_400), ...late]));
  expect([all.length, all.findIndex((each, index) => each !== index)]).toEqual([86_401, -1]);
}, 120_000);

test.each([
  ["a reconnected client continues its means", 15, ["probe"]],
  ["a namesake that is seen beside it does not", 25, ["probe", "probe #2"]],
])("with late readings, %s", async (_, endSecond, senders) => {
  const events = [
    running(0),
    ...lives(0, 3),
    { ...running(endSecond), status: "closed" },
    { ...running(20), id: "b" },
    ...range(3, 20).map((n) => queued(n, 20, { sender: "b" })),
  ];
  const recording = await openRecording(
    await logOf(events.sort((one, other) => one.timeMs - other.timeMs)),
  );
  const path = `${await temporaryPath()}.csv`;
  const { paths } = await exportTables(recording, { path, everyMs: 3_600_000 });
  await recording.close();
  expect((await readFile(paths[0], "utf8")).match(/probe[^"]*/g)).toEqual(senders);
});

test("two backlogs that a server has relayed one after the other keep their times", async () => {
  const backlog = (key, firstSequence, seconds) =>
    seconds.map((second, index) => queued(second, 100, { key, sequence: firstSequence + index }));
  const path = await logOf([
    live(0),
    ...backlog("A", 1, [20, 40, 60]),
    ...backlog("B", 4, [10, 30, 50]),
  ]);
  expect(await shown(path)).toEqual([
    0,
    "4 at 10",
    "1 at 20",
    "5 at 30",
    "2 at 40",
    "6 at 50",
    "3 at 60",
  ]);
});

test("the runs of a sleeper keep their times, in whichever order they arrive", async () => {
  const restored = (sequence, second) =>
    live(30, { role: "snapshot", timeMs: at(second), sequence });
  const path = await logOf([
    { ...running(0), isOwnClient: true, sleeps: true },
    live(0),
    status(15, "expired"),
    queued(30, 31, { sequence: 1 }),
    queued(20, 32, { sequence: 2 }),
    restored(3, 32),
    queued(10, 33, { sequence: 4 }),
    status(33, "expired"),
    restored(5, 33),
    status(45, "expired"),
  ]);
  expect(await shown(path)).toEqual([0, "4 at 10", "2 at 20", "1 at 30", "expired at 45"]);
});

test.each([
  ["older", 0.5, [0, "1 at 2"]],
  ["newer", 1.5, [0, "1 at 2", "7 at 3"]],
])("another sender's snapshot that is %s than a late reading", async (_, second, expected) => {
  const path = await logOf([
    live(0),
    live(7, { sender: "b", role: "snapshot", timeMs: at(3), sentAtMs: at(second) }),
    // All messages of its sender have been late so far, so its age is too low.
    queued(2, 4, { sequence: 1, sentAtMs: at(1) }),
  ]);
  expect(await shown(path)).toEqual(expected);
});

test("interleaved backlogs fill an outage", async () => {
  const path = await logOf([
    live(0),
    status(5, "connection-lost"),
    fetched(20, 100, { sequence: 1 }),
    fetched(10, 100, { key: "B", sequence: 2 }),
    live(100, { sequence: 3 }),
    live(100, { key: "B", sequence: 4 }),
    live(110, { sequence: 5 }),
  ]);
  expect(await shown(path)).toEqual([0, "2 at 10", "1 at 20", "3 at 100", "4 at 100", "5 at 110"]);
});

test("another key's backlog does not let an old value follow a newer one", async () => {
  const path = await logOf([
    live(0),
    live(20, { sequence: 2 }),
    fetched(21, 100, { sequence: 1 }),
    queued(10, 100, { key: "B", sequence: 3 }),
    queued(20.5, 100, { key: "B", sequence: 4 }),
  ]);
  expect(await shown(path)).toEqual([0, "3 at 10", "1 at 20", "2 at 20", "4 at 20.5"]);
});

test("the numbers of one key decide, also behind another key's backlog", async () => {
  const path = await logOf([
    live(0),
    queued(11, 100, { key: "B", sequence: 1 }),
    queued(50, 100, { sequence: 2 }),
    queued(10, 100, { key: "B", sequence: 3 }),
  ]);
  expect(await shown(path)).toEqual([0, "1 at 10", "3 at 10", "2 at 50"]);
});

test("a moved reading loses only its lateness, and its program is backdated", async () => {
  const path = await logOf([
    live(0, { sender: "b" }),
    running(9),
    fetched(3, 10, { sentAtMs: at(2) }),
  ]);
  const [first, program, late] = await eventsOf(path);
  expect(late).toMatchObject({ ageMs: 7_000, isFetched: true, sentAtMs: at(2) });
  expect(await eventsOf(path, { bySendTime: true })).toEqual([
    first,
    { ...program, timeMs: at(3), isBackdated: true },
    { ...late, timeMs: at(3), ageMs: undefined, isFetched: undefined },
    program,
    // A fetched reading is no part of the recorded state, with which the recording ends.
    status(10, "withdrawn"),
  ]);
});

test.each([
  ["before its earlier time", [5]],
  ["after its earlier time", [5, 62.5, 70]],
])("a clock that is set back hides no snapshot, if the log ends %s", async (_, seconds) => {
  const snapshots = seconds.map((second) =>
    live(second, { sender: "b", sequence: 2 * second, role: "snapshot", sentAtMs: at(0) }),
  );
  const path = await logOf([
    live(0),
    live(1, { timeMs: at(63), ageMs: 1_000, clockStepMs: 60_000 }),
    live(4, { clockStepMs: -60_000 }),
    ...snapshots,
  ]);
  const events = await eventsOf(path, { bySendTime: true });
  const times = events.flatMap(({ role, timeMs }) => (role === "snapshot" ? timeMs : []));
  expect(times).toEqual(seconds.map(at));
});

/** The recorder's clock is set back by a minute, so that reading 70 is the first to repeat a time. */
const setBack = (events) =>
  events.map((event) => {
    if (event.timeMs < at(70)) return event;
    const storedAtMs = event.storedAtMs && event.storedAtMs - 60_000;
    return { ...event, timeMs: event.timeMs - 60_000, storedAtMs };
  });
const secondPass = (from, to) => range(from, to).map((n) => `${n} at ${n - 60}`);
const readings = async (path, span = {}) =>
  (await eventsOf(path, { ...span, bySendTime: true }))
    .filter(({ role, sender }) => role === "message" && sender === "a")
    .flatMap(briefOf);
const oneOrTwoParts = [
  ["within a part", (events) => logOf(events)],
  [
    "between two parts",
    (events) => {
      const index = events.findIndex(({ timeMs }, place) => timeMs < events[place - 1]?.timeMs);
      return logOf(events.slice(0, index), events.slice(index));
    },
  ],
];

describe.each(oneOrTwoParts)("a clock that is set back %s", (_, write) => {
  const twoBacklogs = setBack([
    ...lives(0, 20),
    ...range(20, 25).map((n) => queued(n, 25)),
    ...lives(25, 81),
    queued(81, 82),
    { ...running(140), id: "b" },
  ]);

  test("leaves each late reading in its own pass", async () => {
    const path = await write(twoBacklogs);
    expect(await shown(path)).toEqual([...range(0, 70), ...secondPass(70, 82)]);
    const steps = (await eventsOf(path, { bySendTime: true })).filter((each) => each.clockStepMs);
    expect(steps).toMatchObject([{ sequence: 70, clockStepMs: -59_000 }]);
  });

  test("has both passes in a span, and ends with the last reading", async () => {
    const path = await write(twoBacklogs);
    expect(await readings(path, { fromMs: at(19.5), toMs: at(22) })).toEqual([
      ...range(20, 23),
      ...secondPass(80, 82),
    ]);
    expect(await shown(path, { fromMs: at(75) })).toEqual(["81 at 75"]);
  });

  test("keeps the times of a stream on the same machine", async () => {
    const streamed = range(2, 90).map((n) => stored(n, n + 0.002));
    const path = await write(setBack([live(0), stored(1, 2), ...streamed]));
    expect(await readings(path)).toEqual([...range(0, 70), ...secondPass(70, 90)]);
  });

  test("does not misdate earlier readings for a backlog that began before the step", async () => {
    const events = [
      ...lives(0, 3),
      ...range(3, 63).map((n) => queued(n, 63)),
      live(69, { sender: "b" }),
      live(70, { sender: "b" }),
      ...range(63, 73).map((n) => queued(n, 73)),
    ];
    const path = await write(setBack(events));
    expect(await readings(path)).toEqual([...range(0, 63), ...secondPass(63, 73)]);
  });
});

test("a backlog fills an outage from before a clock was wrong for a while", async () => {
  const wrong = (n) => live(n, { sender: "b", timeMs: at(n - 3_600) });
  const path = await logOf([
    live(0),
    status(4, "silent"),
    live(10, { sender: "b" }),
    wrong(11),
    live(12, { sender: "b", clockStepMs: 3_600_000 }),
    ...range(1, 13).map((n) => queued(n, 13)),
    live(14),
  ]);
  expect(await shown(path)).toEqual([...range(0, 11), 10, "11 at -3589", 11, 12, 12, 14]);
});

test("a span that begins at a checkpoint after a step has its late readings in place", async () => {
  const other = (n) => live(n, { sender: "b" });
  const path = await temporaryPath();
  const chunks = range(0, 1_100).map((n) => [other(n)]);
  await writeChunks(path, [other(10)], ...chunks, [queued(1_099, 1_100), other(1_101)]);
  const events = await eventsOf(path, { fromMs: at(1_098.5), bySendTime: true });
  const messages = events.filter(({ role }) => role === "message");
  expect(messages.flatMap(briefOf)).toEqual([1_099, 1_099, 1_101]);
});

describe("a backlog follows the readings of a clock that was ahead", () => {
  const ahead = (n, more) => live(n, { timeMs: at(3_600 + n), ...more });
  const rest = [ahead(2), live(20, { sender: "b" }), queued(3, 21), queued(4, 21)];
  test.each([
    ["from the start", [[ahead(1), ...rest]], []],
    ["after a step", [[live(0), ahead(1, { clockStepMs: 3_600_000 }), ...rest]], [0]],
    ["after a restart", [[live(0)], [ahead(1), ...rest]], [0]],
  ])("%s", async (_, parts, before) => {
    const path = await logOf(...parts);
    expect(await readings(path)).toEqual([...before, "1 at 3601", "2 at 3602", 3, 4]);
  });
});

test("late readings fill an outage while the clock is in the future", async () => {
  const aheadMs = Date.now();
  const later = [status(4, "silent"), ...range(2, 9).map((n) => queued(n, 9)), ...lives(9, 11)];
  const path = await logOf([
    ...lives(0, 2),
    ...later.map((event) => ({ ...event, timeMs: event.timeMs + aheadMs })),
  ]);
  const events = await eventsOf(path, { bySendTime: true });
  expect(events.map((each) => each.status ?? each.sequence)).toEqual(range(0, 11));
});

test("a restart with an earlier clock is one step", async () => {
  const path = await logOf(
    [{ ...running(0), id: "b" }, live(0), live(60, { sequence: 1 })],
    [running(40), fetched(37, 40, { sequence: 2 }), live(41), live(70)],
  );
  const events = await eventsOf(path, { bySendTime: true });
  expect(events.flatMap(({ clockStepMs }) => clockStepMs ?? [])).toEqual([-23_000]);
});

test("a status that a backlog has withheld is shown before the clock is set back", async () => {
  const path = await logOf([
    live(3_600),
    queued(3_601, 3_603),
    status(3_603.5, "silent"),
    live(3_604, { sender: "b" }),
    live(5, { sender: "b" }),
  ]);
  expect(await shown(path)).toEqual([3_600, 3_601, 3_604, "silent at 3604", 5]);
});
