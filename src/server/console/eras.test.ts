/** What a live history keeps through a step of the clock, and through a cut. */
import { expect, test } from "vitest";
import { keptByTank, startMs, topic } from "../../../test/support/console/events.ts";
import { Eras } from "./eras.ts";
import { limits } from "./history/limits.ts";
import { Store } from "./history/store.ts";
import { EraQueries } from "./queries/era-queries.ts";

/** Times are milliseconds after `originMs`. */
function open(originMs = startMs) {
  const live = new Eras(new Store({ isLive: true }));
  const { handlers } = new EraQueries({ live, log: undefined, places: [], troubles: () => [] });
  const add = (kind, ms, fields) => live.add({ kind, timeMs: originMs + ms, ...fields });
  const send = (ms, sender, celsius, fields = {}) => {
    const payload = Buffer.from(JSON.stringify({ tank: "A", celsius }));
    add("message", ms, { topic, sender, payload, role: "message", ...fields });
  };
  return {
    live,
    handlers,
    add,
    send,
    program: (ms, id, status, name = id) => add("program", ms, { id, name, host: "pi", status }),
    step: (ms, clockStepMs) => send(ms, "other", 0, { topic: "a.Other.json", clockStepMs }),
    plotted: async (toMs) => {
      const query = { topic, field: "celsius", bucketCount: 1_000, toMs: originMs + toMs };
      const { lines } = await handlers.plot({ ...query, spanMs: 1_000 });
      return lines.map(({ values }) => values.at(-1));
    },
  };
}

test.each([-600_000, 600_000])("a replaced setting stays so after a step of %i ms", async (ms) => {
  const { add, send, step, plotted } = open();
  for (const sender of ["cooling", "site"])
    add("type", 0, { topic, sender, kept: { ...keptByTank, isDurable: true } });
  send(0, "cooling", 15, { key: "A" });
  send(1_000, "site", 10.5, { key: "A" });
  step(ms, ms - 1_000);
  step(ms + 500, undefined);
  expect(await plotted(ms + 500)).toEqual([10.5]);
});

test.each([
  ["back", startMs, -600_000, startMs + 1_000],
  ["ahead", startMs, 600_000, startMs + 1_000],
  ["from 1970", 0, startMs, startMs + 1_000],
])("a failure keeps its time after a step %s", async (_, originMs, stepMs, sinceMs) => {
  const { handlers, add, send, program, step, plotted } = open(originMs);
  program(0, "probe", "running");
  send(0, "probe", 4, { key: "A" });
  add("status", 1_000, { topic, key: "A", sender: "probe", status: "silent" });
  program(1_000, "probe", "silent");
  step(stepMs + 2_000, stepMs);
  expect((await handlers.values({ topic, limit: 9 })).entries).toMatchObject([
    { text: "4", stale: { reason: "silent", sinceMs } },
  ]);
  expect((await handlers.graph({})).programs).toContainEqual(
    expect.objectContaining({ name: "probe", silentSinceMs: sinceMs }),
  );
  expect(await plotted(stepMs + 2_000)).toEqual([null]);
});

test.each([
  ["a second before it", ["value", 1_000], ["program", 2_000], 1_000],
  ["just before it, at a rounded time", ["value", 1_000, 1_001], ["program", 1_000.5], 1_001],
  ["just after it, as after a stall", ["program", 1_000], ["value", 1_005], 1_005],
  ["at its own timeout, having sent no heartbeat", ["program", 1_600], ["value", 3_600], 3_600],
  ["much later", ["program", 1_000], ["value", 8_000], 1_000],
])("the time of a failure, if a program's value turns stale %s", async (_, one, other, ms) => {
  const { handlers, add, send, program } = open();
  program(0, "probe", "running");
  send(0, "probe", 4, { key: "A" });
  for (const [kind, atMs, staleMs = atMs] of [one, other]) {
    const status = { topic, key: "A", sender: "probe", status: "silent" };
    if (kind === "program") program(atMs, "probe", "silent");
    else add("status", atMs, { ...status, sinceMs: startMs + staleMs });
  }
  expect((await handlers.graph({})).programs).toContainEqual(
    expect.objectContaining({ name: "probe", silentSinceMs: startMs + ms }),
  );
});

