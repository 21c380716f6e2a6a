import { describe, expect, test, vi } from "vitest";
import { SenderLiveness } from "./sender-liveness.ts";
import { snapshotParts } from "./snapshot-parts.ts";
import { SubscriberView } from "./subscriber-view.ts";
import { CacheBudget, TopicCache, withdrawalsMax } from "./topic-cache.ts";
import { sendersMax, TopicSubscriber } from "./topic-subscriber.ts";

const owner = {
  id: "me",
  channels: [],
  requestResync: () => {},
  valueReceived: () => {},
  isPaused: () => false,
  ready: () => {},
};

test("a late message is no news after its sender was away and has lost a value here", () => {
  const following = new TopicSubscriber(new SubscriberView(10, () => {}), owner, 0);
  const send = (sender, sequence, key, nowMs) => {
    if (!following.handleMessage({ sender, sequence }, nowMs)) return "old";
    return following.put(key, sequence, { sender, sequence });
  };
  const beat = { kind: "beat", from: "x", number: 1, latest: 2, intervalMs: 1_000 };
  send("x", 0, "a", 0);
  send("x", 1, "b", 0);
  following.handleHeartbeat({ ...beat, withdrawn: 0 }, 0);
  following.handleHeartbeat(beat, 1_000);
  for (const nowMs of [4_900, 5_000]) following.wake(nowMs);
  // The value of a living sender replaces the stale one.
  expect(send("y", 0, "b", 5_000)).toBe("taken");
  following.handleHeartbeat(beat, 6_000);
  expect(send("x", 0, "a", 6_000)).toBe("old");
  expect([...following.view.keys]).toEqual(["b"]);
});

test("what a sender told long ago is passed over after it was away and has lost a value here", () => {
  const received = [];
  const asked = [];
  const reader = {
    ...owner,
    requestResync: (sender, since) => asked.push(since),
    valueReceived: (sender, { sequence }) => received.push(sequence),
  };
  const following = new TopicSubscriber(new SubscriberView(10, () => {}), reader, 0);
  const beat = { kind: "beat", from: "x", number: 1, latest: 2, intervalMs: 1_000 };
  const value = (sequence) => ({ sequence, payload: new Uint8Array(), fields: new Uint8Array() });
  const told = { kind: "told", from: "x", to: ["me"], after: -1, isLast: true, alive: undefined };
  for (const sequence of [0, 1, 2]) {
    following.handleMessage({ sender: "x", sequence }, 0);
    following.put(sequence === 1 ? "b" : "a", sequence, { sender: "x", sequence });
  }
  following.handleHeartbeat(beat, 0);
  for (const nowMs of [4_900, 5_000]) following.wake(nowMs);
  following.handleMessage({ sender: "y", sequence: 0 }, 5_000);
  following.put("b", 0, { sender: "y", sequence: 0 });
  following.handleHeartbeat(beat, 6_000);
  expect(asked).toEqual([-1]);
  following.handleSnapshot({ ...told, values: [value(0)], upTo: 0, latest: 0 }, 6_000);
  expect(received).toEqual([]);
  following.handleSnapshot({ ...told, values: [value(1), value(2)], upTo: 2, latest: 2 }, 6_000);
  expect(received).toEqual([1, 2]);
});

test("what was told earlier fills a gap in what was told later, unless it was withdrawn", () => {
  const received = [];
  const reader = { ...owner, valueReceived: (_, { sequence }) => received.push(sequence) };
  const following = new TopicSubscriber(new SubscriberView(10, () => {}), reader, 0);
  const value = (sequence) => ({ sequence, payload: new Uint8Array(), fields: new Uint8Array() });
  const told = { kind: "told", from: "x", to: ["me"], isLast: false };
  // Message 1 was withdrawn, which was change 3. The part with message 2 is lost.
  const later = { ...told, latest: 3, alive: [0, 2] };
  following.handleSnapshot({ ...later, values: [value(0)], after: -1, upTo: 0 }, 0);
  const earlier = { ...told, latest: 2, alive: undefined };
  following.handleSnapshot({ ...earlier, values: [value(1), value(2)], after: 0, upTo: 2 }, 10);
  expect(received).toEqual([0, 2]);
  following.handleSnapshot({ ...later, values: [value(2)], after: 0, upTo: 3 }, 20);
  expect(received).toEqual([0, 2]);
});

