/** The order rule, in seeded schedules over links and bridges of all speeds. */
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Impulse } from "../../../src/core/impulse.ts";
import { noteObstacle } from "../../../src/core/obstacle.ts";
import { Random } from "../../../src/testing/random.ts";
import { tries } from "../../support/tries.ts";
import { type LinkSpec, type Payload, pathOf, payloadOf } from "./path.ts";

// The slowest schedules last many minutes, with ten checks for silence in each second.
const loopLimit = 200_000;
beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"], loopLimit });
});
afterEach(() => void vi.useRealTimers());

const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));

interface Sent {
  readonly topic: string;
  readonly sentMs: number;
  /** How many had been sent when its sender could continue. */
  resolvedAt: number;
  arrivedMs?: number;
}

/** @param handlerMs How long the handler of the topic `slow` needs; it takes one message at a time. */
function scene(links: readonly LinkSpec[], handlerMs = 0) {
  const sent: Sent[] = [];
  const arrivals: number[] = [];
  const arrive = (id: number) => {
    arrivals.push(id);
    sent[id].arrivedMs = performance.now();
  };
  const hops = pathOf(links, {
    reply(id) {
      arrive(id);
      return undefined;
    },
    message(impulse) {
      arrive((impulse.bytes as Payload).id);
      if (impulse.topic !== "slow") return undefined;
      noteObstacle(impulse, "handler");
      return sleep(handlerMs);
    },
  });
  const send = async (topic: string, byteCount = 20) => {
    const id = sent.length;
    const record = { topic, sentMs: performance.now(), resolvedAt: Number.POSITIVE_INFINITY };
    sent.push(record);
    const impulse = Impulse.ofBytes(topic, payloadOf(id, byteCount));
    const wait = topic === "reply" ? hops[0].reply(id) : hops[0].message(impulse);
    if (wait !== undefined) await wait;
    record.resolvedAt = sent.length;
  };
  const delaysMs = (topic: string) =>
    sent
      .filter((each) => each.topic === topic)
      .map(({ sentMs, arrivedMs = Number.POSITIVE_INFINITY }) => arrivedMs - sentMs)
      .sort((one, other) => one - other);
  return { hops, sent, arrivals, send, delaysMs };
}

/** The first message that a later one has passed, although its sender had already continued. */
function firstPassed(sent: readonly Sent[], arrivals: readonly number[]): string | undefined {
  let latest = -1;
  for (const id of arrivals) {
    const { topic, resolvedAt } = sent[id];
    if (topic !== "slow" && latest >= resolvedAt) return `${latest} has passed ${id} of ${topic}`;
    latest = Math.max(latest, id);
  }
  return undefined;
}

test.for(Array.from({ length: tries(60) }, (_, seed) => seed + 1))(
  "schedule %i keeps the order, ends, and leaves every count at zero",
  async (seed) => {
    const random = new Random(seed);
    const pick = <T>(...values: T[]): T => values[random.below(values.length)];
    const links = Array.from({ length: pick(1, 1, 2, 3) }, () => ({
      bytesPerMs: pick(100, 1_250, 1_250, 100_000),
      delayMs: pick(0, 1, 20, 100),
    }));
    const { hops, sent, arrivals, send } = scene(links, pick(1, 30, 400));
    const publisher = async () => {
      for (let round = 0; round < 3; round++) {
        const topic = pick("a", "b", "c", "slow", "slow");
        const [byteCount, isAwaited] = [pick(20, 10_000, 300_000), pick(true, false)];
        const gapMs = pick(0, 0, 5, 100);
        const count = isAwaited ? pick(1, 20, 120) : pick(1, 10);
        for (let left = count; left > 0; left--) {
          const sending = send(topic, byteCount);
          if (isAwaited) await sending;
          if (gapMs > 0) await sleep(gapMs);
        }
        await send(pick("done", "reply"));
      }
    };
    const publishers = Promise.all(Array.from({ length: pick(1, 2, 3) }, publisher));
    await vi.runAllTimersAsync();
    await publishers;
    expect(arrivals.toSorted((one, other) => one - other)).toEqual(sent.map((_, id) => id));
    expect(firstPassed(sent, arrivals)).toBeUndefined();
    for (const topic of new Set(sent.map((each) => each.topic))) {
      const ids = arrivals.filter((id) => sent[id].topic === topic);
      expect(ids).toEqual(ids.toSorted((one, other) => one - other));
    }
    for (const hop of hops) {
      expect([hop.isIdle, hop.outbox.bytes, hop.outbox.hasFrames]).toEqual([true, 0, false]);
      expect(hop.synapses.filter(({ queueDepth }) => queueDepth !== 0)).toEqual([]);
    }
  },
);

