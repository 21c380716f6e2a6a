import { setTimeout as sleep, setImmediate as tick } from "node:timers/promises";
import { Neuron, openGanglion, Plexus, Question, UsageError } from "plexo";
import { encryptedCodec } from "plexo/encrypted";
import { jsonCodec } from "plexo/json";
import { openRecording, play } from "plexo/record";
import { fileStore } from "plexo/store";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { namespace } from "../../support/neurons.ts";
import {
  fileOf,
  first,
  message,
  recordingOf,
  second,
  startMs,
  status,
  temporaryPath,
  type,
} from "./played.ts";

const Count = new Neuron("Count", namespace, jsonCodec());
const byTank = { keep: ({ tank }) => tank };
const Level = new Neuron("Level", namespace, jsonCodec(), byTank);
const Mode = new Neuron("Mode", namespace, jsonCodec(), { keep: true });
const Order = new Question(
  new Neuron("Order", namespace, jsonCodec()),
  new Neuron("Done", namespace, jsonCodec()),
);
const fast = { speed: Number.POSITIVE_INFINITY };
const level = (atMs, tank, percent, more) => message(atMs, Level, { tank, percent }, more);

function plexusOf(options) {
  const plexus = new Plexus(options);
  onTestFinished(() => plexus.close());
  return plexus;
}

function collect(plexus, neuron, options) {
  const values = [];
  plexus.react(neuron, (value) => void values.push(value), options);
  return values;
}

function summaryOf(state) {
  const all = [...state.entries()].flatMap(({ key }) => state.all(key));
  return all.map(({ key, value, isStale }) => `${key}${value.percent}${isStale ? "?" : ""}`).sort();
}

async function lateSummary(plexus, neuron) {
  const state = plexus.state(neuron);
  await state.ready;
  return summaryOf(state);
}

describe("timing", () => {
  test("no message comes early, and a late one delays no later one", async () => {
    const recording = await recordingOf(
      [0, 2_000, 4_000, 10_000].map((at) => message(at, Count, at)),
    );
    const events = [];
    for await (const event of recording.events()) events.push(event);
    const plexus = plexusOf();
    await play(recording, plexus, fast);
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
    onTestFinished(() => void vi.useRealTimers());
    const times = [];
    plexus.react(Count, (at) => {
      times.push(performance.now());
      if (at === 2_000) vi.advanceTimersByTime(1_500);
    });
    // From memory, because the fake clock would run on while a file is read.
    const inMemory = { ...recording, info: recording.info, events: () => events };
    const run = { isOver: false };
    const playing = play(inMemory, plexus, { speed: 2 }).finally(() => (run.isOver = true));
    while (!run.isOver) {
      for (let count = 0; count < 5; count++) await tick();
      vi.advanceTimersByTime(100);
    }
    await playing;
    // The first message also waits for its sender to start.
    const offsets = times.map((time) => time - times[3] + 5_000);
    expect(offsets.slice(1)).toEqual([1_000, expect.closeTo(2_550, -2.1), 5_000]);
  });

  test("at full speed, a slow reactant and the one after it get everything, in order", async () => {
    const numbers = Array.from({ length: 3_000 }, (_, index) => index);
    const sender = (number) => ({ sender: number % 3 ? first : second });
    const recording = await recordingOf(numbers.map((n) => message(n * 1e3, Count, n, sender(n))));
    const plexus = plexusOf({ sendTimeoutMs: 1 });
    const Copy = new Neuron("Copy", namespace, jsonCodec());
    const copies = [];
    const queue = { limit: 500 };
    plexus.react(Count, (n) => tick().then(() => plexus.transmit(Copy, n)), { queue });
    plexus.react(
      Copy,
      (n) =>
        tick()
          .then(tick)
          .then(() => copies.push(n)),
      { queue: { limit: 5e3 } },
    );
    expect(await play(recording, plexus, fast)).toMatchObject({
      sentCount: 3_000,
      isAborted: false,
    });
    expect(copies).toEqual(numbers);
  });

  test("a signal ends a long pause", async () => {
    const recording = await recordingOf([message(0, Count, 1), message(3_600_000, Count, 2)]);
    const plexus = plexusOf();
    const stop = new AbortController();
    plexus.react(Count, () => void setTimeout(() => stop.abort(), 20));
    const result = await play(recording, plexus, { signal: stop.signal });
    expect(result).toMatchObject({ sentCount: 1, isAborted: true });
  });

  test("a reactant can start a replay", async () => {
    const recording = await recordingOf([level(0, "A", 1)]);
    const plexus = plexusOf();
    const results = [];
    plexus.react(Count, async () => {
      await tick();
      results.push(await play(recording, plexus));
    });
    await plexus.transmit(Count, 1);
    await expect.poll(() => results).toMatchObject([{ sentCount: 1 }]);
  });

  test.each([
    [{ speed: 0 }, "speed is 0"],
    [{ speed: Number.NaN }, "speed is NaN"],
    [{ fromMs: 2, toMs: 1 }, "after toMs"],
    [{ topics: [] }, "is empty"],
    [{ lvie: true }, "live"],
  ])("the options %o are refused", async (options, text) => {
    await expect(play(await recordingOf([]), plexusOf(), options)).rejects.toThrow(text);
  });
});