test("a message that comes after its sender has told what holds is no news", () => {
  const following = new TopicSubscriber(new SubscriberView(10, () => {}), owner, 0);
  const told = { kind: "told", from: "x", to: ["me"], values: [], isLast: true, alive: [] };
  // Message 1 was withdrawn, which was change 2. Change 0 has not come.
  following.handleSnapshot({ ...told, after: 0, upTo: 2, latest: 2 }, 0);
  expect(following.handleMessage({ sender: "x", sequence: 1 }, 10)).toBe(false);
  expect(following.handleMessage({ sender: "x", sequence: 3 }, 10)).toBe(true);
});

test.each([
  ["is news", {}, true],
  ["is no news if it may have been withdrawn", { alive: [1] }, false],
  ["is no news if it may have been marked", { marks: [{ sequence: 0, agoMs: 0 }] }, false],
])("a message that an announced value has overtaken %s", (_, members, isNew) => {
  const following = new TopicSubscriber(new SubscriberView(10, () => {}), owner, 0);
  const values = [{ sequence: 1, payload: new Uint8Array(), fields: new Uint8Array() }];
  const told = { kind: "told", from: "x", to: ["me"], isPushed: true, isLast: true, marks: [] };
  following.handleSnapshot({ ...told, values, after: 0, upTo: 2, latest: 2, ...members }, 0);
  expect(following.handleMessage({ sender: "x", sequence: 0 }, 10)).toBe(isNew);
});

test("an old snapshot does not bring back a withdrawn offer after an announcement with a gap", () => {
  const received = [];
  const valueReceived = (_, { sequence }) => received.push(sequence);
  const reader = { ...owner, isInternal: true, valueReceived };
  const following = new TopicSubscriber(new SubscriberView(10, () => {}), reader, 0);
  const value = (sequence) => ({ sequence, payload: new Uint8Array(), fields: new Uint8Array() });
  const told = { kind: "told", from: "x", to: ["me"], isLast: true };
  const first = { ...told, values: [value(0)], after: -1, upTo: 0, latest: 0 };
  following.handleSnapshot(first, 0);
  const announced = { ...told, isPushed: true, values: [value(3)], after: 2, upTo: 3, latest: 3 };
  following.handleSnapshot(announced, 10);
  following.handleSnapshot(first, 20);
  expect(received).toEqual([0, 3]);
});

test("a mark counts for a value that arrives afterwards, in an earlier snapshot", () => {
  const valueReceived = (sender, { sequence }) => following.put("a", 1, { sender, sequence });
  const view = new SubscriberView(10, () => {});
  const following = new TopicSubscriber(view, { ...owner, valueReceived }, 0);
  const told = { kind: "told", from: "x", to: ["me"], isLast: true };
  const marks = [{ sequence: 0, agoMs: 0 }];
  following.handleSnapshot({ ...told, values: [], marks, after: 0, upTo: 1, latest: 1 }, 0);
  const values = [{ sequence: 0, payload: new Uint8Array(), fields: new Uint8Array() }];
  following.handleSnapshot({ ...told, values, after: -1, upTo: 0, latest: 0 }, 10);
  expect(view.current("a").stale?.reason).toBe("marked");
});

test("a message that was withdrawn before it came takes the value before it along", () => {
  const following = new TopicSubscriber(new SubscriberView(10, () => {}), owner, 0);
  const send = (sequence) => {
    following.handleMessage({ sender: "x", sequence }, 0);
    following.put("a", sequence, { sender: "x", sequence });
  };
  const beat = { kind: "beat", from: "x", number: 1, intervalMs: 1_000 };
  send(0);
  following.handleHeartbeat({ ...beat, latest: 2, withdrawn: 1 }, 0);
  expect([...following.view.keys]).toEqual(["a"]);
  send(1);
  expect([...following.view.keys]).toEqual([]);
  send(3);
  expect(following.view.current("a").value).toBe(3);
});

