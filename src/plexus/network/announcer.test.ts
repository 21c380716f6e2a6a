import { expect, test } from "vitest";
import { isPermitted } from "../control/snapshot-filter.ts";
import { Announcer } from "./announcer.ts";
import { networkNeuron } from "./description.ts";
import { TroubleLog } from "./trouble-log.ts";

const topic = "dev.brewery.Temperature.json";
const atRest = {
  reactantCount: 0,
  deliveredCount: 0,
  busyCount: 0,
  waitingCount: 0,
  isForwarded: false,
  awaitedCount: 0,
};

const sampleOf = (type) => ({ ...type, schemas: type.codec && { neuron: { codec: type.codec } } });

function announcerOf(types, announcesSchemas = true, transports = []) {
  const node = () => {
    return { name: "a", host: "", version: "1", runtime: "node", transports, links: [] };
  };
  const troubles = new TroubleLog((wanted) => {
    return types.some((each) => each.topic === wanted && each.codec?.isSecret === true);
  });
  const info = {
    node,
    types: () => types.map(sampleOf),
    withheldFrom: () => [],
    troubles,
    announcesSchemas,
  };
  const announcer = new Announcer({
    ...info,
    mayBeMissed: () => false,
    recountTroubles: () => {},
  });
  return {
    announcer,
    troubles,
    descriptions: () => {
      const all = Array.from(announcer.cache.values, (each) =>
        networkNeuron.codec.decode(each.payload),
      );
      return Object.fromEntries(all.map((each) => [each.kind, each]));
    },
  };
}

test("what was sent before somebody looked, also between two looks, has no time and no rate", () => {
  const types = [{ ...atRest, topic, sentCount: 5, codec: undefined }];
  const { announcer, descriptions } = announcerOf(types);
  expect(announcer.update(0)).toBe(true);
  expect(descriptions().type).toMatchObject({ sentCount: 5 });
  expect(descriptions().type.lastSentMs).toBeUndefined();
  types[0] = { ...types[0], sentCount: 6 };
  expect(announcer.update(1_000)).toBe(true);
  expect(descriptions().type).toMatchObject({ sentCount: 6 });
  expect(descriptions().type.lastSentMs).toBeGreaterThan(0);
  for (const nowMs of [6_000, 12_000]) announcer.update(nowMs);
  expect(descriptions().type.perSecond).toBe(0);

  announcer.clear();
  expect([...announcer.cache.values]).toEqual([]);
  types[0] = { ...types[0], sentCount: 1_000 };
  announcer.update(60_000);
  expect(descriptions().type).toEqual({
    kind: "type",
    topic,
    sentCount: 1_000,
    reactantCount: 0,
    deliveredCount: 0,
    waitingCount: 0,
    withheldFrom: [],
  });
});

test("a rate is told once there were enough messages, or enough time for seldom ones", () => {
  const [often, seldom] = ["Often", "Seldom"].map((name) => {
    return { ...atRest, topic: `dev.${name}.json`, sentCount: 100, codec: undefined };
  });
  const rateAt = (type, nowMs, sentCount) => {
    const types = [type];
    const { announcer, descriptions } = announcerOf(types);
    announcer.update(0);
    types[0] = { ...type, sentCount: type.sentCount + sentCount };
    announcer.update(nowMs);
    return descriptions().type.perSecond;
  };
  expect(rateAt(often, 500, 20)).toBe(40);
  expect(rateAt(often, 600, 3)).toBe(5);
  expect(rateAt(seldom, 600, 1)).toBeUndefined();
  expect(rateAt(seldom, 600, 0)).toBeUndefined();
  expect(rateAt(seldom, 5_000, 1)).toBe(0.2);
});

test("a schema is written once, and one that cannot be written is left out", () => {
  let count = 0;
  const codec = {
    get schema() {
      count += 1;
      return { notation: "json-schema", text: "{}" };
    },
  };
  const broken = {
    get schema() {
      throw new TypeError("no JSON for this");
    },
  };
  const type = { ...atRest, topic, sentCount: 0, reactantCount: 1, codec };
  const others = [
    broken,
    { schema: "text" },
    { schema: { notation: "x", text: "x".repeat(70_000) } },
  ];
  const types = others.map((each, index) => ({
    ...type,
    topic: `dev.T${index}.json`,
    codec: each,
  }));
  const { announcer, descriptions } = announcerOf([type, ...types]);
  announcer.update(0);
  type.reactantCount = 2;
  announcer.update(1_000);
  expect(count).toBe(1);
  expect(descriptions().schema).toMatchObject({ topic, text: "{}" });
  expect(announcer.cache.has("dev.T0.json")).toBe(true);
  expect([0, 1, 2].map((index) => announcer.cache.has(`dev.T${index}.json schema`))).toEqual([
    false,
    false,
    false,
  ]);
});