describe("a fast replay has the results of the original", () => {
  const minute = 60_000;
  const ticks = async (count) => {
    for (let at = 0; at < count; at++) await tick();
  };

  test.each([Number.POSITIVE_INFINITY, 1e9])("reactants and listeners, at %d", async (speed) => {
    const numbers = [0, 1, 2, 3, 4, 5];
    const events = numbers.flatMap((n) => [
      message(2 * n * minute, Mode, n),
      message((2 * n + 1) * minute, Count, n),
    ]);
    const plexus = plexusOf();
    const [mode, log] = [plexus.state(Mode), []];
    mode.on("change", ({ value }) => ticks(9).then(() => log.push(["mode", value])));
    plexus.react(Count, (n) => ticks(4).then(() => plexus.transmit(Order.asked, n)));
    plexus.react(Order.asked, (n) => ticks(4).then(() => log.push([n, mode.entry()?.value])));
    const result = await play(await recordingOf(events), plexus, { speed });
    expect(log).toEqual(
      numbers.flatMap((n) => [
        ["mode", n],
        [n, n],
      ]),
    );
    expect(result.overtakenCount).toBe(0);
  });

  test.each([Number.POSITIVE_INFINITY, 1e9])("ages and expiry, at %d", async (speed) => {
    const counts = [14, 15, 21, 40].map((at) => message(at * minute, Count, at));
    const events = [level(0, "A", 1), level(20 * minute, "A", 2), ...counts];
    const plexus = plexusOf();
    const [levels, log] = [plexus.state(Level, { staleAfterMs: 15 * minute }), []];
    levels.on("change", ({ isStale }) => log.push(isStale ? "stale" : "fresh"));
    plexus.react(Count, () => void log.push(Math.floor(levels.entry("A").ageMs / minute)));
    await play(await recordingOf(events.sort((a, b) => a.timeMs - b.timeMs)), plexus, { speed });
    expect(log).toEqual(["fresh", 14, "stale", 15, "fresh", 1, "stale", 20]);
  });

  const year = 365 * 24 * 60 * minute;
  test.each([
    [-60 * minute, undefined],
    [-50 * year, undefined],
    [10 * year, undefined],
    [10 * year, [Level.name, Count.name]],
    [-60 * minute, [Level.name, Count.name]],
  ])("a clock step of %d ms is no pause, with the topics %j", async (clockStepMs, topics) => {
    const recording = await recordingOf([
      level(0, "A", 1),
      message(10_000, Count, 1),
      message(clockStepMs + 15_000, Mode, 1, { clockStepMs }),
      message(clockStepMs + 20_000, Count, 2),
      message(clockStepMs + 30_000, Count, 3),
    ]);
    const plexus = plexusOf();
    const [levels, ages] = [plexus.state(Level), []];
    plexus.react(Count, () => void ages.push(levels.entry("A").ageMs));
    await play(recording, plexus, { speed: 1_000, topics });
    expect(ages).toEqual([10_000, 20_000, 30_000]);
  });

  test("a slow test expires nothing, and real time resumes afterwards", async () => {
    const plexus = plexusOf();
    const levels = plexus.state(Level, { staleAfterMs: 10 });
    const seen = [];
    plexus.react(Count, () => sleep(30).then(() => seen.push(levels.entry("A").isStale)));
    await play(await recordingOf([level(0, "A", 1), message(1, Count, 1)]), plexus, fast);
    expect(seen).toEqual([false]);
    await expect.poll(() => levels.entry("A").isStale).toBe(true);
  });

  test("a reactant that waits for a later message is overtaken, and counted", async () => {
    const plexus = plexusOf();
    const later = new Promise((resolve) => plexus.react(Mode, resolve));
    plexus.react(Count, () => later);
    const events = [message(0, Count, 1), message(1, Count, 2), message(2, Mode, 1)];
    expect(await play(await recordingOf(events), plexus, fast)).toMatchObject({
      overtakenCount: 1,
    });
  });
});