test("beyond its limit of senders, it takes others only in place of those that are gone", () => {
  const following = new TopicSubscriber(new SubscriberView(100_000, () => {}), owner, 0);
  const send = (sender, nowMs) => {
    following.handleMessage({ sender, sequence: 0 }, nowMs);
    return following.put(sender, 0, { sender, sequence: 0 });
  };
  for (let index = 1; index < sendersMax; index++) expect(send(`${index}`, 0)).toBe("taken");
  expect(send("one more", 1)).toBe("full");
  send("alive", 3_000);
  for (const nowMs of [3_900, 4_000]) following.wake(nowMs);
  expect(send("one more", 4_000)).toBe("taken");
  expect(following.view.keyCount).toBe(sendersMax - sendersMax / 16);
});

test("when a follower reads again, nobody is gone before all that has waited is read", () => {
  let isPaused = false;
  const reader = { ...owner, isPaused: () => isPaused };
  const following = new TopicSubscriber(new SubscriberView(10, () => {}), reader, 0);
  const hear = (sender, sequence, nowMs) => {
    following.handleMessage({ sender, sequence }, nowMs);
    following.put(sender, sequence, { sender, sequence });
    following.wake(nowMs);
  };
  const isStale = (sender) => following.view.current(sender).isStale;
  hear("x", 0, 0);
  hear("y", 0, 0);
  isPaused = true;
  following.wake(3_500);
  isPaused = false;
  // What both have said meanwhile is read one after the other.
  hear("x", 1, 4_500);
  expect(isStale("y")).toBe(false);
  hear("y", 1, 4_500);
  following.wake(7_999);
  expect(isStale("y")).toBe(false);
  for (let nowMs = 8_000; nowMs < 8_200; nowMs += 50) following.wake(nowMs);
  expect(isStale("y")).toBe(true);
});

test("a sender that was late before the follower stood still gets its time again", () => {
  let isPaused = false;
  const following = new TopicSubscriber(
    new SubscriberView(10, () => {}),
    { ...owner, isPaused: () => isPaused },
    0,
  );
  following.handleMessage({ sender: "x", sequence: 0 }, 0);
  following.put("x", 0, { sender: "x", sequence: 0 });
  const isStale = () => following.view.current("x").isStale;
  const silentMs = wakeUntil(following, 0, isStale);
  const other = new TopicSubscriber(
    new SubscriberView(10, () => {}),
    { ...owner, isPaused: () => isPaused },
    0,
  );
  other.handleMessage({ sender: "x", sequence: 0 }, 0);
  other.put("x", 0, { sender: "x", sequence: 0 });
  const isOtherStale = () => other.view.current("x").isStale;
  for (let nowMs = 0; nowMs < silentMs; nowMs += 10) other.wake(nowMs);
  isPaused = true;
  other.wake(silentMs);
  isPaused = false;
  const releasedMs = silentMs + 3_000;
  other.wake(releasedMs);
  expect(isOtherStale()).toBe(false);
  expect(wakeUntil(other, releasedMs, isOtherStale)).toBeGreaterThan(releasedMs + 50);
});

function wakeUntil(following, fromMs, isOver) {
  for (let nowMs = fromMs; nowMs < fromMs + 60_000; nowMs += 10) {
    following.wake(nowMs);
    if (isOver()) return nowMs;
  }
  throw new Error("it is never over");
}

/** A sender "x" that keeps three long values, one for each part of an answer, and a new follower of it. */
function newcomerOf(peers = ["x"]) {
  const cache = new TopicCache("t", new CacheBudget({ keysMax: 10, bytesMax: 1e6 }));
  const keep = (key, length) => {
    const [payload, fields] = [new Uint8Array(length), new Uint8Array()];
    cache.keep(key, { sequence: cache.latest + 1, payload, fields });
  };
  for (const key of "abc") keep(key, 30_000);
  const [received, asked, results] = [[], [], []];
  const reader = {
    ...owner,
    channels: [{ name: "me", peers: new Set(peers) }],
    requestResync: (_, since) => asked.push(since),
    valueReceived: (_, { sequence }) => received.push(sequence),
    ready: (result) => results.push(result),
  };
  const following = new TopicSubscriber(new SubscriberView(10, () => {}), reader, 0);
  following.handleFollowAck({ from: "x", names: ["x"], others: [], isSure: true, latest: 2 }, 0);
  const tell = (parts, nowMs = 0) => {
    for (const part of parts) following.handleSnapshot({ from: "x", ...part }, nowMs);
  };
  /** Ten changes and one beat a second. */
  const beBusy = (untilMs) => {
    for (let nowMs = 100; nowMs <= untilMs; nowMs += 100) {
      keep("count", 1);
      tell(snapshotParts(cache, cache.latest - 1), nowMs);
      const beat = { from: "x", latest: cache.latest, intervalMs: 1_000 };
      if (nowMs % 1_000 === 0) following.handleHeartbeat(beat, nowMs);
      following.wake(nowMs);
    }
  };
  return { cache, answer: [...snapshotParts(cache, -1)], tell, beBusy, received, asked, results };
}

