/** Two adapters whose link to each other the test controls. */
import { expect, test } from "vitest";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";
import { Reading } from "../../devices/discovery/types.ts";
import { Standby } from "./standby.ts";

useSimulatedHost();

function startPair() {
  const log = [];
  const ends = ["a", "b"].map((id, index) => {
    const end = { delayMs: 0, isDead: false, observer: undefined };
    const deliver = (act) => {
      const stall = ends.find((each) => each.stall)?.stall;
      if (stall === undefined) act(ends[1 - index]);
      else void stall.then(() => act(ends[1 - index]));
    };
    const pass = (act) => end.isDead || setTimeout(() => deliver(act), end.delayMs);
    const sender = {
      id,
      isPassive: () => false,
      transmit: (_, value) => {
        log.push(`${id} sends ${value.value}`);
        pass((other) => other.observer?.(value, id));
      },
      keepStored: (_, { value }, { isStale }) => void log.push(`${id} keeps ${value} ${isStale}`),
      markStale: () => true,
      observe: (_, observer) => {
        end.observer = observer;
        return { unsubscribe: () => {} };
      },
    };
    const reads = [`${Reading.name} ha`];
    end.standby = new Standby({
      id,
      sender,
      duties: { reads, commands: ["discovery ha"] },
      neurons: [Reading],
      publishes: () => true,
      publish: (payload) => pass((other) => other.standby.peers.receive(payload)),
      ping: () => end.stall,
      report: ({ kind }) => void (kind === "readings-doubled" && log.push(`${id} reports it`)),
    });
    end.read = (value) => end.standby.sender.transmit(Reading, { entity: "tank", value });
    end.standby.peers.join();
    return end;
  });
  return { log, a: ends[0], b: ends[1] };
}

test.each([false, true])("the other takes over from a dead leader; stale: %s", async (isStale) => {
  const { log, a, b } = startPair();
  await sleep(10);
  for (const each of [b, a]) each.read(1);
  await sleep(2_000);
  a.isDead = true;
  if (isStale) b.standby.sender.markStale(Reading, "tank");
  await sleep(5_000);
  b.read(2);
  expect(log).toEqual(["a sends 1", `b keeps 1 ${isStale}`, "b sends 2"]);
});

test("a leader with a slow link steps down after one doubled reading, and reports it", async () => {
  const { log, a, b } = startPair();
  await sleep(10);
  a.delayMs = 700;
  for (const value of [1, 2, 3]) {
    for (const each of [a, b]) each.read(value);
    await sleep(2_000);
  }
  expect(log).toEqual(["a sends 1", "b sends 1", "a reports it", "b sends 2", "b sends 3"]);
});

test("a leader reports each reading that a long stall of its link has doubled", async () => {
  const { log, a, b } = startPair();
  await sleep(10);
  const stall = (a.stall = sleep(20_000));
  for (const value of [1, 2]) for (const each of [a, b]) each.read(value);
  await stall;
  a.stall = undefined;
  await sleep(2_000);
  expect(log.filter((each) => each.includes("sends"))).toHaveLength(4);
  expect(log.filter((each) => each === "a reports it")).toHaveLength(2);
});

test.each([
  ["a", "b"],
  ["b", "a"],
])("%s does not repeat the readings that its stalled link has held up", async (slow, fast) => {
  const { log, ...ends } = startPair();
  await sleep(10);
  const stall = (ends[slow].stall = sleep(6_000));
  for (const value of [1, 2, 3]) {
    ends[fast].read(value);
    void stall.then(() => ends[slow].read(value));
    await sleep(1_900);
  }
  await stall;
  ends[slow].stall = undefined;
  await sleep(5_000);
  for (const each of Object.values(ends)) each.read(4);
  await sleep(2_000);
  const sent = log.filter((each) => each.includes("sends"));
  expect(sent).toEqual([1, 2, 3, 4].map((value) => `${fast} sends ${value}`));
});

test("a leader that works through a backlog is waited for", async () => {
  const { log, a, b } = startPair();
  await sleep(10);
  for (const value of [1, 2, 3]) {
    a.delayMs = 400 * value;
    for (const each of [a, b]) each.read(value);
  }
  a.delayMs = 0;
  await sleep(3_000);
  expect(log).toEqual(["a sends 1", "a sends 2", "a sends 3"]);
});

test("an adapter ignores other payloads", () => {
  const { a } = startPair();
  const head = '"id":"c","sender":"c","sinceMs":0,"holdMs":0';
  for (const text of ["", "null", `{${head}}`, `{${head},"reads":[1],"commands":[]}`])
    a.standby.peers.receive(Buffer.from(text));
  expect(a.standby.peers.isAlone).toBe(true);
});

test("the peers' smallest silence limit holds until another peer brings one", () => {
  const { peers } = startPair().a.standby;
  const hear = (id, more) => {
    const duties = { reads: [`${Reading.name} ha`], commands: ["discovery ha"] };
    const said = { id, sender: id, sinceMs: 0, holdMs: 0, ...duties, ...more };
    peers.receive(Buffer.from(JSON.stringify(said)));
    return peers.staleAfterMs;
  };
  expect(hear("passive", { staleAfterMs: 1, isPassive: true })).toBe(Infinity);
  expect(hear("other prefix", { staleAfterMs: 1, commands: ["discovery x"] })).toBe(Infinity);
  expect(hear("short", { staleAfterMs: 10 })).toBe(10);
  expect(hear("long", { staleAfterMs: 30 })).toBe(10);
  expect(hear("short", { staleAfterMs: 10, isLeaving: true })).toBe(10);
  expect(hear("without")).toBe(10);
  expect(hear("raised", { staleAfterMs: 20 })).toBe(20);
});
