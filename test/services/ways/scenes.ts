/** Each promise of docs/guarantees.md as one scene. Where it can, the driver plays both roles. */
import { setTimeout as sleep } from "node:timers/promises";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import type { Shown } from "./driver.ts";
import { collect, type Site } from "./site.ts";
import type { Scene } from "./table.ts";
import {
  a,
  Brief,
  b,
  Cool,
  c,
  FahrenheitHeat,
  Heat,
  Hourly,
  type Reading,
  Sample,
  Setting,
  type Type,
  tooHot,
  UnlimitedHeat,
} from "./types.ts";
import type { WayName } from "./ways.ts";

const patient = { timeoutMs: 60_000 };
const series = Array.from({ length: 50 }, (_, value) => ({ tank: "A", value }));
const bulky = (value: number): Reading => ({ tank: "A".repeat(500_000), value });
const fresh = (value: Reading): Shown => ({ value, isStale: false });
const stale = (value: Reading): Shown => ({ value, isStale: true });

/** A request handler that adds each request to `runs`, and returns it once `gate` has resolved. */
function echo(runs: Reading[], gate?: Promise<unknown>): (request: Reading) => Promise<Reading> {
  return async (request) => {
    runs.push(request);
    await gate;
    return request;
  };
}

/** Alternates between an ordinary and a kept type. */
async function sendAlternating(
  publisher: { transmit(type: Type, reading: Reading): Promise<void> },
  readings: Reading[],
): Promise<void> {
  for (const [index, reading] of readings.entries()) {
    await publisher.transmit(index % 2 === 0 ? Sample : Heat, reading);
  }
}

/** A handler awaits a reply that follows another message for that handler. */
async function askInHandler({ expect, plexus, start, probe }: Site): Promise<void> {
  const driver = await start();
  const replies: Reading[] = [];
  const responder = plexus.answer(Cool, async (request) => {
    if (request.tank === a.tank) await plexus.transmit(Heat, b);
    return request;
  });
  await responder.ready;
  await driver.react(Heat, async (reading) => {
    replies.push(await driver.ask(reading, patient.timeoutMs));
  });
  await probe(driver);
  await plexus.transmit(Heat, a);
  await expect.poll(() => replies).toEqual([a, b]);
  responder.unsubscribe();
}

