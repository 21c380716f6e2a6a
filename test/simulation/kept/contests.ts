/**
 * Contests: two senders set one key, and then one thing happens to them. Each contest has new senders and a
 * new key, so it can also say what subscribers must report about senders that have gone.
 */
import type { CaseKind } from "./key-truth.ts";
import type { Program } from "./program.ts";
import type { ServedValue } from "./values.ts";
import type { World } from "./world.ts";

/** Every program has found the others, noticed who has gone, and received the ages that it requested. */
const settleMs = 6_000;
/** A message takes so long at most, over all networks. */
const passageMs = 100;
/** Longer than any error of an age, so the order of two values is never in doubt. */
const pauseMs = 1_000;
/** Above the keys of chaos and calm. */
const firstKey = 100;

interface Contest {
  readonly world: World;
  readonly key: string;
  /** A key that only `newer` has. */
  readonly otherKey: string;
  /** Has subscribed before both values were sent. */
  readonly early: Program;
  readonly older: Program;
  readonly newer: Program;
  readonly olderValue: ServedValue;
  readonly newerValue: ServedValue;
}

type Sequel = (contest: Contest) => void;

const sequels: readonly Sequel[] = [
  loseNewerSender,
  withdrawNewerValue,
  sendAtOnce,
  sendEqualVersions,
  sendUnreadablePayload,
  beginUnreadably,
  sendUnreadableKey,
  stepClock,
];
const durableSequels: readonly Sequel[] = [restartBoth, restartBoth, restartWithoutValue];

/** Needs a world without programs, and leaves it so. */
export function holdContests(world: World): void {
  if (world.isOnlyTalk) return;
  world.beginCalm();
  const all = [...sequels, ...(world.isDurable ? durableSequels : [loseBothSenders])];
  for (const [index, sequel] of all.entries()) {
    world.note(`contest ${sequel.name}`);
    sequel(begin(world, firstKey + 2 * index));
    for (const program of world.programs) world.end(program, false);
    world.run(passageMs);
  }
  world.restartable = [];
}

function begin(world: World, keyNumber: number): Contest {
  const { random, networks } = world;
  const key = `${keyNumber}`;
  const otherKey = `${keyNumber + 1}`;
  if (networks.length > 1) world.start({ networks });
  const early = startOnOneNetwork(world, true);
  const older = startOnOneNetwork(world, true);
  const newer = startOnOneNetwork(world, false);
  world.run(pauseMs);
  early.follow();
  for (const sender of [older, newer]) if (random.chance(0.5)) sender.follow();
  world.run(settleMs);
  const olderValue = older.send(key);
  world.run(pauseMs);
  const newerValue = newer.send(key);
  newer.send(otherKey);
  const contest = { world, key, otherKey, early, older, newer, olderValue, newerValue };
  settle(contest);
  expectCurrent(contest, newerValue, "fresh");
  return contest;
}

function startOnOneNetwork(world: World, hasOlderSchema: boolean): Program {
  const index = world.random.below(world.networks.length);
  return world.start({ networks: world.networks.slice(index, index + 1), hasOlderSchema });
}

/** Waits, and checks all subscribers, including one that starts only now. */
function settle({ world }: Contest): void {
  world.run(settleMs);
  const late = startOnOneNetwork(world, true);
  world.run(pauseMs);
  late.follow();
  world.run(settleMs);
  world.truth.checkSettled(world.followers);
  world.end(late, false);
  world.run(passageMs);
}

/** A reading gives way to the older one. A durable value stays current, and is stale. */
function loseNewerSender(contest: Contest): void {
  const { world, newer, olderValue, newerValue } = contest;
  world.end(newer, world.random.chance(0.5));
  settle(contest);
  if (world.isDurable) expectCurrent(contest, newerValue, "stale", "lost successors");
  else expectCurrent(contest, olderValue, "fresh", "lost successors");
}

/** The older reading must not take over if its sender has crashed unnoticed. */
function loseBothSenders(contest: Contest): void {
  const { world, key, older, newer } = contest;
  world.end(older, true);
  world.run(passageMs);
  const lastValue = newer.send(key);
  world.run(passageMs);
  world.end(newer, false);
  world.run(passageMs);
  // Otherwise the order would depend on an age that the closed sender cannot give.
  if (hasHigherVersion(lastValue, contest.olderValue)) {
    expectCurrent(contest, lastValue, "stale", "unproven values");
  }
}

function withdrawNewerValue(contest: Contest): void {
  contest.newer.withdraw(contest.key);
  settle(contest);
  expectCurrent(contest, contest.olderValue, "fresh");
}

