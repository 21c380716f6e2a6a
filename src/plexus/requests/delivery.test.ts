// @module-tag long
/** Which handlers a request starts, and who receives requests and replies. */
import { openGanglion } from "plexo";
import { describe, expect, test } from "vitest";
import { until } from "../../../src/testing/until.ts";
import {
  Bus,
  Charge,
  collect,
  createNetwork,
  discover,
  freeAddresses,
  openPlexuses,
  Pay,
  patient,
  probed,
  quietPlexus,
  Receipt,
  range,
  sharedTransports,
  statsOf,
} from "../../../test/support/requests/network.ts";
import { sleep, useSimulatedHost } from "../../../test/support/simulated/host.ts";

useSimulatedHost();

describe.each(sharedTransports)("over %s", (transport) => {
  test("a responder that joins does not run the requests of another", async () => {
    const open = await createNetwork(transport, 3);
    const runs: number[] = [];
    const handlerOf = (name: string) => probed((id: number) => (runs.push(id), name));
    quietPlexus([await open(0)]).answer(Pay, handlerOf("first"));
    const requester = quietPlexus([await open(1)]);
    await discover(requester);
    const joining = open(2).then((ganglion) =>
      quietPlexus([ganglion]).answer(Pay, handlerOf("second")),
    );
    let count = 0;
    for (let bySecond = 0; bySecond < 10; ) {
      if ((await requester.ask(Pay, count++, patient)) === "second") bySecond += 1;
      await sleep(2);
    }
    await joining;
    await discover(requester, 2);
    expect(runs).toEqual(range(count));
  });

  test("the first askAll of a responder also reaches the other responders", async () => {
    const [observer, ...responders] = await openPlexuses(transport, 4);
    for (const [index, each] of responders.entries()) await each.answer(Pay, () => index).ready;
    await discover(observer, 3);
    // On pub/sub, the observer says nothing about the connections between the responders.
    if (transport === "pub/sub") await responders[0].ready(Charge, { receivers: 2 });
    const replies = await collect(responders[0].askAll(Pay, null, patient));
    expect(replies.map(({ value, error }) => error ?? value).sort((a, b) => a - b)).toEqual([
      0, 1, 2,
    ]);
  });

  test("three requesters with 200 open requests each get all replies", async () => {
    const [responder, ...requesters] = await openPlexuses(transport, 4);
    responder.answer(Pay, (request) => request);
    await Promise.all(requesters.map((each) => discover(each)));
    const requests = requesters.flatMap((each, index) =>
      range(200).map((id) => each.ask(Pay, 200 * index + id, patient)),
    );
    expect(await Promise.all(requests)).toEqual(range(600));
  });

  test("a reply does not reach other requesters", async () => {
    const [responder, one, other] = await openPlexuses(transport, 3);
    responder.answer(Pay, (request) => request);
    await Promise.all([discover(one), discover(other)]);
    const received = () => other.stats().topics[Receipt.name]?.received ?? 0;
    const before = received();
    for (const id of range(20)) await one.ask(Pay, id, patient);
    // This reply is sent after the others.
    expect(await other.ask(Pay, "own", patient)).toBe("own");
    expect(received() - before).toBe(1);
  });

  test("loggers get each request and each reply once, wherever they run", async () => {
    const plexuses = await openPlexuses(transport, 4);
    const [requester, first, second] = plexuses;
    const logs = plexuses.map((plexus) => {
      const log = { requests: [], replies: [] };
      plexus.react(Charge, (value) => void log.requests.push(value));
      plexus.react(Receipt, (value) => void log.replies.push(value));
      return log;
    });
    const runs: number[] = [];
    const handler = probed((id: number) => (runs.push(id), id));
    for (const each of [first, second]) each.answer(Pay, handler);
    // Until all subscriptions are in effect at all three senders.
    await expect
      .poll(async () => {
        for (const log of logs) log.requests.length = log.replies.length = 0;
        await discover(requester, 2);
        await sleep(50);
        return logs.map(({ requests, replies }) => [requests.length, replies.length]);
      })
      .toEqual(logs.map(() => [1, 2]));
    await Promise.all(range(20).map((id) => requester.ask(Pay, id, patient)));
    await collect(requester.askAll(Pay, 20, patient));
    const ids = (values) => values.filter((each) => each !== "probe").sort((a, b) => a - b);
    const logged = () => logs.map(({ requests, replies }) => [ids(requests), ids(replies)]);
    const expected = logs.map(() => [range(21), [...range(21), 20]]);
    await expect.poll(logged).toEqual(expected);
    await discover(requester, 2);
    expect(logged()).toEqual(expected);
    expect(ids(runs)).toEqual([...range(21), 20]);
  });
});