test("of an answer that a withdrawal has overtaken, the other values are taken", () => {
  const { cache, answer, tell, received, results } = newcomerOf();
  tell(answer.slice(0, 1));
  cache.withdraw("b", 3);
  tell(snapshotParts(cache, 2));
  tell(answer.slice(1));
  expect(received).toEqual([0, 2]);
  expect(results).toEqual([{ isOver: true, isSure: true, missing: [] }]);
});

test("who has missed a part asks for it, though its sender never stops telling news", () => {
  const { answer, tell, beBusy, asked } = newcomerOf();
  tell([answer[0], answer[2]]);
  beBusy(1_000);
  expect(asked).toEqual([0]);
});

test("the news of a busy sender do not prolong the wait for one that is silent", () => {
  const { answer, tell, beBusy, results } = newcomerOf(["x", "silent"]);
  tell(answer);
  beBusy(2_000);
  expect(results).toEqual([{ isOver: true, isSure: false, missing: ["silent"] }]);
});

test("an earlier answer stays late when its sender was away and has lost a value here", () => {
  const received = [];
  const reader = { ...owner, valueReceived: (_, { sequence }) => received.push(sequence) };
  const following = new TopicSubscriber(new SubscriberView(10, () => {}), reader, 0);
  const value = (sequence) => ({ sequence, payload: new Uint8Array(), fields: new Uint8Array() });
  const told = { kind: "told", from: "x", to: ["me"], after: -1, isLast: true };
  const beat = { kind: "beat", from: "x", number: 1, intervalMs: 1_000 };
  following.handleHeartbeat({ ...beat, latest: 1 }, 0);
  // Message 0 was withdrawn after the last beat.
  following.handleSnapshot({ ...told, values: [value(1)], upTo: 2, latest: 2, alive: [1] }, 0);
  following.put("b", 1, { sender: "x", sequence: 1 });
  for (const nowMs of [4_900, 5_000]) following.wake(nowMs);
  following.handleMessage({ sender: "y", sequence: 0 }, 5_000);
  following.put("b", 0, { sender: "y", sequence: 0 });
  following.handleHeartbeat({ ...beat, latest: 2 }, 6_000);
  following.handleSnapshot({ ...told, values: [value(0), value(1)], upTo: 1, latest: 1 }, 6_000);
  expect(received).toEqual([1]);
});

test("all that a sender can repeat of its withdrawals may overtake the messages", () => {
  const following = new TopicSubscriber(new SubscriberView(10_000, () => {}), owner, 0);
  const beat = { kind: "beat", from: "x", intervalMs: 1_000 };
  const sequences = Array.from({ length: withdrawalsMax }, (_, index) => index);
  for (const withdrawn of sequences) {
    following.handleHeartbeat({ ...beat, withdrawn, latest: withdrawalsMax + withdrawn }, 0);
  }
  following.handleHeartbeat({ ...beat, latest: 2 * withdrawalsMax - 1, intervalMs: 0 }, 0);
  for (const sequence of sequences) {
    expect(following.handleMessage({ sender: "x", sequence }, 1)).toBe(true);
    following.put(`${sequence}`, sequence, { sender: "x", sequence });
  }
  expect(following.view.keyCount).toBe(0);
});

test("a returning sender's values stay stale while a part of its snapshot is missing", () => {
  const following = new TopicSubscriber(new SubscriberView(10, () => {}), owner, 0);
  const beat = { kind: "beat", from: "x", intervalMs: 1_000 };
  const told = { kind: "told", from: "x", to: ["me"], values: [], latest: 3, isLast: false };
  following.handleMessage({ sender: "x", sequence: 0 }, 0);
  following.put("a", 0, { sender: "x", sequence: 0 });
  following.handleHeartbeat({ ...beat, latest: 0 }, 0);
  for (const nowMs of [4_900, 5_000]) following.wake(nowMs);
  following.handleHeartbeat({ ...beat, latest: 3 }, 6_000);
  following.handleSnapshot({ ...told, after: 1, upTo: 2, alive: undefined }, 6_000);
  expect(following.view.current("a").isStale).toBe(true);
  following.handleSnapshot({ ...told, after: 0, upTo: 3, alive: [0], isLast: true }, 6_010);
  expect(following.view.current("a").isStale).toBe(false);
});

