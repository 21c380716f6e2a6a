// @module-tag long
/** A request starts at most once, and not after its caller has given up. */
import { openGanglion } from "plexo";
import { CustomGanglion } from "plexo/custom";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { ControlPlane } from "../../../src/ganglion/multicast/control-plane.ts";
import { ControlRouter } from "../../../src/plexus/control/router.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { freePort } from "../../../test/support/free-port.ts";
import {
  Charge,
  collect,
  createNetwork,
  discover,
  openPlexuses,
  Pay,
  patient,
  probed,
  quietPlexus,
  Receipt,
  range,
} from "../../../test/support/requests/network.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";

useSimulatedHost();

/** A requester and a responder. Messages to the responder keep their order, and can be held up. */
async function openSlowLink(handler = (_request) => undefined as unknown, options = {}) {
  const link = { stalledUntilMs: 0, delayMs: 0, spacingMs: 0 };
  let lastMs = 0;
  const near = new CustomGanglion({
    send: (message) => {
      const nowMs = performance.now();
      const spacingMs = nowMs < link.stalledUntilMs ? link.spacingMs : 0;
      lastMs = Math.max(nowMs + link.delayMs, link.stalledUntilMs, lastMs + spacingMs);
      setTimeout(() => void far.receive(message), lastMs - nowMs);
    },
  });
  const far = new CustomGanglion({
    send: (message) => void setTimeout(() => void near.receive(message), 0),
  });
  const [requester, responder] = [quietPlexus([near]), quietPlexus([far])];
  const runs: unknown[] = [];
  const run = async (request) => (runs.push(request), await handler(request), request);
  responder.answer(Pay, probed(run), options);
  await discover(requester);
  const stall = (timeMs: number): void => {
    Object.assign(link, { stalledUntilMs: performance.now() + timeMs, spacingMs: 80 });
  };
  const cancelled = (request: string, afterMs: number) => {
    const aborter = new AbortController();
    setTimeout(() => aborter.abort(), afterMs);
    return requester.ask(Pay, request, { ...patient, signal: aborter.signal }).catch(() => {});
  };
  return { requester, runs, link, stall, cancelled };
}

describe("after a stall of the link", () => {
  test.each([
    [2_000, 300],
    [2_000, 1_950],
    [700, 100],
  ])("of %i ms, a request that was cancelled at %i ms does not start", async (stallMs, atMs) => {
    const { requester, runs, stall, cancelled } = await openSlowLink();
    stall(stallMs);
    const wanted = [requester.ask(Pay, "before", patient)];
    void cancelled("cancelled", atMs);
    wanted.push(requester.ask(Pay, "after", patient));
    expect(await Promise.all(wanted)).toEqual(["before", "after"]);
    await sleep(2_000);
    expect(runs).toEqual(["before", "after"]);
  });

  test.each([1_800, 2_550])(
    "a waiting request that was cancelled does not take a slot that is free at %i ms",
    async (freeMs) => {
      const gate = makeLatch();
      const { requester, runs, stall, cancelled } = await openSlowLink(() => gate.opened, {
        concurrency: 1,
      });
      const first = requester.ask(Pay, "first", patient);
      void cancelled("cancelled", 1_500);
      const last = requester.ask(Pay, "last", patient);
      await sleep(10);
      stall(2_500);
      await sleep(freeMs);
      gate.open();
      await Promise.all([first, last]);
      expect(runs).toEqual(["first", "last"]);
    },
  );

  test("a link that stays less than a second slower delays only one request further", async () => {
    const { requester, link } = await openSlowLink();
    link.delayMs = 900;
    await requester.ask(Pay, 0, patient);
    const startedMs = performance.now();
    await requester.ask(Pay, 1, patient);
    expect(performance.now() - startedMs).toBeLessThan(1_000);
  });
});

test("behind a backlog that has grown gradually, a cancelled request does not start", async () => {
  const { requester, runs, link, cancelled } = await openSlowLink();
  const wanted = [];
  for (const index of range(40)) {
    link.delayMs = Math.min(3_000, 100 * index);
    wanted.push(requester.ask(Pay, index, patient));
    await sleep(200);
  }
  void cancelled("cancelled", 500);
  wanted.push(requester.ask(Pay, 40, patient));
  expect(await Promise.all(wanted)).toEqual(range(41));
  expect(runs).toEqual(range(41));
});