describe("kept values", () => {
  const story = () => [
    level(0, "A", 1),
    level(10, "B", 2),
    level(20, "A", 3, { sender: second }),
    level(30, "C", 4),
    status(40, Level, "B", "withdrawn"),
    status(50, Level, "C", "silent"),
    status(60, Level, "A", "silent"),
    status(70, Level, "A", "fresh"),
    level(80, "D", 5),
  ];

  test.each([
    [{}, ["A1", "A3", "C4?", "D5"]],
    [{ toMs: startMs + 35 }, ["A1", "A3", "B2", "C4"]],
    [{ fromMs: startMs + 65, toMs: startMs + 66 }, ["A1?", "A3", "C4?"]],
  ])("with %o, states from before and after the replay agree", async (span, expected) => {
    const recording = await recordingOf(story());
    const [early, late] = [plexusOf(), plexusOf()];
    const state = early.state(Level);
    for (const plexus of [early, late]) await play(recording, plexus, { ...fast, ...span });
    expect(summaryOf(state)).toEqual(expected);
    expect(await lateSummary(late, Level)).toEqual(expected);
    await late.transmit(Level, { tank: "E", percent: 6 });
    expect(await lateSummary(late, Level)).toContain("E6");
  });

  test("earlier values are in the state at the first message, and are no messages", async () => {
    const mode = [type(0, Mode), message(0, Mode, "auto")];
    const recording = await recordingOf([...mode, level(1, "A", 1), message(20, Count, 1)]);
    const plexus = plexusOf();
    const [levels, modes] = [plexus.state(Level), plexus.state(Mode)];
    const [plain, kept] = [collect(plexus, Level), collect(plexus, Level, { kept: true })];
    const seen = [];
    plexus.react(
      Count,
      () => void seen.push(levels.entry("A")?.value.percent, modes.entry()?.value),
    );
    const result = await play(recording, plexus, { ...fast, fromMs: startMs + 10 });
    expect(result).toMatchObject({ sentCount: 1, restoredCount: 2 });
    expect({ seen, plain, kept }).toEqual({
      seen: [1, "auto"],
      plain: [],
      kept: [{ tank: "A", percent: 1 }],
    });
  });

  test("a restarted program replaces the stale value of its predecessor", async () => {
    const recording = await recordingOf([
      level(0, "A", 1),
      status(1, Level, "A", "closed"),
      level(2, "A", 2, { sender: second }),
      status(3, Level, "A", "withdrawn", second),
    ]);
    const plexus = plexusOf();
    await play(recording, plexus, fast);
    expect(await lateSummary(plexus, Level)).toEqual([]);
  });

  test("each round of a loop starts with the state of its beginning", async () => {
    const recording = await recordingOf([
      level(0, "A", 1),
      level(0, "B", 1),
      message(20, Count, 0),
      level(30, "A", 2),
      level(30, "C", 2, { sender: second }),
      status(40, Level, "B", "marked"),
    ]);
    const plexus = plexusOf();
    const state = plexus.state(Level);
    const stop = new AbortController();
    const rounds = [];
    plexus.react(Count, () => rounds.push(summaryOf(state)) === 3 && stop.abort());
    await play(recording, plexus, {
      ...fast,
      fromMs: startMs + 10,
      loop: true,
      signal: stop.signal,
    });
    expect(rounds).toEqual([1, 2, 3].map(() => ["A1", "B1"]));
  });

  test("a second replay does not withdraw the values of the recorder's first snapshots", async () => {
    const snapshots = ["A", "B"].map((tank, at) => level(100 + at, tank, 1, { role: "snapshot" }));
    const rest = [message(200, Count, 0), level(300, "C", 1)];
    const recording = await recordingOf([type(0, Level), ...snapshots, ...rest]);
    const plexus = plexusOf();
    const state = plexus.state(Level);
    await play(recording, plexus, fast);
    const seen = [];
    const onEvent = ({ kind }) => void (kind === "message" && seen.push(summaryOf(state).join()));
    await play(recording, plexus, { ...fast, onEvent });
    expect(seen).toEqual(["A1,B1,C1", "A1,B1,C1", "A1,B1", "A1,B1,C1"]);
  });

  test("a value that was withdrawn while no recorder ran is gone afterwards", async () => {
    const recording = await openRecording([
      await fileOf([level(0, "A", 1), level(1, "B", 2), level(2, "C", 3, { sender: second })]),
      await fileOf([type(60_000, Level), level(60_100, "B", 2, { role: "snapshot" })]),
    ]);
    const plexus = plexusOf();
    const state = plexus.state(Level);
    await play(recording, plexus, fast);
    expect(summaryOf(state)).toEqual(["B2"]);
  });

  test("a span that ends before the recording begins is refused", async () => {
    const played = play(await recordingOf(story()), plexusOf(), { toMs: 5_000 });
    await expect(played).rejects.toThrow(/since 1970/);
  });

  test("an encrypted type gets its keys from the user's neuron, before or after", async () => {
    const codec = encryptedCodec(jsonCodec(), [{ id: 1, key: new Uint8Array(32).fill(7) }]);
    const Secret = new Neuron("Secret", namespace, codec, byTank);
    const values = ["A", "B", "A"].map((tank, percent) =>
      message(percent, Secret, { tank, percent }),
    );
    const recording = await recordingOf([
      ...values,
      type(5, Secret),
      status(9, Secret, undefined, "silent"),
    ]);
    const [early, late] = [plexusOf(), plexusOf()];
    const state = early.state(Secret);
    const keys = [];
    early.react(Secret, (_value, { key }) => void keys.push(key));
    for (const plexus of [early, late]) await play(recording, plexus, fast);
    expect(summaryOf(state)).toEqual(["A2?", "B1?"]);
    expect(await lateSummary(late, Secret)).toEqual(["A2?", "B1?"]);
    expect(keys).toEqual([undefined, undefined, undefined]);
  });

  test("a durable type needs no store, and the user's store stays as it was", async () => {
    const Durable = new Neuron("Level", namespace, jsonCodec(), { ...byTank, durable: true });
    const recording = await recordingOf([type(0, Durable), ...story()]);
    const path = temporaryPath("state");
    const [stored, bare] = [plexusOf({ store: fileStore(path) }), plexusOf()];
    await stored.transmit(Durable, { tank: "B", percent: 99 });
    const state = bare.state(Durable);
    for (const plexus of [stored, bare]) await play(recording, plexus, fast);
    expect(state.entry("D").value.percent).toBe(5);
    await stored.close();
    expect(await lateSummary(plexusOf({ store: fileStore(path) }), Durable)).toEqual(["B99"]);
  });

  test("short-lived senders do not pile up", async () => {
    const events = Array.from({ length: 80 }, (_, index) => {
      const sender = index.toString(16).padStart(16, "0");
      return [level(index, "A", index, { sender }), status(index, Level, "A", "closed", sender)];
    });
    const plexus = plexusOf();
    const levels = collect(plexus, Level);
    await play(await recordingOf(events.flat()), plexus, fast);
    expect(levels).toHaveLength(80);
    expect(plexus.internals.host.nested().length).toBeLessThan(70);
    expect(await lateSummary(plexus, Level)).toEqual(["A79?"]);
  });
});

