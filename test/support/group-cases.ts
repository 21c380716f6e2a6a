/** What the members of a group do on every broker: own jobs, state, requests, bridges and shutdown. */
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../src/codec/json.ts";
import type { TransportGanglion } from "../../src/ganglion/transport.ts";
import {
  type Incident,
  InprocGanglion,
  Namespace,
  Neuron,
  Plexus,
  Question,
} from "../../src/index.ts";
import { numbers } from "../../src/testing/ganglion/fixtures.ts";
import { makeLatch } from "../../src/util/waiting/latch.ts";

/** Starts a broker for one test, and returns a function that makes a client of it. */
export type StartBroker = () => Promise<(group?: string) => TransportGanglion>;

const shop = new Namespace("shop");
const typeOf = (name: string, options = {}) => new Neuron(name, shop, jsonCodec<number>(), options);
const [Order, Invoice, Mode] = [typeOf("Order"), typeOf("Invoice"), typeOf("Mode", { keep: true })];
const Price = new Question(typeOf("Price"), typeOf("Cents"));
const patient = { timeoutMs: 10_000 };

const sorted = (...lists: readonly number[][]) => lists.flat().sort((one, other) => one - other);

function plexusOf(...ganglia: (TransportGanglion | InprocGanglion)[]): Plexus {
  const plexus = new Plexus({ ganglia });
  onTestFinished(() => plexus.close({ lingerMs: 100 }));
  return plexus;
}

async function valuesAt(member: Plexus | TransportGanglion, type = Order): Promise<number[]> {
  const values: number[] = [];
  await member.react(type, (value) => void values.push(value)).ready;
  return values;
}

async function send(sender: Plexus | TransportGanglion, count: number, type = Order) {
  for (const value of numbers(count)) await sender.transmit(type, value);
  await sender.flush();
}

/** After these round trips, a surplus copy would have arrived. */
async function settle(...members: Plexus[]): Promise<void> {
  for (const member of [...members, ...members]) await member.flush();
}

export function testGroups(start: StartBroker): void {
  testOwnJobs(start);
  testStates(start);
  testClosing(start);
}