const messages: Scene<WayName, Site>[] = [
  {
    promise: "Messages arrive once and in order",
    async run({ expect, plexus, start, probe }) {
      const atSite = await collect(plexus, Sample);
      const driver = await start();
      const atDriver = await collect(driver, Sample);
      await driver.transmit(Sample, ...series);
      await expect.poll(() => [atSite, atDriver]).toEqual([series, series]);
      for (const reading of series) await plexus.transmit(Sample, reading);
      await expect.poll(() => atDriver).toEqual([...series, ...series]);
      await probe(driver);
      expect(atSite).toEqual([...series, ...series]);
    },
  },
  {
    promise: "One publisher's order holds across types",
    async run({ expect, plexus, start, probe }) {
      const driver = await start();
      const atSite: Reading[] = [];
      const atDriver: Reading[] = [];
      for (const type of [Sample, Heat]) {
        await plexus.react(type, (reading) => void atSite.push(reading)).ready;
        await driver.react(type, (reading) => void atDriver.push(reading));
      }
      await probe(driver);
      await sendAlternating(driver, series);
      await expect.poll(() => [atSite, atDriver]).toEqual([series, series]);
      await sendAlternating(plexus, series);
      await expect.poll(() => atDriver).toEqual([...series, ...series]);
    },
    lacks: [
      {
        // Each handler of a blocking client has its own thread.
        ways: ["Python, `ws://`", "Python, `mesh://`"],
        instead: "as publisher",
        async run({ expect, plexus, start }) {
          const received: Reading[] = [];
          for (const type of [Sample, Heat]) {
            await plexus.react(type, (reading) => void received.push(reading)).ready;
          }
          const driver = await start();
          // Python's schemas differ, so the first message of each type waits for a comparison.
          await sendAlternating(driver, [a, b]);
          await expect.poll(() => received).toHaveLength(2);
          await sendAlternating(driver, series);
          await expect.poll(() => received.slice(2)).toEqual(series);
        },
      },
    ],
  },
  {
    promise: "A reply follows earlier messages",
    async run(site) {
      const { expect, plexus, start, probe } = site;
      const responder = plexus.answer(Cool, async (request) => {
        for (const reading of series) await plexus.transmit(Sample, reading);
        return request;
      });
      await responder.ready;
      const driver = await start();
      const handled: Reading[] = [];
      await driver.react(Sample, (reading) => {
        // Together, the calls block for several of a client's time slices.
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
        handled.push(reading);
      });
      await probe(driver);
      await driver.ask(a, patient.timeoutMs);
      expect(handled).toEqual(series);
      responder.unsubscribe();
      await driver.close();
      await askInHandler(site);
    },
    lacks: [
      {
        // Each handler of a blocking client has its own thread.
        ways: ["Python, `ws://`", "Python, `mesh://`"],
        instead: "with asyncio",
        run: askInHandler,
      },
    ],
  },
  {
    promise: "Flush and close send what is queued",
    async run({ expect, plexus, start }) {
      const received = await collect(plexus, Sample);
      const driver = await start();
      await driver.transmit(Sample, ...series);
      await driver.close();
      await expect.poll(() => received).toEqual(series);
    },
  },
  {
    promise: "A slow subscriber slows the publisher",
    async run({ expect, plexus, start, probe }) {
      const driver = await start();
      const gate = makeLatch();
      const received: number[] = [];
      await driver.react(Sample, ({ value }) => gate.opened.then(() => received.push(value)));
      await probe(driver);
      const sent: number[] = [];
      const flood = async (): Promise<void> => {
        for (let value = 0; value < 200; value++) {
          await plexus.transmit(Sample, bulky(value), { timeoutMs: 200 });
          sent.push(value);
        }
      };
      await expect(flood()).rejects.toThrow("200 ms");
      gate.open();
      await expect.poll(() => received).toEqual(sent);
    },
    lacks: [
      {
        ways: ["`plexo/client`", "Python, `ws://`", "Python, `mesh://`"],
        instead: "drops",
        async run({ expect, plexus, start, probe }) {
          const driver = await start();
          await driver.react(Sample, () => makeLatch().opened);
          await probe(driver);
          const send = async (): Promise<string> => {
            await plexus.transmit(Sample, bulky(0), patient);
            return driver.reports.join();
          };
          await expect.poll(send, { interval: 10 }).toContain("the handler is too slow");
        },
      },
    ],
  },
  {
    promise: "A failing handler stops no other",
    async run({ expect, plexus, start, probe }) {
      const driver = await start();
      const failed: Reading[] = [];
      await driver.react(Sample, (reading) => {
        failed.push(reading);
        throw new Error("spilled");
      });
      const received = await collect(driver, Sample);
      await probe(driver);
      for (const reading of [a, b]) await plexus.transmit(Sample, reading);
      await expect.poll(() => ({ failed, received })).toEqual({ failed: [a, b], received: [a, b] });
      await expect.poll(() => driver.reports.join()).toContain("spilled");
    },
  },
  {
    promise: "A client's messages survive an outage",
    async run({ expect, plexus, relay, start, cut, restore }) {
      const received = await collect(plexus, Heat);
      const state = plexus.state(Heat);
      const driver = await start();
      // The first message arrives, but its confirmation does not.
      plexus.react(Heat, ({ tank }) => (tank === "A" ? relay.stall() : undefined));
      await driver.transmit(Heat, a);
      await expect.poll(() => received).toEqual([a]);
      await cut();
      await driver.transmit(Heat, b, c);
      await sleep(500);
      await restore();
      await expect.poll(() => received).toEqual([a, b, c]);
      expect(state.entry("B")?.ageMs).toBeGreaterThan(490);
    },
    lacks: [
      {
        ways: ["plexus", "Python, `mesh://`"],
        instead: "kept values only",
        async run({ expect, plexus, start, probe, cut, restore }) {
          const received = await collect(plexus, Sample);
          const state = plexus.state(Heat);
          const driver = await start();
          await cut();
          await driver.transmit(Sample, a);
          await driver.transmit(Heat, b);
          await driver.flush();
          await restore();
          await expect.poll(() => state.entry("B")).toMatchObject(fresh(b));
          await probe(driver);
          expect(received).toEqual([]);
        },
      },
    ],
  },
];