test("a schema has the room of those that have gone or changed, at once or when there is some", () => {
  const type = { ...atRest, sentCount: 0, reactantCount: 1 };
  const long = () => ({ schema: { notation: "x", text: "x".repeat(64 * 1024) } });
  // As many as there is room for, and one more.
  const types = Array.from({ length: 257 }, (_, index) => {
    return { ...type, topic: `dev.T${index}.json`, codec: long() };
  });
  const { announcer } = announcerOf(types);
  const has = (index) => announcer.cache.has(`dev.T${index}.json schema`);
  announcer.update(0);
  expect([0, 255, 256].map(has)).toEqual([true, true, false]);
  types.shift();
  announcer.update(1_000);
  announcer.update(2_000);
  expect([0, 255, 256].map(has)).toEqual([false, true, true]);
  for (const nowMs of [3_000, 4_000]) {
    for (const each of types) each.codec = long();
    announcer.update(nowMs);
  }
  expect([1, 255, 256].map(has)).toEqual([true, true, true]);
});

test("troubles are told once, with those of a secret type only in general", () => {
  const codec = { isSecret: true };
  const type = { ...atRest, topic, sentCount: 0, reactantCount: 1, codec };
  const { announcer, troubles, descriptions } = announcerOf([type]);
  announcer.update(0);
  const incident = { kind: "dropped", reason: "undecodable", message: "it is 7", topic };
  for (let left = 3; left > 0; left--) troubles.add(incident);
  expect(announcer.update(100)).toBe(true);
  const told = {
    kind: "troubles",
    topic,
    troubles: [{ what: "undecodable", message: "", count: 3 }],
  };
  expect(descriptions().troubles).toMatchObject(told);
  expect(announcer.update(200)).toBe(false);
  announcer.clear();
  expect([...announcer.cache.values]).toEqual([]);
});

test("what an error may say of values, other topics and the program is not told", () => {
  const type = { ...atRest, topic, sentCount: 0, reactantCount: 1, codec: {} };
  const incidents = [
    { kind: "dropped", reason: "undecodable", message: "it is 7", topic },
    { kind: "reactant-failed", message: "no file /home/me/secret", topic },
    { kind: "nobody-listens", message: "nobody reacts, but to dev.Secret.json", topic },
    { kind: "dropped", reason: "unclaimed", message: "but for dev.Secret.json", topic },
    { kind: "dropped", reason: "queue-full", message: "the queue of a reactant is full", topic },
  ];
  const told = [true, false].map((announcesSchemas) => {
    const { announcer, troubles, descriptions } = announcerOf([type], announcesSchemas);
    for (const each of incidents) troubles.add(each);
    announcer.update(0);
    return descriptions().troubles.troubles.map(({ message }) => message);
  });
  const others = [
    "",
    "nobody reacts to it so far",
    expect.stringMatching(/nobody here reacts to this topic$/),
    "the queue of a reactant is full",
  ];
  expect(told).toEqual([
    ["it is 7", ...others],
    ["", ...others],
  ]);
});

test("a description of a later version goes only where its topic may go", () => {
  const permits = (description) => {
    return isPermitted(Buffer.from(JSON.stringify(description)), (each) => each === topic);
  };
  expect(permits({ kind: "type", topic, news: 1 })).toBe(true);
  expect(permits({ kind: "type", topic: "dev.Secret.json", sentCount: "many" })).toBe(false);
  expect(permits({ kind: "story" })).toBe(false);
  expect(permits({ kind: "node" })).toBe(true);
  expect(permits(null)).toBe(false);
});

test("a time that is none is refused", () => {
  const description = { kind: "type", topic, sentCount: 1, reactantCount: 0, lastSentMs: 1e20 };
  const bytes = Buffer.from(JSON.stringify(description));
  expect(() => networkNeuron.codec.decode(bytes)).toThrow(/unknown format/);
});

test("a transport that has come is told after half a second, and at once to whoever begins to look", () => {
  const transports = [];
  const { announcer, descriptions } = announcerOf([], true, transports);
  announcer.update(0);
  transports.push("pair");
  announcer.update(499);
  expect(descriptions().node.transports).toEqual([]);
  announcer.update(500);
  expect(descriptions().node.transports).toEqual(["pair"]);
  transports.push("nats");
  announcer.update(600, true);
  expect(descriptions().node.transports).toEqual(["pair", "nats"]);
});

test("whoever asks is told the troubles anew, with the time", () => {
  const { announcer, troubles, descriptions } = announcerOf([]);
  troubles.add({ kind: "connection-failed", message: "no" });
  announcer.update(0, true);
  const { latest } = announcer.cache;
  announcer.update(100);
  expect(announcer.cache.latest).toBe(latest);
  announcer.update(200, true);
  expect(announcer.cache.latest).toBeGreaterThan(latest);
  expect(descriptions().troubles.toldMs).toBeGreaterThan(0);
});

test("the counts of all types change in the same update, twice a second", () => {
  const types = ["a", "b"].map((name) => ({ ...atRest, topic: `${name}.json`, reactantCount: 1 }));
  for (const type of types) type.sentCount = 0;
  const { announcer } = announcerOf(types);
  const changedMs = [];
  for (let nowMs = 0; nowMs <= 2_000; nowMs += 100) {
    types[0].deliveredCount += 1;
    if (nowMs >= 700) types[1].deliveredCount += 1;
    if (announcer.update(nowMs)) changedMs.push(nowMs);
  }
  expect(changedMs).toEqual([0, 500, 1_000, 1_500, 2_000]);
  types[0].answerTopic = "reply.json";
  expect(announcer.update(2_100)).toBe(true);
});
