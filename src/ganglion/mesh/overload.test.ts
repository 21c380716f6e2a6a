/** A full handler holds back only its type, and `flush` and `close` tell the truth. */
// @module-tag long

import { bytesCodec, Neuron, openGanglion, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { describe, expect, test } from "vitest";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { quietPlexus } from "../../../test/support/wired.ts";
import { lossMark } from "../../core/loss-mark.ts";

useSimulatedHost();
const Image = new Neuron("Image", "dev.rig", bytesCodec);
const [Stop, Row, Ping, Pong] = ["Stop", "Row", "Ping", "Pong"].map(
  (name) => new Neuron(name, "dev.rig", jsonCodec<number>()),
);
const Status = new Question(Ping, Pong);
const image = new Uint8Array(300_000);
const one = { queue: { limit: 1, policy: "block" } } as const;
const mesh = "mesh://?interface=127.0.0.1";
const urls = {
  mesh: [mesh, mesh],
  pair: ["pair://127.0.0.1:7000?bind", "pair://127.0.0.1:7000"],
  pubsub: ["pubsub://127.0.0.1:7000", "pubsub://?peers=127.0.0.1:7000"],
} as const;

const open = async (...all: string[]) =>
  quietPlexus({ ganglia: await Promise.all(all.map((url) => openGanglion(url))) });

async function bridged() {
  const bridge = await open(urls.pair[1], mesh);
  await bridge.adapt("dev.rig.>");
  return [await open(urls.pair[0]), await open(mesh)] as const;
}

const scenes = {
  mesh: () => Promise.all(urls.mesh.map((url) => open(url))),
  pair: () => Promise.all(urls.pair.map((url) => open(url))),
  pubsub: () => Promise.all(urls.pubsub.map((url) => open(url))),
  "a bridge": bridged,
};

describe.for(["mesh", "pair", "pubsub", "a bridge"] as const)("over %s", (name) => {
  test("a stop and a reply pass the backlog of a slow handler", async () => {
    const [robot, station] = await scenes[name]();
    const seen = { imageCount: 0, stopAt: -1, handlerMs: 500 };
    const show = () => {
      seen.imageCount += 1;
      return sleep(seen.handlerMs);
    };
    station.react(Image, show, one);
    station.react(Stop, () => void (seen.stopAt = seen.imageCount));
    robot.answer(Status, (value) => value);
    await sleep(3_000);
    const sending = (async () => {
      for (let count = 0; count < 400; count++) await robot.transmit(Image, image);
    })();
    await sleep(20_000);
    const handledCount = seen.imageCount;
    await robot.transmit(Stop, 1);
    expect(await station.ask(Status, 7)).toBe(7);
    await sleep(100);
    expect(seen.stopAt - handledCount).toBeOneOf([0, 1]);
    seen.handlerMs = 1;
    await sending;
    await sleep(10_000);
    const droppedCount = robot.stats().dropped["queue-full"] ?? 0;
    expect([seen.imageCount + droppedCount, droppedCount > 0]).toEqual([400, name === "pubsub"]);
  });
});

describe.for(["mesh", "pair"] as const)("over %s", (name) => {
  test("close waits while a slow subscriber takes the queue, but not beyond a given lingerMs", async () => {
    for (const lingerMs of [undefined, 2_000]) {
      const [robot, station] = await scenes[name]();
      let count = 0;
      station.react(Image, () => sleep(500).then(() => void count++), one);
      await robot.ready(Image);
      for (let left = 100; left > 0; left--) await robot.transmit(Image, image);
      await robot.close({ lingerMs });
      await sleep(60_000);
      expect(count === 100).toBe(lingerMs === undefined);
      await station.close();
    }
  });
});

test("the handler of a pattern gets its topics in order, although its queue is full", async () => {
  const [robot, station] = await scenes.mesh();
  const topics: string[] = [];
  station.reactRaw(
    "dev.rig.>",
    (_, { topic }) => sleep(10).then(() => void topics.push(topic)),
    one,
  );
  await robot.ready(Row);
  const sent = Array.from({ length: 60 }, (_, at) => (at % 20 === 19 ? Stop : Row));
  for (const neuron of sent) await robot.transmit(neuron, 1);
  await sleep(2_000);
  expect(topics).toEqual(sent.map(({ name }) => name));
});

test("a receiver that closes counts the backlog that it has not delivered", async () => {
  const [robot, station] = await scenes.mesh();
  station.react(Row, () => sleep(1_000), one);
  await robot.ready(Row);
  for (let row = 0; row < 50; row++) await robot.transmit(Row, row);
  await sleep(100);
  await station.close();
  const { delivered, dropped, queueDepth } = station.statsOf(Row);
  expect([delivered + (dropped.closed ?? 0), queueDepth]).toEqual([50, 0]);
});

test("flush waits for a backlog, and rejects on a pair if the receiver closes with it", async () => {
  const [robot, station] = await scenes.pair();
  let count = 0;
  station.react(Row, () => sleep(1_000).then(() => void count++), one);
  await robot.ready(Row);
  for (let row = 0; row < 20; row++) await robot.transmit(Row, row);
  await robot.flush();
  expect(count).toBeGreaterThanOrEqual(17);
  for (let row = 0; row < 20; row++) await robot.transmit(Row, row);
  void sleep(100).then(() => station.close());
  await expect(robot.flush()).rejects.toThrow("had handled its backlog");
});

test("flush rejects once if a stalled subscriber has lost messages", async () => {
  const [robot, station, logger] = await Promise.all([open(mesh), open(mesh), open(mesh)]);
  let callMs = 20_000;
  station.react(Image, () => sleep(callMs), one);
  logger.react(Image, () => {});
  await robot.ready(Image, { receivers: 2 });
  for (let left = 200; left > 0; left--) await robot.transmit(Image, image);
  callMs = 0;
  // A server's flush for a later message neither reports that loss nor consumes it.
  await robot.flush({ since: lossMark() });
  await expect(robot.flush({ since: 0 })).rejects.toThrow("has not kept up");
  await expect(robot.flush()).rejects.toThrow("has not kept up");
  await expect(robot.flush()).resolves.toBeUndefined();
});

test("close lets a running handler use the rest of its request's timeout", async () => {
  const [robot, station] = await scenes.mesh();
  const handler = (value: number) => {
    void robot.close();
    return sleep(6_000).then(() => value);
  };
  await robot.answer(Status, handler).ready;
  expect(await station.ask(Status, 7)).toBe(7);
});
