import { beforeEach, expect, test } from "vitest";
import { ManualClock } from "../../test/support/zmtp/manual-clock.ts";
import { dropIncident, failureIncident, type Incident } from "../core/incident.ts";
import { PeerError, TransportError } from "../util/errors.ts";
import { IncidentRateLimiter } from "./incident-rate-limiter.ts";

let clock: ManualClock;
let told: Incident[];
let ration: IncidentRateLimiter;

beforeEach(() => {
  clock = new ManualClock();
  told = [];
  ration = new IncidentRateLimiter((incident) => told.push(incident), clock);
});

function take(count: number, incident: Incident): void {
  for (let index = 0; index < count; index++) ration.report(incident);
}

function dropped(topic: string, count = 1): Incident {
  return { ...dropIncident("queue-full", count, undefined), topic };
}

const refusal = new PeerError("no", { details: { byte: 1 } });

function failed(remote: string, cause: PeerError | TransportError = refusal): Incident {
  return { ...failureIncident("connection-failed", "it failed", cause), remote };
}

/** How many messages, connections or failures were told. */
function toldCount(): number {
  return told.reduce((sum, { count = 1 }) => sum + count, 0);
}

test("twenty incidents are reported at once, the others together after ten seconds", () => {
  take(1_000, dropped("a.T"));
  expect(told).toEqual(Array.from({ length: 20 }, () => dropped("a.T")));
  clock.advance(9_999);
  expect(told).toHaveLength(20);
  clock.advance(1);
  expect(told).toHaveLength(21);
  expect(told[20]).toEqual({
    ...dropped("a.T", 980),
    message: "980 more since the last report, the last of them: a message was dropped: queue-full",
  });
});

test("a failure elsewhere on the same topic is told at once", () => {
  const from = (cause: Error): Incident => {
    return { ...failureIncident("reactant-failed", "a reactant failed", cause), topic: "a.T" };
  };
  const known = new Error("known");
  take(30, from(known));
  take(1, from(new Error("new")));
  expect(told).toHaveLength(21);
  expect(told[20]?.message).toMatch(/new/);
});

test("whatever a reactant throws can be reported", () => {
  const odd = new Error("odd");
  Object.defineProperty(odd, "stack", {
    get: () => {
      throw odd;
    },
  });
  for (const cause of [odd, undefined, Object.assign(new Error("odd"), { stack: Symbol("odd") })]) {
    take(1, { ...failureIncident("reactant-failed", "a reactant failed", cause), topic: "a.T" });
  }
  expect(told).toHaveLength(3);
});

test("an incident that a listener causes while it is told others is told, too", () => {
  let isAgain = false;
  const all: Incident[] = [];
  const rationed: IncidentRateLimiter = new IncidentRateLimiter((incident) => {
    all.push(incident);
    if (incident.count === 5 && !isAgain) {
      isAgain = true;
      rationed.report(dropped("a.T", 1));
    }
  }, clock);
  for (let count = 0; count < 25; count++) rationed.report(dropped("a.T"));
  clock.advance(60_000);
  rationed.end();
  expect(all.reduce((sum, { count = 1 }) => sum + count, 0)).toBe(26);
});

test("the counts of incidents are added up, so that each message is reported exactly once", () => {
  take(30, dropped("a.T", 7));
  ration.end();
  expect(toldCount()).toBe(30 * 7);
});

test("while they continue, they are reported less and less often, but at least once an hour", () => {
  take(20, dropped("a.T"));
  const waits: number[] = [];
  for (let count = 0; count < 12; count++) {
    take(5, dropped("a.T"));
    waits.push(clock.nextDelayMs / 1_000);
    clock.advance(clock.nextDelayMs);
    expect(told.at(-1)?.count).toBe(5);
  }
  expect(waits).toEqual([10, 20, 40, 80, 160, 320, 640, 1_280, 2_560, 3_600, 3_600, 3_600]);
});

test("after a pause the next incident is reported at once, and no timer runs in between", () => {
  take(21, dropped("a.T"));
  clock.advance(10_000);
  clock.advance(20_000);
  expect([told.length, clock.timerCount]).toEqual([21, 0]);
  take(20, dropped("a.T"));
  expect(told).toHaveLength(41);
});