describe("networks", () => {
  const publisher = () => openGanglion("pubsub://127.0.0.1:0");

  test("a transport is refused: its own, an inner and an outer one", async () => {
    const recording = await recordingOf([message(0, Count, 1)]);
    const inner = new Plexus();
    const wired = new Plexus({ ganglia: [await publisher()] });
    const outer = plexusOf({ ganglia: [inner, wired] });
    const counts = collect(outer, Count);
    for (const plexus of [wired, outer, inner]) {
      await expect(play(recording, plexus)).rejects.toThrow("live: true");
    }
    expect(counts).toEqual([]);
  });

  test("a transport that is added meanwhile ends the replay", async () => {
    const recording = await recordingOf([1, 2].map((count) => message(0, Count, count)));
    const [plexus, transport] = [plexusOf(), await publisher()];
    const counts = collect(plexus, Count);
    plexus.react(Count, () => plexus.infuse(transport));
    await expect(play(recording, plexus)).rejects.toThrow(UsageError);
    expect(counts).toEqual([1]);
  });

  test.each([
    [false, ["Z0"]],
    [true, ["A1", "Z0"]],
  ])("with live: %s, a transport that is added afterwards serves %o", async (live, expected) => {
    const plexus = plexusOf();
    await plexus.transmit(Level, { tank: "Z", percent: 0 });
    await play(await recordingOf([level(0, "A", 1)]), plexus, { live });
    const transport = await publisher();
    plexus.infuse(transport);
    const url = `pubsub://?peers=${transport.name.replace("pubsub://", "")}`;
    const state = plexusOf({ ganglia: [await openGanglion(url)] }).state(Level);
    await state.ready;
    await expect.poll(() => summaryOf(state)).toEqual(expected);
  });

  test("malformed and filtered topics are counted", async () => {
    const foreign = ["a..b", "short"].map((topic) => message(1, Count, 1, { topic }));
    const recording = await recordingOf([message(0, Count, 1), ...foreign, level(2, "A", 1)]);
    const result = await play(recording, plexusOf({ ignored: [Count] }), fast);
    expect(result).toMatchObject({ sentCount: 2, leftOut: { excludedCount: 2 } });
  });
});