const types: Scene<WayName, Site>[] = [
  {
    promise: "An invalid value reaches no remote handler",
    async run({ expect, plexus, start, probe }) {
      const atSite = await collect(plexus, UnlimitedHeat);
      const driver = await start();
      const atDriver = await collect(driver, Heat);
      await expect(driver.transmit(Heat, tooHot)).rejects.toMatchObject({ name: "CodecError" });
      await probe(driver);
      expect(atSite).toEqual([]);
      for (const reading of [tooHot, b]) await plexus.transmit(UnlimitedHeat, reading);
      await expect.poll(() => atDriver).toEqual([b]);
      await expect.poll(() => driver.reports.join()).toContain("1000");
    },
  },
  {
    promise: "A changed meaning is reported",
    async run({ expect, plexus, reports, start, probe }) {
      const atSite = await collect(plexus, FahrenheitHeat);
      const driver = await start();
      const atDriver = await collect(driver, Heat);
      await probe(driver);
      await plexus.transmit(FahrenheitHeat, a);
      await expect.poll(() => driver.reports.join()).toContain("°F");
      await driver.transmit(Heat, b);
      await expect.poll(() => reports.join()).toContain("°C");
      await expect.poll(() => driver.state()).toEqual({ B: fresh(b) });
      await probe(driver);
      await expect.poll(() => ({ atSite, atDriver })).toEqual({ atSite: [a], atDriver: [b] });
    },
  },
];