function testOwnJobs(start: StartBroker): void {
  test("the members share the jobs that one of them publishes", async () => {
    const open = await start();
    const [first, second] = [plexusOf(open("workers")), plexusOf(open("workers"))];
    const [own, other] = [await valuesAt(first), await valuesAt(second)];
    await send(first, 100);
    await expect.poll(() => own.length + other.length).toBeGreaterThanOrEqual(100);
    await settle(first, second);
    expect(sorted(own, other)).toEqual(numbers(100));
    expect(Math.min(own.length, other.length)).toBeGreaterThan(0);
    expect([first.stats().dropped, second.stats().dropped]).toEqual([{}, {}]);
  });

  test("a member that publishes faster than its handler works waits, and loses no job", async () => {
    const member = plexusOf((await start())("workers"));
    let count = 0;
    await member.react(Order, async () => {
      if (++count % 10 === 0) await new Promise((resolve) => setTimeout(resolve, 1));
    }).ready;
    await send(member, 6_000);
    await expect.poll(() => count).toBe(6_000);
    expect(member.stats().dropped).toEqual({});
  });

  test.each(["before", "after"])(
    "a single member runs a job that directly follows react, %s it has connected",
    async (when) => {
      const ganglion = (await start())("workers");
      const member = plexusOf(ganglion);
      if (when === "after") await ganglion.opened;
      const sources: unknown[] = [];
      member.react(Order, (_, { source }) => void sources.push(source === ganglion));
      void member.transmit(Order, 1);
      await member.close({ lingerMs: 10_000 });
      expect(sources).toEqual([true]);
    },
  );

  test("a handler on an in-process ganglion runs an own job once", async () => {
    const inproc = new InprocGanglion();
    const member = plexusOf(inproc, (await start())("workers"));
    const orders: number[] = [];
    await inproc.react(Order, (order) => void orders.push(order)).ready;
    await send(member, 10);
    await member.close({ lingerMs: 10_000 });
    expect(orders).toEqual(numbers(10));
  });

  test("a member without a plexus runs its own jobs", async () => {
    const member = (await start())("workers");
    onTestFinished(() => member.close());
    const orders = await valuesAt(member);
    await send(member, 10);
    await expect.poll(() => orders).toEqual(numbers(10));
  });

  test("a member of two groups runs its own job once", async () => {
    const member = plexusOf((await start())("workers"), (await start())("workers"));
    const orders = await valuesAt(member);
    await send(member, 10);
    await member.close({ lingerMs: 10_000 });
    expect(orders).toEqual(numbers(10));
  });

  test("a bridge in a group ignores the echo of what it forwards", async () => {
    const [openNear, openFar] = [await start(), await start()];
    const [sender, receiver] = [plexusOf(openNear()), plexusOf(openFar())];
    const bridge = plexusOf(openNear(), openFar("bridges"));
    const [bridged, received] = [await valuesAt(bridge), await valuesAt(receiver)];
    await send(sender, 20);
    await expect.poll(() => received).toEqual(numbers(20));
    await settle(bridge);
    expect(bridged).toEqual(numbers(20));
    expect(bridge.stats().dropped).toEqual({});
  });

  test("a member observes its own requests and their replies once", async () => {
    const open = await start();
    const [requester, responder] = [plexusOf(open("workers")), plexusOf(open("others"))];
    const incidents: Incident[] = [];
    for (const each of [requester, responder])
      each.on("incident", (incident) => void incidents.push(incident));
    await responder.answer(Price, (order) => order + 100).ready;
    const seen = [
      await valuesAt(requester, Price.asked),
      await valuesAt(responder, Price.answered),
    ];
    expect(await requester.ask(Price, 1, patient)).toBe(101);
    await settle(requester, responder);
    expect(seen).toEqual([[1], [101]]);
    expect([incidents, requester.stats().dropped, responder.stats().dropped]).toEqual([[], {}, {}]);
  });
}

function testStates(start: StartBroker): void {
  test.each(["the member", "a nested plexus", "the enclosing plexus"])(
    "a member takes a share only while it has a handler beside the state, in %s",
    async (where) => {
      const open = await start();
      const [sender, member] = [plexusOf(open()), plexusOf(open("workers"))];
      const reader = where === "the member" ? member : plexusOf();
      if (where === "a nested plexus") member.infuse(reader);
      if (where === "the enclosing plexus") reader.infuse(member);
      const worked = await valuesAt(plexusOf(open("workers")), Mode);
      const state = reader.state(Mode);
      await Promise.all([state.ready, reader.react(Mode, () => {}, { kept: true }).ready]);
      await send(sender, 40, Mode);
      await expect.poll(() => [worked, state.entry()?.value]).toEqual([numbers(40), 39]);

      const own: number[] = [];
      const handler = reader.react(Mode, (mode) => void own.push(mode));
      await handler.ready;
      await send(sender, 40, Mode);
      await expect.poll(() => sorted(own, worked.slice(40))).toEqual(numbers(40));
      expect(own.length).toBeGreaterThan(0);

      handler.unsubscribe();
      await settle(member);
      worked.length = 0;
      await send(sender, 41, Mode);
      await expect.poll(() => [worked, state.entry()?.value]).toEqual([numbers(41), 40]);
    },
  );

  test.each(["a member", "another program"])(
    "each member's state gets every change by %s, while the handlers share them",
    async (who) => {
      const open = await start();
      const members = [plexusOf(open("workers")), plexusOf(open("workers"))] as const;
      const changes: number[][] = [];
      const shares: number[][] = [];
      const states = members.map((member) => member.state(Mode));
      for (const member of members) {
        const own: number[] = [];
        changes.push(own);
        await member.react(Mode, (mode) => void own.push(mode), { kept: true }).ready;
        shares.push(await valuesAt(member, Mode));
      }
      await Promise.all(states.map(({ ready }) => ready));
      const sender = who === "a member" ? members[0] : plexusOf(open());
      // One by one, because a snapshot may overtake a burst, and the state then skips values.
      for (const mode of numbers(40)) {
        await sender.transmit(Mode, mode);
        await expect
          .poll(() => changes.map((own) => own.at(-1)), { interval: 1 })
          .toEqual([mode, mode]);
      }
      await settle(...members);
      expect(changes).toEqual([numbers(40), numbers(40)]);
      // Missed changes would have come in snapshots.
      expect(
        members.map((member) => member.statsOf(Mode).received >= 40 || member === sender),
      ).toEqual([true, true]);
      expect(states.map((state) => state.entry()?.value)).toEqual([39, 39]);
      expect(sorted(...shares)).toEqual(numbers(40));
    },
  );
}