const slow = { bytesPerMs: 1_250, delayMs: 1 };
const fast = { bytesPerMs: 100_000, delayMs: 0 };

test.for([
  ["300 kB on a timer", [slow], 300_000, false, 700],
  ["300 kB, awaited", [slow], 300_000, true, 700],
  ["10 kB on a timer", [slow], 10_000, false, 200],
  ["300 kB on a timer, through a bridge", [fast, slow], 300_000, false, 700],
  ["300 kB, awaited, through a bridge", [fast, slow], 300_000, true, 700],
  ["10 kB on a timer, through a bridge", [fast, slow], 10_000, false, 200],
] as const)("a stop passes 24 Mbit/s of %s, and the link stays full", async (row) => {
  const [, links, byteCount, isAwaited, medianMsMax] = row;
  const { hops, send, delaysMs } = scene(links);
  void (async () => {
    for (let tick = 0; tick < 100; tick++) {
      const frames = Array.from({ length: 300_000 / byteCount }, () => send("image", byteCount));
      const sending = Promise.all(frames).catch(() => {});
      await Promise.all([isAwaited && sending, sleep(100)]);
    }
  })();
  for (let stop = 0; stop < 18; stop++) setTimeout(() => void send("stop"), 530 * stop);
  await vi.advanceTimersByTimeAsync(11_000);
  expect(delaysMs("stop")[9]).toBeLessThan(medianMsMax);
  expect(delaysMs("stop").at(-1)).toBeLessThan(2_000);
  expect(hops.at(-1)?.busyMs).toBeGreaterThan(0.9 * 11_000);
});

test("the window fills a link with a round trip of 200 ms", async () => {
  const { send, arrivals } = scene([{ bytesPerMs: 12_500, delayMs: 100 }]);
  await vi.advanceTimersByTimeAsync(300);
  void (async () => {
    for (let part = 0; part < 1_000; part++) await send("part", 100_000);
  })();
  await vi.advanceTimersByTimeAsync(9_000);
  expect(arrivals).toHaveLength(1_000);
});

test("an unawaited burst on a healthy link keeps its order across types", async () => {
  const { send, arrivals, sent } = scene([fast]);
  for (let row = 0; row < 20_000; row++) void send(row % 1_000 === 999 ? "done" : "row", 100);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(arrivals).toEqual(sent.map((_, id) => id));
});

test.for([[[fast]], [[fast, fast, fast]]])(
  "a full handler holds back only its type, and its progress reaches the sender",
  async ([links]) => {
    const { send, delaysMs, sent } = scene(links, 1_000);
    void (async () => {
      for (let image = 0; image < 1_000; image++) await send("slow", 300_000);
    })();
    await vi.advanceTimersByTimeAsync(10_000);
    const heldAt = sent.length;
    void send("stop");
    void send("reply");
    await vi.advanceTimersByTimeAsync(5_000);
    expect([delaysMs("stop")[0], delaysMs("reply")[0]].map((ms) => ms < 50)).toEqual([true, true]);
    expect(sent.length - heldAt - 2).toBeGreaterThanOrEqual(4);
    expect(sent.length).toBeLessThan(600);
  },
);

test("an unawaited burst keeps its order across types on a slow link, while a stop passes it", async () => {
  const { send, arrivals, sent } = scene([slow]);
  for (let row = 0; row < 100; row++) void send("row", 50_000);
  void send("done");
  setTimeout(() => void send("stop"), 1_500);
  await vi.advanceTimersByTimeAsync(6_000);
  const topics = arrivals.map((id) => sent[id].topic);
  expect([topics.indexOf("done"), topics.indexOf("stop") < 50]).toEqual([101, true]);
});

test.for([
  ["a periodic sender keeps its pace", 50, 180, 200],
  ["a bulk sender adds only what the pause has cost", 0, 1_000, 1_400],
] as const)("while the peer is silent, %s", async ([, gapMs, countMin, countMax]) => {
  const link = { ...slow };
  const { send, sent } = scene([link]);
  void (async () => {
    for (let left = 5_000; left > 0; left--)
      await Promise.all([send("sample", 10_000), gapMs > 0 && sleep(gapMs)]);
  })();
  await vi.advanceTimersByTimeAsync(3_000);
  const before = sent.length;
  link.bytesPerMs = 1e-3;
  await vi.advanceTimersByTimeAsync(10_000);
  expect(sent.length - before).toBeGreaterThanOrEqual(countMin);
  expect(sent.length - before).toBeLessThanOrEqual(countMax);
});