/** Neither sender has seen the other's value, and their versions may be equal. */
function sendAtOnce(contest: Contest): void {
  contest.newer.send(contest.key);
  contest.older.send(contest.key);
  settle(contest);
}

/** The later sender's clock is behind by just the time between the values, and its id would lose a tie. */
function sendEqualVersions(contest: Contest): void {
  const { world, key, older, newer } = contest;
  if (!world.hasWrongClocks) return;
  for (const sender of [older, newer]) {
    sender.unfollow();
    sender.withdraw(key);
  }
  older.clock.errorMs = newer.clock.errorMs - pauseMs;
  world.run(settleMs);
  newer.send(key);
  world.run(pauseMs);
  const lastValue = older.send(key);
  settle(contest);
  expectCurrent(contest, lastValue, "fresh");
}

function sendUnreadablePayload(contest: Contest): void {
  const { key, newer, olderValue, newerValue } = contest;
  newer.send(key, "payload");
  settle(contest);
  if (hasHigherVersion(newerValue, olderValue)) expectCurrent(contest, newerValue, "stale");
  newer.withdraw(key);
  settle(contest);
  expectCurrent(contest, olderValue, "fresh");
}

/** The sender has no earlier value of the key, so only the unreadable value's own age can outweigh a wrong clock. */
function beginUnreadably(contest: Contest): void {
  const { world, key, older, newer } = contest;
  newer.withdraw(key);
  world.run(settleMs);
  older.send(key);
  world.run(pauseMs);
  newer.send(key, "payload");
  settle(contest);
}

/** The unreadable value may replace any value of its sender, but the older value must not return. */
function sendUnreadableKey(contest: Contest): void {
  const { key, otherKey, newer, newerValue } = contest;
  newer.send(otherKey, "key");
  settle(contest);
  expectCurrent(contest, newerValue, "stale");
  const nextValue = newer.send(key);
  settle(contest);
  expectCurrent(contest, nextValue, "fresh");
}

/** A step changes no value, not even for a moment, and the next value still wins. */
function stepClock(contest: Contest): void {
  const { world, key, early, older, newer, newerValue } = contest;
  world.stepClock(world.random.pick([early, older, newer]));
  for (let leftMs = settleMs; leftMs > 0; leftMs -= passageMs) {
    world.run(passageMs);
    expectCurrent(contest, newerValue, "fresh");
  }
  const nextValue = older.send(key);
  settle(contest);
  expectCurrent(contest, nextValue, "fresh", "clock steps");
}

/** Both senders end, and restart in either order. */
function restartBoth(contest: Contest): void {
  const { world, older, newer, olderValue, newerValue } = contest;
  const { random } = world;
  for (const sender of [older, newer]) world.end(sender, random.chance(0.5));
  world.run(random.pick([passageMs, settleMs]));
  const isOlderFirst = random.chance(0.5);
  const kind = `restarts of the ${isOlderFirst ? "older" : "newer"} sender first` as const;
  let isNewerBack = false;
  for (const sender of isOlderFirst ? [older, newer] : [newer, older]) {
    const successor = world.restart(sender);
    if (random.chance(0.5)) successor.follow();
    isNewerBack ||= sender === newer;
    settle(contest);
    // The age of a restored value overrules nothing.
    if (!hasHigherVersion(newerValue, olderValue)) continue;
    expectCurrent(contest, newerValue, isNewerBack ? "fresh" : "stale", kind);
  }
  expectEvicted(contest, newer);
}

/** The successor cannot read the stored value, so the value that it has replaced must stay stale. */
function restartWithoutValue(contest: Contest): void {
  const { world, key, older, newer, olderValue } = contest;
  world.end(newer, world.random.chance(0.5));
  world.run(passageMs);
  world.restart(newer, key);
  settle(contest);
  expectEvicted(contest, newer);
  expectCurrent(contest, olderValue, "stale");
  // The age of a restored value overrules nothing.
  if (!hasHigherVersion(contest.newerValue, olderValue)) return;
  world.end(older, world.random.chance(0.5));
  world.run(passageMs);
  world.restart(older);
  settle(contest);
  expectCurrent(contest, olderValue, "stale");
}

function hasHigherVersion(one: ServedValue, other: ServedValue): boolean {
  return (one.sent.version ?? 0) > (other.sent.version ?? 0);
}

function expectCurrent(
  { world, early }: Contest,
  { sent }: ServedValue,
  freshness: "fresh" | "stale",
  kind?: CaseKind,
): void {
  world.truth.checkCurrent(early, sent, freshness);
  if (kind !== undefined) world.truth.count(kind);
}

function expectEvicted({ world, early }: Contest, predecessor: Program): void {
  world.truth.checkEvicted(early, predecessor);
}