function testClosing(start: StartBroker): void {
  test("a closing member leaves the group, and its jobs can still ask and transmit", async () => {
    const open = await start();
    const [office, leaving] = [plexusOf(open()), plexusOf(open("workers"))];
    await office.answer(Price, (order) => order).ready;
    const invoices = await valuesAt(office, Invoice);
    const mayFinish = makeLatch();
    await leaving.react(Order, async (order) => {
      await mayFinish.opened;
      await leaving.transmit(Invoice, await leaving.ask(Price, order, patient));
    }).ready;
    await send(office, 10);
    await expect.poll(() => leaving.statsOf(Order).received).toBe(10);
    const closed = leaving.close({ lingerMs: 15_000 });
    const later = await valuesAt(plexusOf(open("workers")));
    await settle(leaving);
    await send(office, 20);
    await expect.poll(() => later).toEqual(numbers(20));
    mayFinish.open();
    await closed;
    await expect.poll(() => invoices).toEqual(numbers(10));
  });

  test("a job for the group that a member publishes after it has left is reported", async () => {
    const member = plexusOf((await start())("workers"));
    const incidents: Incident[] = [];
    member.on("incident", (incident) => incidents.push(incident));
    const mayFinish = makeLatch();
    await valuesAt(member, Invoice);
    await member.react(Order, async (order) => {
      await mayFinish.opened;
      await member.transmit(Invoice, order);
    }).ready;
    await send(member, 1);
    await expect.poll(() => member.statsOf(Order).received).toBe(1);
    const closed = member.close({ lingerMs: 15_000 });
    await settle(member);
    mayFinish.open();
    await closed;
    expect(incidents).toMatchObject([{ reason: "unconfirmed", topic: Invoice.name }]);
  });

  test("a rolling restart loses no job", async () => {
    const open = await start();
    const office = plexusOf(open());
    const invoices = await valuesAt(office, Invoice);
    const startWorker = async (): Promise<Plexus> => {
      const worker = plexusOf(open("workers"));
      const bill = async (order: number): Promise<void> => {
        await new Promise(setImmediate);
        await worker.transmit(Invoice, order);
      };
      await worker.react(Order, bill).ready;
      return worker;
    };
    let worker = await startWorker();
    for (const round of numbers(4)) {
      const successor = await startWorker();
      for (const order of numbers(200)) void office.transmit(Order, round * 200 + order);
      await office.flush();
      await worker.close({ lingerMs: 10_000 });
      worker = successor;
    }
    await expect.poll(() => invoices.length).toBe(800);
    expect(sorted(invoices)).toEqual(numbers(800));
  });

  test("close gives up a job that hangs, and counts those behind it", async () => {
    const member = plexusOf((await start())("workers"));
    await member.react(Order, () => new Promise(() => {})).ready;
    await send(member, 3);
    await expect.poll(() => member.statsOf(Order).queueDepth).toBe(2);
    await member.close({ lingerMs: 50 });
    expect(member.stats().dropped).toEqual({ closed: 2 });
  });
}