const states: Scene<WayName, Site>[] = [
  {
    promise: "A late subscriber gets the last values",
    async run({ expect, plexus, start }) {
      for (const reading of [{ ...a, value: 0 }, a]) await plexus.transmit(Heat, reading);
      const driver = await start();
      await driver.transmit(Hourly, { ...b, value: 0 }, b, c);
      await driver.flush();
      await expect.poll(() => driver.state()).toEqual({ A: fresh(a) });
      const state = plexus.state(Hourly);
      await expect.poll(() => [...state.entries()]).toMatchObject([fresh(b), fresh(c)]);
    },
  },
  {
    promise: "A fresh value has a running publisher",
    async run({ expect, plexus, start, cut, restore }) {
      const state = plexus.state(Heat);
      const driver = await start();
      await plexus.transmit(Heat, a);
      await driver.transmit(Heat, b);
      const remoteValues = async (): Promise<unknown[]> => [
        (await driver.state())["A"],
        state.entry("B"),
      ];
      await expect.poll(remoteValues).toMatchObject([fresh(a), fresh(b)]);
      await cut();
      await expect.poll(remoteValues).toMatchObject([stale(a), stale(b)]);
      await restore();
      await expect.poll(remoteValues).toMatchObject([fresh(a), fresh(b)]);
      await driver.close();
      await expect.poll(() => state.entry("B")?.stale?.reason).toBe("closed");
    },
  },
  {
    promise: "A sleeping sensor stays fresh",
    async run({ expect, plexus, start }) {
      const [hourly, brief] = [plexus.state(Hourly), plexus.state(Brief)];
      const first = await start({ sleeps: true });
      await expect(first.transmit(Heat, a).then(() => first.flush())).rejects.toThrow(
        /staleAfterMs|stale_after_ms/,
      );
      await first.transmit(Hourly, a);
      await first.transmit(Brief, a);
      await first.close();
      await expect.poll(() => brief.entry("A")?.stale?.reason).toBe("expired");
      await expect.poll(() => hourly.entry("A")).toMatchObject(fresh(a));
      const sender = hourly.entry("A")?.sender;
      const second = await start({ sleeps: true });
      await second.transmit(Hourly, b);
      await second.close();
      await expect
        .poll(() => [...hourly.entries()])
        .toMatchObject([a, b].map((value) => ({ value, isStale: false, sender })));
    },
    lacks: [
      {
        ways: ["plexus"],
        instead: "stale",
        async run({ expect, plexus, start }) {
          const state = plexus.state(Hourly);
          const driver = await start();
          await driver.transmit(Hourly, a);
          await driver.close();
          await expect.poll(() => state.entry("A")).toMatchObject(stale(a));
        },
      },
      {
        ways: ["Python, `mesh://`"],
        instead: "error",
        run: ({ expect, start }) => expect(start({ sleeps: true })).rejects.toThrow(/sleeps.*ws:/),
      },
    ],
  },
  {
    promise: "A reconnect keeps the sender and its withdrawals",
    async run({ expect, plexus, start, cut, restore }) {
      const state = plexus.state(Heat);
      const driver = await start();
      await driver.transmit(Heat, a, b);
      await expect.poll(() => state.size).toBe(2);
      const sender = state.entry("A")?.sender;
      await driver.withdraw(Heat, "B");
      await driver.flush();
      await expect.poll(() => state.size).toBe(1);
      await cut();
      await restore();
      await driver.transmit(Heat, c);
      await expect.poll(() => state.all("C")).toMatchObject([{ ...fresh(c), sender }]);
      await expect.poll(() => state.all("A")).toMatchObject([{ ...fresh(a), sender }]);
      expect(state.all("B")).toEqual([]);
    },
  },
  {
    promise: "A missed update makes the old value stale",
    async run({ expect, plexus, start }) {
      const state = plexus.state(UnlimitedHeat);
      const driver = await start();
      // The driver opens its state only after another sender has replaced this value.
      await driver.transmit(Heat, c);
      await expect.poll(() => state.entry("C")?.value).toEqual(c);
      await plexus.transmit(UnlimitedHeat, { ...tooHot, tank: "C" });
      const C = { ...stale(c), reason: "unreadable" };
      await expect.poll(() => driver.state()).toEqual({ C });
      // The newer value still counts when it is stale itself.
      plexus.markStale(UnlimitedHeat, "C");
      await plexus.transmit(UnlimitedHeat, a);
      await expect.poll(() => driver.state()).toEqual({ A: fresh(a), C });
      await driver.withdraw(Heat, "C");
      plexus.withdraw(UnlimitedHeat, "C");
      await expect.poll(() => driver.state()).toEqual({ A: fresh(a) });
      for (const reading of [tooHot, b]) await plexus.transmit(UnlimitedHeat, reading);
      await expect
        .poll(() => driver.state())
        .toEqual({ A: { ...stale(a), reason: "unreadable" }, B: fresh(b) });
      await plexus.transmit(UnlimitedHeat, a);
      await expect.poll(() => driver.state()).toEqual({ A: fresh(a), B: fresh(b) });
    },
  },
  {
    promise: "The value that was sent last wins",
    async run({ expect, plexus, start }) {
      const state = plexus.state(Heat);
      const driver = await start();
      for (const reading of series.slice(0, 4)) {
        await (reading.value % 2 === 0
          ? driver.transmit(Heat, reading)
          : plexus.transmit(Heat, reading));
        await expect.poll(() => driver.state()).toEqual({ A: fresh(reading) });
        await expect.poll(() => state.entry("A")).toMatchObject(fresh(reading));
      }
    },
  },
  {
    promise: "A durable value survives a crash",
    async run({ expect, disk, start }) {
      const driver = await start();
      await driver.transmit(Setting, a);
      expect(await disk.settingsAfterCrash()).toEqual([a]);
      // A confirmation that does not wait for the disk can win the race above, but cannot know this.
      disk.isFull = true;
      await expect(driver.transmit(Setting, b)).rejects.toThrow("the disk is full");
    },
    lacks: [
      {
        ways: ["Python, `mesh://`"],
        instead: "error",
        async run({ expect, plexus, start, probe }) {
          const received = await collect(plexus, Setting);
          const driver = await start();
          await expect(driver.transmit(Setting, a)).rejects.toThrow("has no store");
          await probe(driver);
          expect(received).toEqual([]);
        },
      },
    ],
  },
];