test("a delayed event is no step of the clock", () => {
  const { live, send } = open();
  send(5_000, "probe", 4);
  send(0, "probe", 5);
  expect(live.all).toHaveLength(1);
});

test("a cut frees the records of ended programs, and changes no current value", async () => {
  const { live, handlers, send, program } = open();
  for (let run = 0; run < 100; run++) {
    program(1_000 * run, `run ${run}`, "joined", "cron");
    send(1_000 * run + 1, `run ${run}`, run);
    program(1_000 * run + 2, `run ${run}`, "closed", "cron");
  }
  const values = () => handlers.values({ topic, limit: 999 });
  const [before, { current }] = [await values(), live];
  const { bytes } = current;
  live.cutAt(current, startMs + 200_000);
  expect(before.entries).toMatchObject([{ text: "99", senderName: "cron" }]);
  expect(await values()).toEqual(before);
  expect(current.programs.at(Infinity)).toHaveLength(limits.sendersPerKeyMax);
  expect(current.types.get(topic).lines.senders.size).toBe(limits.sendersPerKeyMax);
  expect(current.bytes).toBeLessThan(bytes / 2);
});

test("a cut keeps the last messages of only 100 ended programs", () => {
  const { live, send, program } = open();
  for (let run = 0; run < 300; run++) {
    program(1_000 * run, `job ${run}`, "joined");
    send(1_000 * run + 1, `job ${run}`, run);
    program(1_000 * run + 2, `job ${run}`, "closed");
  }
  live.cutAt(live.current, startMs + 400_000);
  const names = live.current.programs.at(Infinity).map(({ name }) => name);
  expect([names.length, names[0]]).toEqual([100, "job 200"]);
});

test("readings keep their times in a plot if the clock repeats a few seconds", async () => {
  const { handlers, send } = open();
  for (const [celsius, ms] of [0, 2_000, 4_000].entries()) send(ms, "probe", celsius);
  send(1_000, "probe", 3, { clockStepMs: -5_000 });
  send(3_000, "probe", 4);
  send(5_000, "probe", 5);
  const { lines } = await handlers.plot({ topic, field: "celsius", bucketCount: 1_000 });
  const times = [0, 1, 2, 3, 4, 5].map((second) => startMs + 1_000 * second);
  expect(lines).toMatchObject([{ times, values: [0, 3, 1, 4, 2, 5] }]);
});

test("Messages lists a snapshot only if its value is news", async () => {
  const { handlers, send } = open();
  const snapshot = { key: "A", role: "snapshot" };
  send(0, "probe", 1, snapshot);
  send(1, "probe", 2, { key: "A" });
  send(2, "probe", 2, snapshot);
  send(3, "restarted probe", 2, snapshot);
  send(4, "restarted probe", 3, snapshot);
  send(5, "probe", 2, snapshot);
  const { messages } = await handlers.messages({ topic, limit: 9 });
  expect(messages.map(({ timeMs }) => timeMs - startMs)).toEqual([4, 1, 0]);
});

test("a setting of two senders has one sparkline, and each message its true predecessor", async () => {
  const { live, handlers, add, send } = open();
  for (const sender of ["cooling", "site"])
    add("type", 0, { topic, sender, kept: { ...keptByTank, isDurable: true } });
  send(0, "site", 14, { key: "A" });
  send(10_000, "cooling", 13, { key: "A" });
  send(20_000, "site", 12, { key: "A" });
  const [{ spark }] = await handlers.rows({ rows: [{ topic, key: "A" }] });
  expect([...new Set(spark)].filter((value) => value !== null)).toEqual([14, 13, 12]);

  send(21_000, "cooling", 11, { key: "A" });
  const { log } = live.current.types.get(topic);
  while (log.droppedCount < 4) log.dropOldest();
  send(22_000, "site", 10, { key: "A" });
  const { messages } = await handlers.messages({ topic, limit: 1 });
  expect(JSON.parse(messages[0].previousJson).celsius).toBe(11);
});