test("a request that expired on a stalled link does not start", async () => {
  const bus = new Bus();
  const [responder, requester] = [quietPlexus([await bus.open()]), quietPlexus([await bus.open()])];
  const runs: string[] = [];
  responder.answer(
    Pay,
    probed((request: string) => runs.push(request)),
  );
  await discover(requester);
  bus.hold();
  const stale = requester.ask(Pay, "stale", { timeoutMs: 200 });
  await expect(stale).rejects.toMatchObject({ reason: "timed-out" });
  bus.release();
  await requester.ask(Pay, "fresh", patient);
  expect(runs).toEqual(["fresh"]);
});

test("a message that the medium duplicates starts one handler", async () => {
  const bus = new Bus();
  const ganglion = await bus.open();
  const [responder, requester] = [quietPlexus([ganglion]), quietPlexus([await bus.open()])];
  const runs: string[] = [];
  responder.answer(
    Pay,
    probed((request: string) => runs.push(request)),
  );
  await discover(requester);
  await requester.ask(Pay, "once", patient);
  for (const message of [...bus.log]) await ganglion.receive(message);
  await requester.ask(Pay, "last", patient);
  expect(runs).toEqual(["once", "last"]);
});

describe("a pub/sub client", () => {
  test("that only connects can ask, and read a stream", async () => {
    const [address] = await freeAddresses(1);
    const responder = quietPlexus([await openGanglion(`pubsub://${address}`)]);
    await responder.answer(Pay, async function* (count) {
      yield* range(count);
    }).ready;
    const client = quietPlexus([await openGanglion(`pubsub://?peers=${address}`)]);
    expect(await client.ask(Pay, 1, patient)).toBe(0);
    const parts = await collect(client.askAll(Pay, 1_500, patient));
    expect(parts.map(({ value }) => value)).toEqual(range(1_500));
  });

  test("gets its first reply before the responder has connected back", async () => {
    const [own, other] = await freeAddresses(2);
    const never = { retryMinMs: 600_000, retryMaxMs: 600_000 };
    const ganglion = await openGanglion(`pubsub://${own}?peers=${other}`, never);
    const responder = quietPlexus([ganglion]);
    await responder.answer(Pay, () => "paid").ready;
    // The first attempt to connect fails in this time.
    await sleep(50);
    const client = quietPlexus([await openGanglion(`pubsub://${other}?peers=${own}`)]);
    expect(await client.ask(Pay, null, patient)).toBe("paid");
  });
});

test("the error distinguishes a responder that closed from one that never existed", async () => {
  const [responder, requester] = await openPlexuses("custom");
  const failure = () => requester.ask(Pay, null, { timeoutMs: 400 }).catch((error) => error);
  expect(await failure()).toMatchObject({ reason: "nobody", details: { cause: "never-seen" } });
  responder.answer(Pay, () => null);
  await discover(requester);
  await responder.close();
  await until("no request is open", () => statsOf(requester).open === 0);
  await expect
    .poll(failure)
    .toMatchObject({ reason: "nobody", details: { cause: "responder-closed" } });
});
