import { expect, test } from "vitest";
import { HandlerFilter } from "./handler-filter.ts";

function valueOf(sender, sequence, version, members = {}) {
  return { sender, sequence, version, isStale: false, doubts: {}, ...members };
}

function copyOf({ sender, sequence, version }, by, ownSequence) {
  return valueOf(by, ownSequence, version, { details: { durableId: `${sender}.${sequence}` } });
}

function follow({ hasKeys = true, isDurable = false } = {}) {
  const values = new Map();
  const filter = new HandlerFilter({
    hasKeys,
    isDurable,
    valuesOf: (key) => values.get(key) ?? [],
    isUsable: ({ isStale }) => !isStale,
    isOwn: ({ sender }) => sender === "own",
    isDisputed: ({ isDisputed }) => isDisputed === true,
  });
  return {
    filter,
    admits: (message) => filter.admitsMessage("A", message),
    /** Sets the state's values, oldest first, and returns those that the handler then gets. */
    catchUp: (...all) => {
      values.set("A", all);
      const got = [];
      for (let next = filter.takeNext("A"); next; next = filter.takeNext("A")) got.push(next);
      return got;
    },
  };
}

const [first, second] = [valueOf("a", 0, 100), valueOf("b", 0, 200)];

test("a handler gets a setting once, whichever copies and messages follow", () => {
  const { admits, catchUp } = follow({ isDurable: true });
  const original = valueOf("a", 5, 100);
  const copy = copyOf(original, "b", 7);
  expect(catchUp(copy)).toEqual([copy]);
  expect(catchUp(copy, original)).toEqual([]);
  expect([original, valueOf("a", 4, 90), valueOf("b", 6, 80)].filter(admits)).toEqual([]);
  expect(admits(valueOf("a", 6, 110))).toBe(true);
});

test("a copy of the previous setting does not return while the state lags behind the handler", () => {
  const { admits, catchUp } = follow({ isDurable: true });
  const [previous, next] = [valueOf("a", 5, 100), valueOf("a", 6, 110)];
  const copy = copyOf(previous, "b", 7);
  expect([previous, next].filter(admits)).toHaveLength(2);
  expect(catchUp(previous, copy)).toEqual([]);
  expect(catchUp(copy, next)).toEqual([]);
});

test("that copy returns if the sender is lost before the state has its next setting", () => {
  const { admits, catchUp } = follow({ isDurable: true });
  const previous = valueOf("a", 5, 100);
  const copy = copyOf(previous, "b", 7);
  admits(previous);
  admits(valueOf("a", 6, 110));
  expect(catchUp({ ...previous, isStale: true, doubts: { sender: {} } }, copy)).toEqual([copy]);
});

test.each([true, false])("the current value follows an older message; durable: %s", (isDurable) => {
  const { admits, catchUp } = follow({ isDurable });
  expect([second, first].filter(admits)).toHaveLength(2);
  expect(catchUp(first, second)).toEqual([second]);
});

test("the current value follows an older message that the state has ignored", () => {
  const { admits, catchUp } = follow();
  admits(second);
  admits(first);
  expect(catchUp(second)).toEqual([second]);
});

test.each([
  ["a setting returns", true, [first]],
  ["a command does not return", false, []],
])("%s when a newer value goes", (_, isDurable, expected) => {
  const { admits, catchUp } = follow({ isDurable });
  admits(first);
  admits(second);
  expect(catchUp(first)).toEqual(expected);
});

test("a fast clock's command does not return when the later one of a right clock goes", () => {
  const { admits, catchUp } = follow();
  admits(second);
  admits(first);
  expect(catchUp(second, first)).toEqual([]);
  expect(catchUp(second)).toEqual([]);
});

test("the current value follows an older one that came and went during its absence", () => {
  const { admits, catchUp } = follow();
  admits(second);
  expect(catchUp(first)).toEqual([first]);
  expect(catchUp(second)).toEqual([second]);
});

test("a reading returns if the sender of a newer one is lost before it was ever heard", () => {
  const { admits, catchUp } = follow();
  const missed = (doubts) => ({ ...second, isStale: true, doubts });
  admits(first);
  admits(second);
  expect(catchUp(first, missed({ unheard: {} }))).toEqual([]);
  expect(catchUp(first, missed({ unheard: {}, sender: {} }))).toEqual([first]);
});

test("a command does not return if the last one's sender goes without giving its age", () => {
  const { admits, catchUp } = follow();
  const gone = { isDisputed: true, isStale: true, doubts: { sender: {}, unheard: {} } };
  admits(second);
  admits(first);
  expect(catchUp({ ...first, ...gone }, second)).toEqual([]);
  expect(catchUp(second)).toEqual([]);
});

