import { expect, test } from "vitest";
import { nextStep, type Search, type Step } from "./next-step.ts";

// Each request starts at 0, and has 10 s unless its row says otherwise.
const noOffers = {
  count: 0,
  isUsable: false,
  hasOtherReplyType: false,
  completedMs: -100_000,
  awaitsLocal: false,
  awaitsLate: false,
  hasAbsent: false,
  peersChangedMs: -100_000,
};
const usable = { count: 1, isUsable: true };
const closed = (atMs: number) => ({ atMs, isSilent: false });
const silent = (atMs: number) => ({ atMs, isSilent: true });
const bridged = (atMs: number) => ({ ...closed(atMs), isBridged: true });
const broker = (repliedMs?: number) => ({ openedMs: 0, hasInbox: true, repliedMs });
const noBroker = { openedMs: 0, hasInbox: false };

const send: Step = { kind: "send" };
const native: Step = { kind: "native" };
const nobody: Step = { kind: "fail", reason: "nobody" };
const wait = (untilMs: number): Step => ({ kind: "wait", untilMs });

function stepAt(facts, nowMs: number): Step {
  const offers = { ...noOffers, ...facts.offers };
  return nextStep({ startedMs: 0, endsMs: 10_000, ...facts, offers } as Search, nowMs);
}

/** A row's last member is the step at the end of its wait. */
// biome-ignore format: one row for each case
const rows: [string, object, Step, Step?][] = [
  ["a usable responder", { offers: usable }, send],
  ["a usable responder before all offers are in", { offers: { ...usable, completedMs: undefined } }, send],
  ["a usable responder, and a local one starting", { offers: { ...usable, awaitsLocal: true } }, send],
  ["an unreachable responder", { offers: { count: 1 } }, wait(10_000)],
  ["offers are being collected", { offers: { completedMs: undefined } }, wait(10_000)],
  ["a local responder is starting", { offers: { awaitsLocal: true } }, wait(10_000)],
  ["no offer", {}, native],
  ["other keys, just collected on a broker", { offers: { mayLackKey: true, completedMs: 0 } }, wait(2_000), native],
  ["the same with a short timeout", { offers: { mayLackKey: true, completedMs: 0 }, endsMs: 600 }, wait(300), native],
  ["other keys, collected long ago", { offers: { mayLackKey: true } }, native],
  ["a stream, and a responder that may be paused", { services: { ...noBroker, silentSinceMs: 0 } }, wait(5_000), nobody],
  ["a stream, and a long silence", { services: { ...noBroker, silentSinceMs: -5_000 } }, nobody],
  ["no connection", { isDisconnected: true }, wait(10_000)],
  ["no connection, with match", { isDisconnected: true, isMatched: true }, native],
  ["another reply type", { offers: { hasOtherReplyType: true } }, { kind: "fail", reason: "other-reply-type" }],
  ["another reply type, with match", { offers: { hasOtherReplyType: true }, isMatched: true }, native],

  ["askAll", { isForAll: true, offers: usable }, send],
  ["askAll before all offers are in", { isForAll: true, offers: { ...usable, completedMs: undefined } }, wait(10_000)],
  ["askAll while a local responder is starting", { isForAll: true, offers: { ...usable, awaitsLocal: true } }, wait(10_000)],
  ["askAll while offers may be late", { isForAll: true, offers: { ...usable, awaitsLate: true } }, wait(5_000), send],
  ["askAll with a stale offer and a new peer", { isForAll: true, offers: { ...usable, hasAbsent: true, peersChangedMs: -50 } }, wait(200), send],
  ["askAll with a stale offer and no new peer", { isForAll: true, offers: { ...usable, hasAbsent: true } }, send],
  ["askAll with a new peer and no stale offer", { isForAll: true, offers: { ...usable, peersChangedMs: -50 } }, send],
  ["askAll while sessions open", { isForAll: true, offers: { ...usable, openingSinceMs: 0 } }, wait(100), send],
  ["askAll when all sessions are refused", { isForAll: true, offers: { count: 2 } }, wait(10_000)],

  ["the responder has just closed", { loss: closed(-500) }, wait(1_000), native],
  ["the responder has recently fallen silent", { loss: silent(-4_000) }, wait(1_500), native],
  ["the responder has long been silent", { loss: silent(-5_000) }, native],
  ["a silent responder may block for long", { loss: { ...silent(-5_000), silenceMsMax: 9_000 } }, wait(4_000), native],

  ["no broker", { services: noBroker }, nobody],
  ["no broker, with match", { services: noBroker, isMatched: true }, native],
  ["an offer has arrived while the inbox opened", { services: broker(), offers: { count: 1 } }, send],
  ["a broker, and offers that were just collected", { services: broker(), offers: { completedMs: 0 } }, native],
  ["a broker, and older offers", { services: broker() }, wait(250), native],
  ["a broker, older offers and a short timeout", { services: broker(), endsMs: 200 }, wait(100), native],
  ["a broker, and a responder that restarts", { services: broker(), loss: closed(-2_000) }, wait(7_000), native],
  ["the same with a timeout of 4 s", { services: broker(), loss: closed(-2_000), endsMs: 4_000 }, wait(2_000), native],
  ["a broker, and a responder that left an hour ago", { services: broker(), loss: closed(-3_600_000) }, wait(7_000), native],
  ["a responder behind a bridge restarts", { services: broker(), loss: bridged(-2_000) }, nobody],
  ["a responder behind a bridge left a minute ago", { services: broker(), loss: bridged(-61_000) }, wait(7_000), native],
  ["a bridge reports a recent call", { services: broker(), calledMs: -2_000 }, wait(7_000), native],
  ["a bridge reports a call of nearly a minute ago", { services: broker(), calledMs: -58_000 }, wait(2_000), native],
  ["a bridge's report has expired", { services: broker(), calledMs: -61_000 }, wait(250), native],
  ["a service has replied despite that report", { services: broker(-1_000), calledMs: -2_000 }, native],
  ["a service has replied", { services: broker(-1_000) }, native],
  ["a service has replied since the loss", { services: broker(-1_000), loss: closed(-2_000) }, native],
  ["a service replied before a recent loss", { services: broker(-3_000), loss: closed(-2_000) }, wait(7_000), native],
  ["the same behind a bridge", { services: broker(-3_000), loss: bridged(-2_000) }, wait(7_000), native],
  ["a service replied before a loss a minute ago", { services: broker(-70_000), loss: closed(-61_000) }, native],
];

test.for(rows)("%s", ([, facts, first, last]) => {
  expect(stepAt(facts, 0)).toEqual(first);
  if (first.kind !== "wait" || last === undefined) return;
  expect(stepAt(facts, first.untilMs - 1)).toEqual(first);
  expect(stepAt(facts, first.untilMs)).toEqual(last);
});