describe("on multicast, the copy of a request is not executed", () => {
  const traceContext = () => ({ traceparent: `00-${"ab".repeat(16)}-${"cd".repeat(8)}-01` });

  /** The requester is its own responder, and the other responder does not know it. */
  async function expectOneRunEach(requests: readonly unknown[], options = {}) {
    onTestFinished(() => void vi.restoreAllMocks());
    vi.spyOn(ControlRouter.prototype, "hasSubscriber").mockReturnValue(false);
    const url = `multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1` as const;
    const open = async () => quietPlexus([await openGanglion(url, options)], { traceContext });
    const [requester, other, logger] = [await open(), await open(), await open()];
    const runs: unknown[] = [];
    const marks: unknown[] = [];
    await logger.react(Charge, (_, { call }) => void marks.push(call?.[0])).ready;
    for (const each of [requester, other])
      await each.answer(Pay, (request) => (runs.push(request), 0)).ready;
    await requester.ready(Charge, { receivers: 2 });
    for (const request of requests) await requester.ask(Pay, request, patient).catch(() => {});
    await sleep(1_000);
    expect(runs).toEqual([...new Set(runs)]);
    return { runs, marks };
  }

  test("if its sender knows no other node", async () => {
    vi.spyOn(ControlPlane.prototype, "isCompact", "get").mockReturnValue(false);
    vi.spyOn(ControlPlane.prototype, "isAlone", "get").mockReturnValue(true);
    expect(await expectOneRunEach(range(4))).toEqual({ runs: range(4), marks: [1, 1, 1, 1] });
  });

  test("if it is too long with its trace context", async () => {
    const requests = range(120).map((index) => "x".repeat(1_900 + index));
    const { marks } = await expectOneRunEach(requests, { messageBytesMax: 2_048 });
    expect(new Set(marks)).toEqual(new Set([1]));
  });
});

describe.each(["pair", "pub/sub", "multicast", "custom"] as const)("over %s", (transport) => {
  test("a request with `match` reaches a responder whose offer is late", async () => {
    const [requester, responder] = await openPlexuses(transport);
    await responder.react(Charge, () => {}).ready;
    const options = { timeoutMs: 10_000, match: (reply, request) => reply === request };
    const one = requester.ask(Pay, 1, options);
    const all = collect(requester.askAll(Pay, 2, options));
    await sleep(3_000);
    const runs: number[] = [];
    responder.answer(Pay, (request: number) => (runs.push(request), request));
    expect([await one, await all]).toMatchObject([1, [{ value: 2 }]]);
    expect(runs.toSorted((a, b) => a - b)).toEqual([1, 2]);
  });
});

test("a request with `match` that has its reply does not go to a later responder", async () => {
  const open = await createNetwork("custom");
  const [requester, other] = [quietPlexus([await open(0)]), quietPlexus([await open(1)])];
  await other.react(Charge, (request) => other.transmit(Receipt, request)).ready;
  expect(await requester.ask(Pay, 1, { match: () => true })).toBe(1);
  const handler = vi.fn();
  await other.answer(Pay, handler).ready;
  await sleep(1_000);
  expect(handler).not.toHaveBeenCalled();
});

describe.each([1, 3])("across %i levels of nesting", (depth) => {
  const openEnds = () => {
    const inner = quietPlexus([]);
    return { inner, outer: range(depth).reduce((nested) => quietPlexus([nested]), inner) };
  };

  test.each([
    ["inner", "outer"],
    ["outer", "inner"],
  ] as const)("the %s plexus can ask on the line after the %s one's `answer`", async (from, to) => {
    const ends = openEnds();
    const first = ends[to].answer(Pay, () => "first");
    expect(await ends[from].ask(Pay, null)).toBe("first");
    first.unsubscribe();
    await sleep(5_000);
    ends[to].answer(Pay, () => "second");
    expect(await ends[from].ask(Pay, null)).toBe("second");
  });

  test("`askAll` includes a handler of the line before", async () => {
    const { inner, outer } = openEnds();
    await outer.answer(Pay, () => "outer").ready;
    await discover(outer);
    inner.answer(Pay, () => "inner");
    const replies = await collect(outer.askAll(Pay, null));
    expect(new Set(replies.map(({ value }) => value))).toEqual(new Set(["inner", "outer"]));
  });
});