test("a sender's timeout costs the same among many senders as among few", () => {
  const readsForEach = (count: number): number => {
    const following = new TopicSubscriber(new SubscriberView(10, () => {}), owner, 0);
    const ids = Array.from({ length: count }, (_, index) => `${index}`);
    for (const sender of ids) following.handleMessage({ sender, sequence: 0 }, Number(sender));
    const reads = vi.spyOn(SenderLiveness.prototype, "state", "get");
    for (let nowMs = 3_500; nowMs < 4_000; nowMs++) following.wake(nowMs);
    const { length } = reads.mock.calls;
    reads.mockRestore();
    expect(ids.filter((id) => following.isAlive(id))).toEqual([]);
    return length / count;
  };
  expect(readsForEach(200)).toBeLessThan(2 * readsForEach(10));
});

test.each([
  ["a recent message", (it) => it.handleMessage({ sender: "x", sequence: 2 }, 9_000)],
  ["a heartbeat", (it) => it.handleHeartbeat({ from: "x", latest: 1, intervalMs: 1_000 }, 9_000)],
])("old messages from a stream are stale until their sender shows %s", (_, showLife) => {
  const subscriber = new TopicSubscriber(new SubscriberView(10, () => {}), owner, 0);
  const staleness = () => [...subscriber.view.values()].map(({ isStale }) => isStale);
  const receiveOld = (sequence, nowMs) => {
    subscriber.handleMessage({ sender: "x", sequence }, nowMs, undefined, 60_000);
    subscriber.put(`key ${sequence}`, sequence, { sender: "x", sequence });
  };
  receiveOld(0, 0);
  expect(staleness()).toEqual([true]);
  for (const nowMs of [4_900, 5_000]) subscriber.wake(nowMs);
  receiveOld(1, 8_000);
  expect(staleness()).toEqual([true, true]);
  showLife(subscriber);
  expect(staleness()).toEqual([false, false]);
});

function receive(subscriber, sender, missedMs) {
  subscriber.handleMessage({ sender, sequence: 0 }, 0, undefined, missedMs);
  subscriber.put("A", sender, { sender, sequence: 0 });
}

test("the value of an old message outlives a withdrawal by a sender that is heard first", () => {
  const subscriber = new TopicSubscriber(new SubscriberView(10, () => {}), owner, 0);
  for (const sender of ["x", "y"]) receive(subscriber, sender, 60_000);
  subscriber.handleHeartbeat({ from: "y", latest: 1, withdrawn: 0, intervalMs: 1_000 }, 10);
  expect(subscriber.view.current("A")).toMatchObject({ value: "x", isStale: true });
  subscriber.handleHeartbeat({ from: "x", latest: 0, intervalMs: 1_000 }, 20);
  expect(subscriber.view.current("A")).toMatchObject({ value: "x", isStale: false });
});

test("the value of an old message replaces that of a sender that has closed", () => {
  const subscriber = new TopicSubscriber(new SubscriberView(10, () => {}), owner, 0);
  receive(subscriber, "x", 0);
  subscriber.handleHeartbeat({ from: "x", latest: 0, intervalMs: 0 }, 0);
  receive(subscriber, "y", 60_000);
  expect(subscriber.view.all("A").map(({ value }) => value)).toEqual(["y"]);
});

test("the value of an old message shows that its sender has closed", () => {
  const subscriber = new TopicSubscriber(new SubscriberView(10, () => {}), owner, 0);
  receive(subscriber, "x", 60_000);
  subscriber.handleHeartbeat({ from: "x", latest: 0, intervalMs: 0 }, 10);
  expect(subscriber.view.current("A").stale.reason).toBe("closed");
  expect(subscriber.view.current("A").doubts.unheard).toBeUndefined();
});

