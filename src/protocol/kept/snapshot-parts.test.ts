import { expect, test } from "vitest";
import { networkTopic } from "./network-topic.ts";
import { ReplyScheduler } from "./reply-scheduler.ts";
import { snapshotParts } from "./snapshot-parts.ts";
import { SubscriberView } from "./subscriber-view.ts";
import { CacheBudget, TopicCache, withdrawalsMax } from "./topic-cache.ts";
import { TopicSubscriber } from "./topic-subscriber.ts";

/** Each value fills a part. */
const payload = new Uint8Array(20_000);

/** A sender after these changes: `a` sets a key, and `-a` withdraws it. */
function senderAfter(changes) {
  const cache = new TopicCache("a.json", new CacheBudget({ keysMax: 100, bytesMax: 1e9 }));
  const withdrawn = changes.map((change, sequence) =>
    change.startsWith("-")
      ? cache.withdraw(change.slice(1), sequence)
      : cache.keep(change, { sequence, payload, fields: new Uint8Array() }),
  );
  return { cache, changes, withdrawn };
}

/** A subscriber that receives the changes with these numbers, then these parts, and then resyncs. */
function keysAfter({ cache, changes, withdrawn }, received, parts) {
  const requests = [];
  const put = (sender, { sequence }) =>
    subscriber.put(changes[sequence], sequence, { sender, sequence });
  const owner = {
    id: "me",
    channels: [],
    requestResync: (_sender, since) => requests.push(since),
    valueReceived: put,
    isPaused: () => false,
    ready: () => {},
  };
  const subscriber = new TopicSubscriber(new SubscriberView(100, () => {}), owner, 0);
  const beat = { kind: "beat", from: "x", intervalMs: 1_000 };
  const deliver = (part, nowMs) =>
    subscriber.handleSnapshot({ kind: "told", from: "x", to: ["me"], ...part }, nowMs);
  for (const sequence of received) {
    if (withdrawn[sequence] !== undefined)
      subscriber.handleHeartbeat({ ...beat, latest: sequence, withdrawn: withdrawn[sequence] }, 0);
    else if (subscriber.handleMessage({ sender: "x", sequence }, 0)) put("x", { sequence });
  }
  for (const part of parts) deliver(part, 0);
  for (const nowMs of [1_000, 2_000]) {
    subscriber.handleHeartbeat({ ...beat, latest: cache.latest }, nowMs);
    for (const since of requests.splice(0))
      for (const part of snapshotParts(cache, since)) deliver(part, nowMs);
  }
  return [...subscriber.view.keys].sort().join("");
}

function subsetsOf(items) {
  return items.reduce((all, item) => all.flatMap((some) => [some, [...some, item]]), [[]]);
}

const listsIn = (parts) => [...parts].flatMap(({ alive }, index) => (alive ? index : []));
const changes = ["a", "b", "c", "d", "-b", "e", "-c", "f"];

test("a first snapshot has two kept lists, however many withdrawals it covers", () => {
  const churn = "abcdefgh".split("").flatMap((key) => [key, "x", "-x"]);
  const { cache } = senderAfter([...churn, "y", "z"]);
  expect(listsIn(snapshotParts(cache, -1, true))).toEqual([0, 8]);
});

test("only the first full snapshot to a subscriber counts as a first one", () => {
  const { cache } = senderAfter(["a", "b", "c", "-a", "d", "e", "-b", "f", "-c", "g"]);
  const peer = () => ({ routeToSubscriber: { channel: {} }, snapshotCount: 0 });
  const peerTable = new Map(["new", "old"].map((id) => [id, peer()]));
  const lists = [];
  const sink = { nameFor: () => "", sendSequence: (_route, parts) => lists.push(listsIn(parts)) };
  const replies = new ReplyScheduler("a.json", sink, { peerTable, heartbeats: { cache } });
  for (const id of ["new", "new", "old"]) {
    replies.schedule(id, { since: id === "new" ? -1 : 0 });
    replies.wake(0);
  }
  expect(lists.map(String)).toEqual(["0,3", "0,2,3", "0,2,3"]);
});

test("a resync has the list in its first part, and where it covers a withdrawal", () => {
  const { cache } = senderAfter(["a", "b", "c", "d", "e", "-a", "f", "g"]);
  expect(listsIn(snapshotParts(cache, 0))).toEqual([0, 4]);
  expect(listsIn(snapshotParts(cache, 5))).toEqual([]);
});

test("a resync has the list where it may cover a forgotten withdrawal", () => {
  const churn = Array.from({ length: withdrawalsMax }, () => ["x", "-x"]).flat();
  const { cache } = senderAfter(["a", "b", "-a", "c", "d", ...churn, "e", "f"]);
  expect(listsIn(snapshotParts(cache, -1))).toEqual([0, 1, 2, 3]);
});

test.each([
  ["a resync", false, [...changes.keys()]],
  // The sender sends heartbeats only to subscribers that it knows.
  ["a first snapshot", true, [0, 1, 2, 3, 5, 7]],
  ["a first snapshot to a late listener", true, [1, 2, 3, 4, 5, 6, 7]],
])(
  "withdrawn values go, whatever is lost or reversed in %s",
  { tags: "long" },
  (_, isFirst, live) => {
    const sender = senderAfter(changes);
    const results = new Set();
    for (const parts of subsetsOf([...snapshotParts(sender.cache, -1, isFirst)])) {
      for (const received of subsetsOf(live)) {
        results.add(keysAfter(sender, received, parts));
        results.add(keysAfter(sender, received, parts.toReversed()));
      }
    }
    expect([...results]).toEqual(["adef"]);
  },
);

test.each([
  [networkTopic, [50, 50, 20]],
  ["a.json", [120]],
])("120 small values of %s come in parts of %j", (topic, counts) => {
  const cache = new TopicCache(topic, new CacheBudget({ keysMax: 120, bytesMax: 1e9 }));
  for (let sequence = 0; sequence < 120; sequence++)
    cache.keep(`${sequence}`, { sequence, payload: new Uint8Array(1), fields: new Uint8Array() });
  expect(Array.from(snapshotParts(cache, -1), ({ values }) => values.length)).toEqual(counts);
});
