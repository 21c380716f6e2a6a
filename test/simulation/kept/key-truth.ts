/** What one subscriber must report for one key, once all changes have had time to arrive. */
import { type Basis, mustBeatAmong, type Viewpoint, whyLater } from "./order.ts";
import type { Program } from "./program.ts";
import type { HeldValue } from "./receipts.ts";
import type { Subscriber } from "./subscriber.ts";
import type { ServedValue } from "./values.ts";

/** The kinds of cases that are judged. Each must occur, or a run proves nothing about its rule. */
export const caseKinds = [
  "ready",
  "orders by version",
  "orders by sender",
  "orders by age",
  "orders at early subscribers",
  "orders at late subscribers",
  "orders of restored values",
  "replaced values",
  "unreadable values",
  "unreadable keys",
  "lost successors",
  "unproven values",
  "restarts of the older sender first",
  "restarts of the newer sender first",
  "evictions",
  "clock steps",
  "handlers with the current value",
  "corrected handlers",
  "settings returned to handlers",
  "commands that do not repeat",
] as const;

export type CaseKind = (typeof caseKinds)[number];

export interface KeyCase {
  readonly follower: Program;
  readonly subscriber: Subscriber;
  readonly key: string;
  /** The programs that reach the subscriber. */
  readonly reachedIds: ReadonlySet<string>;
  /** The values of the senders that reach the subscriber. */
  readonly live: readonly ServedValue[];
  /** What the subscriber may hold, including the values of senders that have gone. */
  readonly held: readonly HeldValue[];
  readonly viewpoint: Viewpoint;
  readonly isDurable: boolean;
  readonly count: (kind: CaseKind) => void;
}

const kindsByBasis: Record<Basis, CaseKind> = {
  version: "orders by version",
  tie: "orders by sender",
  age: "orders by age",
};

/** @throws {Error} if a value is wrongly fresh or stale, or if the wrong one is current. */
export function checkKey(keyCase: KeyCase): void {
  const { follower, subscriber, key, live } = keyCase;
  const entries = subscriber.view.all(key);
  const candidates: ServedValue[] = [];
  for (const served of live) {
    if (follower.unreadablePartOf(served) !== undefined) continue;
    const entry = entries.find(({ sender }) => sender === served.sender);
    const why = whyStale(keyCase, served);
    if (why !== undefined && entry?.isStale !== true) {
      fail(keyCase, `${describe(served)} is fresh, although ${why}`);
    }
    if (why === undefined && entry?.stale !== undefined && !mayBeStale(keyCase, served)) {
      fail(keyCase, `${describe(served)} is stale as ${entry.stale.reason} without a cause`);
    }
    // A stale durable value stays current. A stale reading gives way to a fresh one.
    if (keyCase.isDurable || entry?.isStale === false) candidates.push(served);
  }
  checkCurrent(keyCase, candidates);
  checkHandler(keyCase);
}

/** A handler ends with the fresh value. Only a command that it has run before a later one does not return. */
function checkHandler(keyCase: KeyCase): void {
  const { subscriber, key, live, isDurable, count } = keyCase;
  const { view, handler } = subscriber;
  const current = view.current(key);
  const shown = live.find(({ sender }) => sender === current?.sender);
  if (view.conflicts === undefined || current?.isStale !== false || shown === undefined) return;
  handler.becomeIdle();
  const got = handler.gotOf(key);
  const last = got.at(-1);
  if (last?.sent === shown.sent) return count("handlers with the current value");
  const hasRun = got.some(({ sent }) => sent === shown.sent);
  // A delayed message looks like the later one of a slow clock, until its sender gives the age.
  const mayBeLater = last && (!mustBeat(keyCase, shown, last) || !live.includes(last));
  if (hasRun && !isDurable && mayBeLater) return count("commands that do not repeat");
  const numbers = got.map(({ sent }) => sent.number).join(", ");
  fail(keyCase, `${describe(shown)} is current, but the handler has got [${numbers}]`);
}