describe("just after a reconnect, a second sender with a stale sender's store", () => {
  const beat = { kind: "beat", number: 1, latest: 0, intervalMs: 1_000, storeId: "store" };

  /** The original has sent version 2, and the other sender appears at 20 s. */
  function subscriberWith({ otherVersion, hasClosed = false }) {
    const view = new SubscriberView<number>(10, () => {});
    const subscriber = new TopicSubscriber(view, owner, 0);
    const send = (sender, version, nowMs) => {
      const id = { sender, sequence: 0 };
      subscriber.handleMessage(id, nowMs);
      subscriber.put("a", version, id, { isDurable: true, version, durableId: `first.${version}` });
      subscriber.handleHeartbeat({ ...beat, from: sender }, nowMs);
    };
    send("original", 2, 0);
    if (hasClosed) subscriber.handleHeartbeat({ ...beat, from: "original", intervalMs: 0 }, 0);
    for (const nowMs of [10_000, 11_000]) subscriber.wake(nowMs);
    subscriber.reconnected(20_000);
    send("other", otherVersion, 20_000);
    const shown = () => `${view.current("a").value} ${view.current("a").stale?.reason ?? "fresh"}`;
    return { subscriber, shown };
  }

  test("takes over at once if it has the same value, or if the original has closed", () => {
    expect(subscriberWith({ otherVersion: 2 }).shown()).toBe("2 fresh");
    expect(subscriberWith({ otherVersion: 1, hasClosed: true }).shown()).toBe("1 fresh");
  });

  test("takes over with an older value after 7 s, despite further reconnects", () => {
    const { subscriber, shown } = subscriberWith({ otherVersion: 1 });
    subscriber.reconnected(26_000);
    subscriber.handleHeartbeat({ ...beat, from: "other" }, 26_000);
    expect(subscriber.wake(26_999)).toBe(27_000);
    expect(shown()).toBe("2 silent");
    subscriber.wake(27_000);
    expect(shown()).toBe("1 fresh");
  });

  test("takes over even if it closes during the wait", () => {
    const { subscriber, shown } = subscriberWith({ otherVersion: 1 });
    subscriber.handleHeartbeat({ ...beat, from: "other", intervalMs: 0 }, 21_000);
    subscriber.wake(27_000);
    expect(shown()).toBe("1 closed");
  });

  test("does not take over if the original has reconnected, even briefly", () => {
    const { subscriber, shown } = subscriberWith({ otherVersion: 1 });
    subscriber.handleHeartbeat({ ...beat, from: "original" }, 21_000);
    subscriber.handleHeartbeat({ ...beat, from: "other" }, 26_000);
    for (const nowMs of [26_000, 27_000]) subscriber.wake(nowMs);
    expect(shown()).toBe("2 silent");
  });
});

describe("a second sender with an older copy of the store of a sender whose heartbeats are late", () => {
  const beat = { kind: "beat", number: 1, latest: 0, intervalMs: 1_000, storeId: "store" };

  function meetCopy() {
    const view = new SubscriberView<number>(10, () => {});
    const subscriber = new TopicSubscriber(view, { ...owner, probe: () => 1 }, 0);
    const beatLate = (nowMs) =>
      subscriber.handleHeartbeat({ ...beat, from: "original", sentAtMs: -8_000 }, nowMs);
    const send = (sender, version, nowMs) => {
      const id = { sender, sequence: 0 };
      subscriber.handleMessage(id, nowMs);
      subscriber.put("a", version, id, { isDurable: true, version, durableId: `first.${version}` });
      subscriber.handleHeartbeat({ ...beat, from: sender }, nowMs);
    };
    send("original", 2, 0);
    beatLate(3_000);
    for (const nowMs of [10_000, 11_000]) subscriber.wake(nowMs);
    send("copy", 1, 20_000);
    const shown = () => `${view.current("a").value} ${view.current("a").stale?.reason ?? "fresh"}`;
    return { subscriber, shown, beatLate };
  }

  test("does not take over while those heartbeats go on", () => {
    const { subscriber, shown, beatLate } = meetCopy();
    expect(shown()).toBe("2 delayed");
    beatLate(21_000);
    subscriber.handleHeartbeat({ ...beat, from: "copy" }, 23_000);
    subscriber.wake(24_000);
    expect(shown()).toBe("2 delayed");
  });

  test("takes over when they have stopped", () => {
    const { subscriber, shown } = meetCopy();
    subscriber.handleHeartbeat({ ...beat, from: "copy" }, 23_000);
    subscriber.wake(23_500);
    expect(shown()).toBe("1 fresh");
  });
});