test("incidents that are rare, but regular, are not reported at once for ever", () => {
  for (let count = 0; count < 1_000; count++) {
    take(1, dropped("a.T"));
    clock.advance(9_000);
  }
  expect(told.length).toBeLessThan(20 + 10);
  ration.end();
  expect(toldCount()).toBe(1_000);
});

test("incidents are counted separately by topic, host and reason, but not by port", () => {
  const flooded = [dropped("a.T"), failed("10.0.0.1:1"), failed("[::1]:1")];
  for (const incident of flooded) take(100, incident);
  expect(told).toHaveLength(60);
  ration.report(dropped("a.U"));
  ration.report(failed("10.0.0.2:1"));
  ration.report(failed("10.0.0.1:1", new PeerError("no", { details: { name: "x" } })));
  ration.report(failed("10.0.0.1:1", new TransportError("gone")));
  expect(told).toHaveLength(64);
  ration.report(failed("10.0.0.1:2"));
  ration.report(failed("10.0.0.1:1", new PeerError("other", { details: { byte: 2 } })));
  expect(told).toHaveLength(64);
});

test("incidents are counted separately for each address to which this end connects", () => {
  for (const port of [1, 2]) {
    for (let count = 0; count < 50; count++) {
      const address = { host: "h", port };
      for (const ip of ["10.0.0.1", "[::1]"]) ration.report(failed(`${ip}:${port}`), address);
    }
  }
  expect(told).toHaveLength(40);
});

test("incidents are counted separately for each path", () => {
  for (const path of ["/run/a1", "/run/a2"]) take(100, failed(path));
  expect(told).toHaveLength(40);
});

test("incidents are counted separately for each unreachable address", () => {
  for (const port of [1, 2]) {
    const address = { host: "10.0.0.1", port };
    const cause = new TransportError("cannot connect", { details: { address } });
    take(100, failureIncident("connection-failed", "it failed", cause));
  }
  expect(told).toHaveLength(40);
});

test("with more than sixteen topics or hosts of a kind, the others are reported together, without a name", () => {
  for (let index = 0; index < 10_000; index++) ration.report(dropped(`a.T${index}`));
  expect(told).toHaveLength(16 + 20);
  expect(told.at(-1)?.topic).toBe("a.T35");
  clock.advance(10_000);
  expect(told).toHaveLength(16 + 20 + 1);
  expect(told.at(-1)).toMatchObject({ kind: "dropped", reason: "queue-full", count: 10_000 - 36 });
  expect(told.at(-1)).not.toHaveProperty("topic");
});

test("a flood of one kind does not hold back other kinds", () => {
  take(1_000, dropped("a.T"));
  ration.report({ ...dropIncident("undecodable", 1, undefined), topic: "a.T" });
  ration.report({ kind: "peer-refused", message: "refused", remote: "10.0.0.1:1" });
  expect(told.slice(20).map(({ reason, kind }) => reason ?? kind)).toEqual([
    "undecodable",
    "peer-refused",
  ]);
});

test("at the end the rest is reported and no timer is left, and later incidents are reported at once", () => {
  take(25, dropped("a.T"));
  take(25, failed("10.0.0.1:1"));
  ration.end();
  expect([toldCount(), told.length, clock.timerCount]).toEqual([50, 42, 0]);
  take(30, dropped("a.T"));
  expect([toldCount(), told.length, clock.timerCount]).toEqual([80, 72, 0]);
});

test("it keeps no process alive", () => {
  ration.report(dropped("a.T"));
  expect([clock.timerCount, clock.referencedCount]).toEqual([1, 0]);
});

test("a flood with one code does not hold back another code of its kind", () => {
  take(100, { kind: "slow-handler", code: "round-trips", message: "it waits" });
  ration.report({ kind: "slow-handler", code: "unfinished-jobs", message: "it closed" });
  expect(told.at(-1)).toMatchObject({ code: "unfinished-jobs" });
  ration.end();
  expect(told.at(-1)).toMatchObject({ code: "round-trips", count: 80 });
});