test("a client's handler loses no message that the state has overtaken", () => {
  const { filter, catchUp } = follow({ isDurable: true });
  const [older, newer] = [valueOf("a", 0, 100), valueOf("a", 1, 101)];
  expect(catchUp(newer)).toEqual([newer]);
  expect([newer, older].filter((each) => filter.admitsAnyOther("A", each))).toEqual([older]);
  expect(catchUp(newer)).toEqual([newer]);
});

test("a command does not return while the age of the last one is requested", () => {
  const { admits, catchUp } = follow();
  admits(second);
  admits(first);
  expect(catchUp({ ...first, isDisputed: true }, second)).toEqual([]);
  expect(catchUp(first, second)).toEqual([second]);
});

test.each([
  ["another sender's setting returns after its heartbeat", "a", 0],
  ["the plexus's own setting returns immediately", "own", 1],
])("%s", (_, sender, count) => {
  const { admits, catchUp } = follow({ isDurable: true });
  const setting = valueOf(sender, 0, 100);
  admits(setting);
  admits(second);
  expect(catchUp({ ...setting, doubts: { mayBeWithdrawn: true } })).toHaveLength(count);
  expect(catchUp(setting)).toHaveLength(1 - count);
});

test("without keys, a handler gets each sender's value, and the current one last", () => {
  const { catchUp } = follow({ hasKeys: false });
  expect(catchUp(second)).toEqual([second]);
  expect(catchUp(first, second)).toEqual([first, second]);
});

test("each message and each stored value without an id passes, and the state repeats none", () => {
  const { filter, admits, catchUp } = follow({ isDurable: true });
  const message = valueOf(undefined, 0, undefined);
  expect([message, message].filter(admits)).toHaveLength(2);
  expect(filter.admitsStored("A", message)).toBe(true);
  expect(catchUp(valueOf(undefined, 1, undefined))).toEqual([]);
});

test("keys that come and go are forgotten, but a value of the state does not repeat", () => {
  const { filter, admits, catchUp } = follow();
  admits(first);
  catchUp(first);
  for (let order = 0; order <= 100_000; order += 1) filter.admitsMessage(`${order}`, second);
  expect(filter.admitsMessage("0", second)).toBe(true);
  expect(catchUp(first)).toEqual([]);
  expect(admits(first)).toBe(false);
});

test.each([true, false])("a restored value does not repeat, if hasKeys is %s", (hasKeys) => {
  const handler = follow({ hasKeys });
  const [sent, restored] = [valueOf("a", 0, 100), valueOf("a", 2, 100)];
  handler.admits(sent);
  expect(handler.catchUp(restored)).toEqual([]);
  expect(handler.catchUp(valueOf("a", 3, 101))).toHaveLength(1);
  expect(handler.admits(valueOf("a", 4, 101))).toBe(true);
});

test("the values that a broker replays are new, although they share a version", () => {
  const handler = follow();
  for (const sequence of [0, 1]) expect(handler.catchUp(valueOf("a", sequence, 2))).toHaveLength(1);
});

function changeOf(number, sender, sequence, version) {
  return valueOf(sender, sequence, version, { details: { changeId: `page.${number}` } });
}

test.each([true, false])(
  "a client's value runs once at any server, if hasKeys is %s",
  (hasKeys) => {
    const { admits, catchUp } = follow({ hasKeys });
    const sent = [changeOf(1, "a", 0, 100), changeOf(2, "a", 1, 101)];
    expect(sent.filter(admits)).toEqual(sent);
    // The clock of the next server is ahead. The client restores one value, and repeats the other.
    expect(catchUp(sent[1], changeOf(1, "b", 0, 9e6))).toEqual([]);
    const repeated = changeOf(2, "b", 1, 9e6 + 1);
    expect([admits(repeated), catchUp(sent[1], repeated)]).toEqual([false, []]);
    const missed = changeOf(3, "c", 0, 200);
    expect(catchUp(missed)).toEqual([missed]);
  },
);

test("a client's restored value corrects a delayed older message", () => {
  const { admits, catchUp } = follow();
  const [delayed, restored] = [valueOf("other", 0, 50), changeOf(1, "b", 0, 100)];
  admits(changeOf(1, "a", 0, 100));
  admits(delayed);
  expect(catchUp(delayed, restored)).toEqual([restored]);
});

test("a message that has lost its change id on the way is not repeated from the state", () => {
  const { admits, catchUp } = follow();
  admits(valueOf("a", 0, 100));
  expect(catchUp(changeOf(1, "a", 0, 100))).toEqual([]);
});