test("a program that restarts during a repeated sync is no copy, and replaces its predecessor", () => {
  const following = new TopicSubscriber(new SubscriberView(10, () => {}), owner, 0);
  const beat = { kind: "beat", number: 1, latest: 0, intervalMs: 1_000, storeId: "store" };
  following.handleMessage({ sender: "x", sequence: 0 }, 0);
  following.put("a", 4, { sender: "x", sequence: 0 });
  following.handleHeartbeat({ ...beat, from: "x" }, 0);
  following.handleHeartbeat({ ...beat, from: "x", intervalMs: 0 }, 100);
  for (const nowMs of [2_000, 6_000]) following.wake(nowMs);
  expect(following.isNew).toBe(false);

  following.restartSync(6_500);
  const told = { kind: "told", from: "y", to: ["me"], values: [], isLast: true, storeId: "store" };
  following.handleSnapshot({ ...told, after: -1, upTo: 0, latest: 0 }, 6_600);
  following.handleHeartbeat({ ...beat, from: "y" }, 6_600);
  expect([...following.view.keys]).toEqual([]);
});

test("while paced snapshots arrive, only a sender that has acknowledged is asked for its own", () => {
  const asked = [];
  const reader = { ...owner, isInternal: true, requestResync: (sender) => asked.push(sender) };
  const following = new TopicSubscriber(new SubscriberView(10, () => {}), reader, 0);
  const beatOf = (from) => ({ kind: "beat", from, number: 1, latest: 0, intervalMs: 1_000 });
  following.expectPacedSnapshots();
  following.handleFollowAck(
    { kind: "here", from: "x", names: ["x"], others: ["y"], isSure: true, latest: 0 },
    900,
  );
  for (const from of ["x", "y"]) following.handleHeartbeat(beatOf(from), 1_000);
  expect(asked).toEqual(["x"]);
  following.handleHeartbeat(beatOf("y"), 2_000);
  expect(asked).toEqual(["x", "y"]);
});

test("a snapshot proves an age only after its sender has acknowledged the subscription", () => {
  const view = new SubscriberView(10, () => {}, { nowMs: () => 5_000 });
  const following = new TopicSubscriber(view, owner, 0);
  expect(following.sentAfterMsOf("x")).toBe(Number.NEGATIVE_INFINITY);
  following.handleFollowAck({ from: "x", names: [], others: [], isSure: true, latest: 3 }, 0);
  expect(following.sentAfterMsOf("x")).toBe(5_000);
  expect(following.sentAfterMsOf("y")).toBe(Number.NEGATIVE_INFINITY);
});

describe("the initial sync", () => {
  const here = (name, others = []) => ({
    from: name,
    names: [name],
    others,
    isSure: true,
    latest: -1,
  });

  test("does not visit all channels for each reply", () => {
    const names = Array.from({ length: 1_000 }, (_, index) => `client ${index}`);
    const channels = vi.fn(() => names.map((name) => ({ name: "me", peers: new Set([name]) })));
    const ready = vi.fn();
    const server = Object.defineProperty({ ...owner, ready }, "channels", { get: channels });
    const following = new TopicSubscriber(new SubscriberView(10, () => {}), server, 0);
    for (const name of names) following.handleFollowAck(here(name), 1);
    expect(ready).toHaveBeenCalledOnce();
    expect(channels.mock.calls.length).toBeLessThan(10);
  });

  test("is not prolonged by a probe that a bridge forwards back", () => {
    const channels = [{ name: "me", peers: new Set(["bridge", "silent"]) }];
    const reader = { ...owner, channels, ready: vi.fn() };
    const following = new TopicSubscriber(new SubscriberView(10, () => {}), reader, 0);
    for (const nowMs of [0, 500]) following.handleFollowAck(here("bridge"), nowMs);
    following.handleFollowAck(here("bridge", ["me"]), 2_000);
    following.wake(2_500);
    expect(reader.ready.mock.calls).toMatchObject([[{ missing: ["silent"] }]]);
  });
});
