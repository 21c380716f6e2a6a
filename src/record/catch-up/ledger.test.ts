import fc from "fast-check";
import { expect, test } from "vitest";
import { SimulatedLog } from "../../../test/simulation/log/simulated-log.ts";
import { tries } from "../../../test/support/tries.ts";
import { Ledger } from "./ledger.ts";

const numbers = (first: number, below: number) =>
  Array.from({ length: below - first }, (_, index) => first + index);

const actions = [
  "send",
  "send",
  "sendUnheard",
  "sendQueued",
  "sendToSlowDisk",
  "withdraw",
  "snapshot",
  "releaseQueue",
  "tick",
  "tick",
  "failFetch",
  "disconnect",
  "connect",
  "flush",
  "checkpoint",
  "restart",
] as const;
const scripts = fc.array(fc.constantFrom(...actions), { maxLength: 200, size: "max" });

function play(log: SimulatedLog, script: readonly (typeof actions)[number][]): void {
  for (const action of script) log[action]();
  log.connect();
  log.wait(60_000);
}

test("the log has each message since its start once, and no loss", () => {
  fc.assert(
    fc.property(scripts, fc.nat(100), (script, earlierCount) => {
      const log = new SimulatedLog({ earlierCount });
      play(log, script);
      log.releaseQueue();
      expect(log.logged).toEqual(log.sent.filter((sequence) => sequence >= earlierCount));
      expect(log.losses).toEqual([]);
    }),
    { numRuns: tries(200) },
  );
});

test("with a short history, each message is logged once or lost once", () => {
  fc.assert(
    fc.property(scripts, (script) => {
      const log = new SimulatedLog({ historyMs: 2_000 });
      play(log, script);
      const lost = log.losses.flatMap(({ sequences: [first, last] }) => numbers(first, last + 1));
      expect([...new Set(lost)]).toEqual(lost);
      expect([...new Set(log.logged)]).toEqual(log.logged);
      expect([...log.logged, ...lost]).toEqual(expect.arrayContaining(log.sent));
    }),
    { numRuns: tries(200) },
  );
});

test.each([
  ["the last messages", ["sendDropped", "sendDropped"], 2],
  ["a gap and the last message", ["sendDropped", "send", "sendDropped"], 2],
  ["a fetched message", ["sendDropped", "tick"], 0],
  ["a message after a fetched one", ["sendDropped", "tick", "sendDropped"], 1],
  ["a gap that is already filled", ["sendUnheard", "send", "tick", "tick", "countDrop"], 0],
] as const)("a drop of %s leaves the right loss when the sender closes", (_, script, lostCount) => {
  const log = new SimulatedLog({});
  play(log, ["send"]);
  log.send();
  for (const action of script) log[action]();
  log.program("closed");
  log.wait(5_000);
  expect(log.losses.reduce((sum, { count }) => sum + count, 0)).toBe(lostCount);
  expect(log.logged).toHaveLength(log.sent.length - lostCount);
});

test("a new log fetches only the end of a long history", () => {
  const log = new SimulatedLog({ earlierCount: 5_000 });
  play(log, ["sendUnheard", "send"]);
  expect(log.logged).toEqual([5_000, 5_001]);
  expect(log.fetchedCount).toBeLessThan(100);
});

test("what has expired before the start of the log is no loss", () => {
  const log = new SimulatedLog({ earlierCount: 500, historyMs: 100 });
  play(log, ["send"]);
  expect([log.logged, log.losses]).toEqual([[500], []]);
});

test.each([
  ["closes", (log) => log.program("closed")],
  ["is restarted", (log) => log.startSuccessor()],
  ["stays away for longer than its history", (log) => log.wait(600_000)],
])("a hole is one loss once its sender %s", (_, end) => {
  const log = new SimulatedLog({ historyMs: 600_000 });
  for (const action of ["send", "tick", "sendUnheard", "sendUnheard", "send", "disconnect"])
    log[action]();
  log.wait(60_000);
  expect(log.losses).toEqual([]);
  end(log);
  log.wait(1_000);
  const periodMs = log.events.filter(({ kind }) => kind === "message").map(({ timeMs }) => timeMs);
  expect(log.losses).toMatchObject([{ count: 2, sequences: [1, 2], periodMs }]);
  log.flush();
  log.restart();
  log.wait(700_000);
  expect(log.losses).toHaveLength(1);
});

test("a hole that cannot be fetched is a loss once it has expired, and a newer one is not", () => {
  const log = new SimulatedLog({ historyMs: 100_000 });
  log.blocksFetches = true;
  play(log, ["send", "sendUnheard", "send"]);
  expect(log.losses).toEqual([]);
  play(log, ["sendUnheard", "send"]);
  expect(log.losses).toMatchObject([{ sequences: [1, 1] }]);
  log.blocksFetches = false;
  log.wait(20_000);
  expect([log.logged, log.losses.length]).toEqual([[0, 2, 3, 4], 1]);
});

test("a closed sender is no longer polled, but its late message still reveals a hole", () => {
  const log = new SimulatedLog({});
  play(log, ["send"]);
  log.sendUnheard();
  log.sendQueued();
  log.program("closed");
  log.wait(1_000);
  expect(log.polledCount).toBe(0);
  log.releaseQueue();
  log.wait(1_000);
  expect(log.losses).toMatchObject([{ sequences: [1, 1] }]);
});

test("a slow disk does not postpone the message of a sender that has closed", () => {
  const log = new SimulatedLog({});
  log.program("closed");
  log.sendToSlowDisk();
  log.wait(1_000);
  expect([log.logged, log.losses]).toEqual([[0], []]);
});

test("of the late originals of fetched values, only the last sets the state", () => {
  const log = new SimulatedLog({});
  play(log, ["sendQueued", "sendQueued"]);
  log.releaseQueue();
  expect(log.events).toMatchObject([
    { sequence: 0, isFetched: true },
    { sequence: 1, isFetched: true },
    { sequence: 1, role: "snapshot" },
  ]);
});

test("the snapshot after an outage is the only entry of its message", () => {
  const log = new SimulatedLog({});
  play(log, ["send", "disconnect", "send", "send", "connect", "tick", "snapshot"]);
  expect(log.events.map(({ sequence }) => sequence)).toEqual([0, 2, 1]);
});

test("a boot clock from before the log's start does not cost a new sender's backlog", () => {
  const sinceMs = 1_800_000_000_000;
  const timeMs = () => sinceMs - 120_000;
  const ledger = new Ledger({ nowMs: () => 0, timeMs, uptimeOf() {}, lost() {} });
  ledger.restore({ sinceMs, sources: [] });
  const source = ledger.sources.obtain("a.B.json", "new");
  const messages = [{ sequence: 0, heldMs: 30_000 }];
  expect(ledger.select({ source }, { from: 0, to: 0, messages })).toEqual(messages);
});
