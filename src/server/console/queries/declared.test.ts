/** A declared `staleAfterMs` in histories that are thinned, split, or filled late. */
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { Network } from "plexo/network";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { startMs, topic } from "../../../../test/support/console/events.ts";
import { Catalog } from "../../catalog/catalog.ts";
import { Values } from "../../http/values.ts";
import { Eras, leadMs } from "../eras.ts";
import { Store } from "../history/store.ts";
import { EraQueries } from "./era-queries.ts";

const codec = jsonCodec(z.object({ tank: z.string(), degrees: z.number() }));
const declared = new Neuron("Temperature", "dev.cellar", codec, {
  keep: "tank",
  staleAfterMs: 10_000,
});

/** Times are seconds after `startMs`. */
function open() {
  const plexus = new Plexus();
  onTestFinished(() => plexus.close());
  const catalog = new Catalog(plexus, { types: [declared] as never });
  const live = new Eras(new Store({ bytesMax: 2 ** 20, declarations: catalog.declarations }));
  const { handlers } = new EraQueries({
    live,
    log: undefined,
    catalog,
    places: [],
    troubles: () => [],
  });
  const msOf = (second: number) => startMs + 1_000 * second;
  const add = (second: number, fields: object) =>
    live.add({ timeMs: msOf(second), topic, sender: "a", key: "A", ...fields } as never);
  const payload = codec.encode({ tank: "A", degrees: 7 });
  const plot = () => handlers.plot({ topic, field: "degrees", bucketCount: 5_000 });
  return {
    plot,
    /** Begins a history as a span of a log does. */
    split: (second: number) => {
      const timeMs = msOf(second);
      const opening = [...live.current.events(timeMs, timeMs)];
      live.next(timeMs);
      for (const event of opening) live.add({ ...event, timeMs: timeMs - leadMs });
      live.current.cutAt(timeMs);
    },
    status: (second: number, status: string) => add(second, { kind: "status", status }),
    send: (second: number, sequence: number, fields = {}) =>
      add(second, { kind: "message", role: "message", payload, sequence, ...fields }),
    reasonAt: async (second: number) =>
      (await handlers.values({ topic, atMs: msOf(second), limit: 1 })).entries[0].stale?.reason,
    gaps: async () => {
      const [{ times, values }] = (await plot()).lines;
      const seconds = times.map((each) => (each - startMs) / 1_000);
      return values.flatMap((value, at) => (value === null ? [seconds.slice(at, at + 2)] : []));
    },
  };
}

test("a thinned plot of equal values has only its real gap", async () => {
  const { send, plot, gaps, reasonAt } = open();
  send(0, 0);
  for (let count = 1; count < 22_000; count++) send(4_000 + count, count);
  expect((await plot()).isThinned).toBe(true);
  expect(await gaps()).toEqual([[10, 4_001]]);
  expect([await reasonAt(50), await reasonAt(5_000)]).toEqual(["expired", undefined]);
});

test("the messages that a rollup has skipped leave no gap", async () => {
  const { send, gaps, reasonAt } = open();
  const skipped = { byteCount: 0, sinceMs: startMs, untilMs: startMs + 60_000, widthMs: 900_000 };
  send(0, 0);
  send(60, 60, { skipped: { ...skipped, count: 59 } });
  send(90, 61);
  expect(await gaps()).toEqual([[70, 90]]);
  expect([await reasonAt(50), await reasonAt(80)]).toEqual([undefined, "expired"]);
});

test.for([false, true])(
  "late readings fill their span; after a snapshot: %s",
  async (hasSnapshot) => {
    const { send, gaps } = open();
    send(0, 0);
    if (hasSnapshot) send(40, 4, { role: "snapshot" });
    for (const [index, second] of [8, 16, 30, 38].entries())
      send(40, index + 1, { ageMs: 1_000 * (40 - second) });
    expect(await gaps()).toEqual([[26, 30]]);
  },
);

test.for([[5], [15], [3, 6, 12, 18]])(
  "a value keeps its age in a history from %s s on",
  async (seconds) => {
    const { send, split, gaps, reasonAt } = open();
    send(0, 0);
    for (const second of seconds) split(second);
    send(20, 1);
    expect(await gaps()).toEqual([[10, 20]]);
    const reasons = await Promise.all([9, 11, 19, 20].map(reasonAt));
    expect(reasons).toEqual([undefined, "expired", "expired", undefined]);
  },
);

test("a sender that returns or closes does not prolong an expired value", async () => {
  const { send, status, gaps, plot, reasonAt } = open();
  send(0, 0);
  status(12, "silent");
  status(14, "fresh");
  send(16, 0, { role: "snapshot" });
  status(20, "closed");
  expect(await gaps()).toEqual([[10]]);
  expect(await reasonAt(17)).toBe("expired");
  expect((await plot()).lines[0].stale).toEqual({ reason: "closed", sinceMs: startMs + 10_000 });
});

test("the snapshot of a client that has reconnected keeps the age of its value", async () => {
  const { send, reasonAt } = open();
  send(60, 0, { role: "snapshot", sentAtMs: startMs });
  send(65, 1);
  expect([await reasonAt(61), await reasonAt(65)]).toEqual(["expired", undefined]);
});

test("a truncated payload does not count as unreadable", async () => {
  const { send, reasonAt } = open();
  send(0, 0, { payload: codec.encode({ tank: "A".repeat(100_000), degrees: 7 }) });
  send(1, 1, { payload: Buffer.from("{}") });
  expect([await reasonAt(0), await reasonAt(1)]).toEqual([undefined, "unreadable"]);
});

test("a value does not expire with an earlier one that the server's replica still has", async () => {
  const Brief = new Neuron("Temperature", "dev.cellar", codec, { keep: "tank", staleAfterMs: 50 });
  const plexus = new Plexus();
  const catalog = new Catalog(plexus, { types: [Brief] as never });
  const ignore = () => {};
  const served = new Values(catalog, ignore, ignore, ignore);
  const network = new Network(plexus);
  onTestFinished(async () => {
    network.close();
    await served.close();
    await plexus.close();
  });
  const live = new Eras(new Store({ bytesMax: 2 ** 20, declarations: catalog.declarations }));
  const options = { live, log: undefined, catalog, network, places: [], troubles: () => [] };
  const { handlers } = new EraQueries(options);
  await plexus.transmit(Brief, { tank: "A", degrees: 7 });
  await expect.poll(() => served.judge(topic, "A")[0]?.stale?.reason).toBe("expired");
  const [{ entry }] = served.judge(topic, "A");
  const shownAfter = async (sequence) => {
    const about = { topic, key: "A", sender: entry.sender, sequence, payload: entry.value };
    live.add({ kind: "message", role: "snapshot", timeMs: Date.now(), ...about } as never);
    return (await handlers.values({ topic, limit: 1 })).entries[0];
  };
  expect((await shownAfter(entry.sequence)).stale?.reason).toBe("expired");
  expect((await shownAfter(entry.sequence + 1)).stale).toBeUndefined();
});