const requests: Scene<WayName, Site>[] = [
  {
    promise: "A request runs at most once",
    async run({ expect, plexus, start, probe, cut, restore }) {
      const runs: Reading[] = [];
      const gate = makeLatch();
      await plexus.answer(Cool, echo(runs, gate.opened)).ready;
      const driver = await start();
      const outcome = driver.ask(a, patient.timeoutMs).catch((error: unknown) => error);
      await expect.poll(() => runs).toEqual([a]);
      await cut();
      expect(await outcome).toMatchObject({ reason: "gone" });
      gate.open();
      await restore();
      await probe(driver);
      await expect.poll(() => driver.ask(b, patient.timeoutMs)).toEqual(b);
      expect(runs).toEqual([a, b]);
    },
  },
  {
    promise: "An expired request does not start",
    async run(site) {
      const { expect, plexus, start } = site;
      const runs: Reading[] = [];
      const responder = plexus.answer(Cool, echo(runs));
      const driver = await start();
      await askOverStalledLink(site, (request, timeoutMs) => driver.ask(request, timeoutMs));
      expect(runs, "requests from the driver").toEqual([a, c]);
      responder.unsubscribe();
      runs.length = 0;
      await driver.answer(echo(runs));
      await askOverStalledLink(site, (request, timeoutMs) =>
        plexus.ask(Cool, request, { timeoutMs }),
      );
      expect(runs, "requests to the driver").toEqual([a, c]);
    },
  },
  {
    promise: "A cancelled request does not start",
    async run({ expect, plexus, relay, start }) {
      const runs: Reading[] = [];
      const driver = await start();
      await driver.answer(echo(runs));
      await expect.poll(() => plexus.ask(Cool, a, patient)).toEqual(a);
      const askLate = async (request: Reading, isCancelled: boolean): Promise<unknown> => {
        const controller = new AbortController();
        const release = relay.hold();
        const outcome = plexus
          .ask(Cool, request, { ...patient, signal: controller.signal })
          .catch((error: unknown) => error);
        // The request arrives late, and the cancellation later still.
        await sleep(250);
        relay.stall();
        if (isCancelled) controller.abort();
        await sleep(1_500);
        release();
        await sleep(250);
        relay.resume();
        return outcome;
      };
      await askLate(b, true);
      await expect.poll(() => plexus.ask(Cool, a, patient)).toEqual(a);
      expect(await askLate(c, false)).toEqual(c);
      expect(runs).toEqual([a, a, c]);
    },
  },
  {
    promise: "A rolling restart fails no request",
    async run({ expect, plexus, start }) {
      const runs: Reading[] = [];
      const gate = makeLatch();
      const driver = await start();
      await driver.answer((request) =>
        request.tank === "C" ? request : echo(runs, gate.opened)(request),
      );
      await expect.poll(() => plexus.ask(Cool, c, patient)).toEqual(c);
      const replies = Promise.allSettled([a, b].map((each) => plexus.ask(Cool, each, patient)));
      await expect.poll(() => runs).toEqual([a]);
      await plexus.answer(Cool, echo(runs)).ready;
      const closing = driver.close();
      await expect.poll(() => runs).toEqual([a, b]);
      gate.open();
      expect(await replies).toMatchObject([{ value: a }, { value: b }]);
      await closing;
      expect(runs).toEqual([a, b]);
    },
  },
];

/** Sends the requests `a`, `b` and `c`. The link delivers `b` only after its timeout. */
async function askOverStalledLink(
  { expect, relay }: Site,
  ask: (request: Reading, timeoutMs: number) => Promise<Reading>,
): Promise<void> {
  const startMs = performance.now();
  await expect.poll(() => ask(a, patient.timeoutMs)).toEqual(a);
  // Peers know each other's clocks only to within a round trip.
  const roundTripMsMax = performance.now() - startMs;
  const release = relay.hold();
  const failure = ask(b, 500).catch((error: unknown) => error);
  // The cancellation stays behind, so that only the deadline can stop the handler.
  await sleep(250);
  relay.stall();
  await sleep(750 + roundTripMsMax);
  release();
  await sleep(250);
  relay.resume();
  expect(await failure).toMatchObject({ name: "NoAnswerError" });
  await expect.poll(() => ask(c, patient.timeoutMs)).toEqual(c);
}

export const scenes: readonly Scene<WayName, Site>[] = [
  ...messages,
  ...types,
  ...states,
  ...requests,
];