/** Fresh means current: returns the cause for which a value must be stale, if there is one. */
function whyStale(keyCase: KeyCase, served: ServedValue): string | undefined {
  const { follower, subscriber, live, isDurable, count } = keyCase;
  if (subscriber.receipts.isUnusable(served)) {
    count("unreadable keys");
    return "a later value of its sender has an unreadable key";
  }
  for (const other of live) {
    const unreadable = follower.unreadablePartOf(other);
    const replaces = unreadable === undefined ? isDurable : unreadable === "payload";
    if (!replaces || !mustBeat(keyCase, other, served)) continue;
    count(unreadable === undefined ? "replaced values" : "unreadable values");
    if (isDurable && served.sender === follower.id && !served.isReplaced) {
      fail(keyCase, `its own ${describe(served)} is not stored as replaced by ${describe(other)}`);
    }
    return `${describe(other)} is later`;
  }
  return served.isMarked || served.isReplaced ? "its sender has marked it" : undefined;
}

/** Whether a durable or unusable value has arrived that may be later. */
function mayBeStale(keyCase: KeyCase, served: ServedValue): boolean {
  return keyCase.held.some(
    (rival) =>
      rival.served.sender !== served.sender &&
      (keyCase.isDurable || rival.isUnusable) &&
      (!mustBeat(keyCase, served, rival.served) || seemsLaterForGood(keyCase, rival, served)),
  );
}

/**
 * A delayed snapshot of a reading looks like the timely one of a slow clock. If its sender is gone after an unusable
 * value, nobody can tell which it was, and stale is the safe result.
 */
function seemsLaterForGood(keyCase: KeyCase, rival: HeldValue, served: ServedValue): boolean {
  const hasGone = !keyCase.reachedIds.has(rival.served.sender);
  return !keyCase.isDurable && hasGone && rival.seemsSentMs > served.sent.sentMs;
}

/** Old never beats new. The same value must win at every subscriber, so early and late ones agree. */
function checkCurrent(keyCase: KeyCase, candidates: readonly ServedValue[]): void {
  const { subscriber, key, viewpoint, count } = keyCase;
  const current = subscriber.view.current(key);
  const hasFreshValue = subscriber.view.all(key).some(({ isStale }) => !isStale);
  if (hasFreshValue && current?.isStale !== false) fail(keyCase, "a stale value hides a fresh one");
  // Descriptions have no order.
  if (subscriber.view.conflicts === undefined) return;
  const shown = candidates.find(({ sender }) => sender === current?.sender);
  if (shown === undefined) return;
  for (const other of candidates) {
    if (other === shown) continue;
    if (mustBeat(keyCase, other, shown)) {
      fail(keyCase, `${describe(shown)} is current, although ${describe(other)} is later`);
    }
    const basis = whyLater(shown, other, viewpoint);
    if (basis === undefined) continue;
    count(kindsByBasis[basis]);
    const isLate = viewpoint.subscribedMs > shown.sent.sentMs;
    count(isLate ? "orders at late subscribers" : "orders at early subscribers");
    if (shown.isRestored || other.isRestored) count("orders of restored values");
  }
}

function mustBeat({ held, viewpoint }: KeyCase, one: ServedValue, other: ServedValue): boolean {
  const values = held.map(({ served }) => served);
  return mustBeatAmong(values, one, other, viewpoint);
}

function describe({ sent, sender, isRestored }: ServedValue): string {
  const facts = `sent at ${sent.sentMs.toFixed(1)}, version ${sent.version}`;
  return `${sent.number} of ${sender} (${facts}${isRestored ? ", restored" : ""})`;
}

function fail({ follower, subscriber, key }: KeyCase, problem: string): never {
  const entries = subscriber.view
    .all(key)
    .map(({ value, sender, stale }) => `${value} of ${sender} (${stale?.reason ?? "fresh"})`);
  throw new Error(`${follower.id}, key ${key}: ${problem}\n  it has ${entries.join(", ")}`);
}