describe("requests", () => {
  const { asked, answered } = Order;
  const story = () => [
    message(0, asked, "plain"),
    type(60_000, asked, { answerTopic: answered.name }),
    message(60_001, asked, "asked", { role: "request" }),
    message(60_002, answered, "done", { role: "reply", sender: second }),
    type(60_003, asked),
    message(60_004, Count, 1),
  ];

  test("requests, replies and plain messages of a request type are left out", async () => {
    const plexus = plexusOf();
    const orders = [];
    await plexus.answer(Order, (order) => orders.push(order)).ready;
    const result = await play(await recordingOf(story()), plexus, fast);
    expect(result).toMatchObject({ sentCount: 1, leftOut: { requestCount: 2, replyCount: 1 } });
    expect(orders).toEqual([]);
  });

  test("with requests, a request runs in one responder, and a plain message in each", async () => {
    const responders = [new Plexus(), new Plexus()];
    const plexus = plexusOf({ ganglia: responders });
    const orders = [];
    for (const each of responders) await each.answer(Order, (order) => orders.push(order)).ready;
    const result = await play(await recordingOf(story()), plexus, { ...fast, requests: true });
    expect(result).toMatchObject({ sentCount: 4, failedRequestCount: 0 });
    expect(orders.map(String).sort()).toEqual(["asked", "plain", "plain"]);
  });

  test("without a responder, a subscriber gets each request once", async () => {
    const plexus = plexusOf();
    const orders = collect(plexus, asked);
    const result = await play(await recordingOf(story()), plexus, { ...fast, requests: true });
    expect(orders).toEqual(["plain", "asked"]);
    expect(result.failedRequestCount).toBe(1);
  });
});

test.each(["snapshot", "message"])("an older %s is never the current value", async (role) => {
  const recording = await recordingOf([
    level(0, "A", 12, { key: "A", sender: second }),
    level(700, "A", 10, { key: "A", sender: first, role, olderThan: second }),
  ]);
  const plexus = plexusOf();
  const state = plexus.state(Level);
  await state.ready;
  const seen = new Set();
  state.on("change", ({ value }) => seen.add(value.percent));
  await play(recording, plexus);
  await expect.poll(() => state.all("A").map(({ value }) => value.percent)).toEqual([10, 12]);
  expect([...seen]).toEqual([12]);
});

test("a value that is fresh again stays older than its successor", async () => {
  const recording = await recordingOf([
    level(0, "A", 10),
    level(1, "A", 12, { key: "A", sender: second }),
    status(2, Level, "A", "silent"),
    status(3, Level, "A", "fresh"),
  ]);
  const plexus = plexusOf();
  const state = plexus.state(Level);
  await play(recording, plexus, fast);
  await expect.poll(() => summaryOf(state)).toEqual(["A10", "A12"]);
  expect(state.entry("A").value.percent).toBe(12);
});
