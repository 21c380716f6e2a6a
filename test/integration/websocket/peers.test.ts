import { expect, test, vi } from "vitest";
import { Network } from "../../../src/inspect/network/index.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { quietPlexus, untilStatus, wire } from "../../support/wired.ts";
import { collect, countTo, Double, Level, Note, Reading, serve, until, visit } from "./site.ts";

test("messages go both ways and from page to page, but only to subscribers", async () => {
  const server = await serve();
  const [one, other] = [await visit(server), await visit(server)];
  const [readings, notes, notesAtServer] = await Promise.all([
    collect(one, Reading),
    collect(other, Note),
    collect(server, Note),
  ]);
  await server.plexus.transmit(Reading, 1);
  await one.plexus.transmit(Note, "hello");
  await until(() => expect([readings, notes, notesAtServer]).toEqual([[1], ["hello"], ["hello"]]));
  expect(other.ganglion.statsOf(Reading).received).toBe(0);
  expect(one.ganglion.statsOf(Note).received).toBe(0);
  expect([...server.incidents, ...one.incidents, ...other.incidents]).toEqual([]);
});

test("a state is complete when it is ready, with the values of the server and of other pages", async () => {
  const server = await serve();
  await server.plexus.transmit(Level, 3);
  const page = await visit(server);
  const state = page.plexus.state(Level);
  const { isComplete } = await state.ready;
  expect([isComplete, state.entry()?.value, state.entry()?.senderName]).toEqual([
    true,
    3,
    "server",
  ]);

  const sender = await visit(server);
  await sender.plexus.transmit(Level, 4);
  await until(() => expect(state.entry()).toMatchObject({ value: 4, senderName: "page" }));
  const late = (await visit(server)).plexus.state(Level);
  expect((await late.ready).isComplete).toBe(true);
  expect(
    late
      .all()
      .map(({ value }) => value)
      .sort((one, other) => one - other),
  ).toEqual([3, 4]);
});

test("the values of a page are stale as soon as its connection ends, and heal when it returns", async () => {
  const server = await serve();
  const [sender, viewer] = [await visit(server), await visit(server)];
  const states = [server.plexus.state(Level), viewer.plexus.state(Level)];
  await sender.plexus.transmit(Level, 1);
  await until(() =>
    expect(states.map((state) => state.entry()?.senderName)).toEqual(["page", "page"]),
  );
  sender.cut();
  await Promise.all(states.map((state) => untilStatus(state, "", "connection-lost")));
  sender.restore();
  await Promise.all(states.map((state) => untilStatus(state, "", "fresh")));
});

test("requests go from a page to the server, to another page, and to a program behind the server", async () => {
  const server = await serve();
  const [page, other] = [await visit(server), await visit(server)];
  const atServer = server.plexus.answer(Double, (value) => 2 * value);
  expect(await page.plexus.ask(Double, 1)).toBe(2);
  atServer.unsubscribe();

  const atPage = other.plexus.answer(Double, (value) => 20 * value);
  await atPage.ready;
  expect(await page.plexus.ask(Double, 1)).toBe(20);
  expect(await server.plexus.ask(Double, 2)).toBe(40);
  atPage.unsubscribe();

  const controller = quietPlexus();
  await wire(server.plexus, controller);
  await controller.answer(Double, (value) => 200 * value).ready;
  expect(await page.plexus.ask(Double, 1)).toBe(200);
  expect([...page.incidents, ...other.incidents]).toEqual([]);
});

test("pages ask each other through a server that does not know the type", async () => {
  const server = await serve();
  const [page, other] = [await visit(server), await visit(server)];
  await other.plexus.answer(Double, (value) => 2 * value).ready;
  expect(await page.plexus.ask(Double, 4)).toBe(8);
});

test("a reactant can await a request while its own queue is full", async () => {
  const server = await serve({ queue: { policy: "block" } });
  server.plexus.answer(Double, (value) => 2 * value);
  const page = await visit(server);
  const doubled: number[] = [];
  const handle = async (value: number): Promise<void> =>
    void doubled.push(await page.plexus.ask(Double, value));
  await page.plexus.react(Reading, handle, { queue: { limit: 1 } }).ready;
  for (const value of countTo(200)) await server.plexus.transmit(Reading, value);
  await until(() => expect(doubled).toEqual(countTo(200).map((value) => 2 * value)));
});

test("a slow page has a queue of its own, and is told what it missed", async () => {
  const server = await serve({ queue: { limit: 100 } });
  const [slow, fast] = [await visit(server), await visit(server)];
  const latch = makeLatch();
  const late: number[] = [];
  const handle = (bytes: Uint8Array): Promise<void> => {
    const value = Number(new TextDecoder().decode(bytes));
    return latch.opened.then(() => void late.push(value));
  };
  // The full handler of a pattern stops the connection.
  await slow.plexus.reactRaw("dev.>", handle, { queue: { limit: 1 } }).ready;
  const prompt = await collect(fast, Reading);
  for (const value of countTo(12_000)) {
    await server.plexus.transmit(Reading, value);
    if (value % 2_000 === 0) await until(() => expect(prompt.at(-1)).toBe(value));
  }
  await until(() => expect(prompt).toEqual(countTo(12_000)));
  latch.open();
  await until(() => expect(late.length + (slow.ganglion.stats().dropped.lost ?? 0)).toBe(12_000));
  expect(late.at(-1)).toBe(11_999);
  expect(late.length).toBeLessThan(10_000);
  expect([slow, fast].map(({ ganglion }) => ganglion.status.getSnapshot().gaps > 0)).toEqual([
    true,
    false,
  ]);
});

test("a page sees the network, with the other pages", async () => {
  const server = await serve();
  const [page, other] = [await visit(server), await visit(server)];
  await collect(other, Reading);
  using network = new Network(page.plexus);
  await until(() =>
    expect(network.nodes.map(({ name }) => name).sort()).toEqual(["page", "page", "server"]),
  );
});

test("the subscriptions of one page are not sent to the others", async () => {
  const server = await serve();
  await server.plexus.transmit(Level, 1);
  const quiet = await visit(server);
  const heard = vi.spyOn(quiet.plexus, "heard");
  await (await visit(server)).plexus.state(Level).ready;
  await server.plexus.flush();
  expect(heard).not.toHaveBeenCalled();
  await quiet.plexus.state(Level).ready;
  expect(heard).toHaveBeenCalled();
});
