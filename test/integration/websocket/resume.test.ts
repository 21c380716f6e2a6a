import { expect, test } from "vitest";
import { untilStatus } from "../../support/wired.ts";
import {
  collect,
  countTo,
  Double,
  Level,
  type Page,
  Reading,
  serve,
  until,
  visit,
} from "./site.ts";

function untilState({ ganglion }: Page, state: string): Promise<void> {
  return until(() => expect(ganglion.status.getSnapshot().state).toBe(state));
}

test("nothing is lost or repeated in either direction, however often the connection breaks", async () => {
  const server = await serve();
  const page = await visit(server);
  const [down, up] = [await collect(page, Reading), await collect(server, Reading)];
  const fromOthers = (values: number[], sign: number): number[] =>
    values.filter((each) => Math.sign(each) === sign).map((each) => Math.abs(each) - 1);
  for (const value of countTo(3_000)) {
    await server.plexus.transmit(Reading, value + 1);
    await page.plexus.transmit(Reading, -value - 1);
    if (value % 300 === 100) page.stall();
    if (value % 300 === 150) page.cut();
    if (value % 300 === 200) {
      await untilState(page, "reconnecting");
      page.restore();
      await untilState(page, "connected");
    }
  }
  await Promise.all([page.plexus.flush(), server.plexus.flush()]);
  expect([fromOthers(down, 1), fromOthers(up, -1)]).toEqual([countTo(3_000), countTo(3_000)]);
  expect(page.ganglion.status.getSnapshot().gaps).toBe(0);
  expect([server.ganglion.stats().dropped, page.ganglion.stats().dropped]).toEqual([{}, {}]);
});

test("both ends notice a connection that has gone silent", async () => {
  const server = await serve({ pingMs: 250 });
  const page = await visit(server);
  const readings = await collect(page, Reading);
  page.stall();
  await server.plexus.transmit(Reading, 1);
  await until(() => expect(readings).toEqual([1]));
  expect(page.incidents.map(({ message }) => message).join()).toContain("does not respond");
});

test("after a restart of the server, the page is told of the gap and its state heals", async () => {
  const before = await serve();
  await before.plexus.transmit(Level, 1);
  const page = await visit(before);
  const state = page.plexus.state(Level);
  await state.ready;
  page.cut();
  await before.plexus.close();
  await untilStatus(state, "", "connection-lost");
  await page.plexus.transmit(Reading, 7);

  const after = await serve();
  const readings = await collect(after, Reading);
  await after.plexus.transmit(Level, 2);
  page.restore(after);
  await until(() => expect(state.entry()).toMatchObject({ value: 2, isStale: false }));
  expect(page.ganglion.status.getSnapshot()).toMatchObject({ state: "connected", gaps: 1 });
  expect(readings).toEqual([7]);
});

test("the server forgets a page after resumeMs, and counts what it had queued", async () => {
  const server = await serve({ resumeMs: 1_000 });
  const page = await visit(server);
  const readings = await collect(page, Reading);
  page.cut();
  await server.plexus.transmit(Reading, 1);
  await until(() => expect(Object.values(server.ganglion.stats().dropped)).toEqual([1]));
  page.restore();
  await untilState(page, "connected");
  await server.plexus.transmit(Reading, 2);
  await until(() => expect(readings).toEqual([2]));
  expect(page.ganglion.status.getSnapshot().gaps).toBe(1);
});

test("subscriptions that changed while offline apply after the reconnect", async () => {
  const server = await serve();
  const page = await visit(server);
  const old = page.plexus.react(Level, () => {});
  await old.ready;
  page.cut();
  await untilState(page, "reconnecting");
  old.unsubscribe();
  const readings = await collect(page, Reading);
  page.restore();
  await server.plexus.ready(Reading);
  await server.plexus.transmit(Level, 1);
  await server.plexus.transmit(Reading, 2);
  await until(() => expect(readings).toEqual([2]));
  expect(page.ganglion.stats().received).toBe(1);
});

test("a request that timed out while offline does not run after the reconnect", async () => {
  const server = await serve();
  const asked: number[] = [];
  server.plexus.answer(Double, (value) => asked.push(value));
  const page = await visit(server);
  await page.plexus.ask(Double, 1);
  page.stall();
  await expect(page.plexus.ask(Double, 2, { timeoutMs: 200 })).rejects.toThrow("Double");
  page.cut();
  await untilState(page, "reconnecting");
  page.restore();
  await untilState(page, "connected");
  await page.plexus.ask(Double, 3);
  expect(asked).toEqual([1, 3]);
});

test("a request of a page that is offline names the connection", async () => {
  const page = await visit(await serve());
  page.cut();
  await untilState(page, "reconnecting");
  await expect(page.plexus.ask(Double, 1, { timeoutMs: 300 })).rejects.toThrow("ws://127.0.0.1");
});

test("a page that closes leaves no session and causes no incident", async () => {
  const server = await serve();
  const page = await visit(server);
  await collect(page, Reading);
  await server.plexus.transmit(Reading, 1);
  await page.plexus.close();
  await until(() => expect(server.ganglion.clients).toEqual([]));
  await server.plexus.transmit(Reading, 2);
  expect(server.ganglion.statsOf(Reading).queueDepth).toBe(0);
  expect(server.incidents).toEqual([]);
  expect(page.ganglion.status.getSnapshot().state).toBe("closed");
});

test("a client resumes before it has received anything, and before the server has noticed the break", async () => {
  const server = await serve();
  const page = await visit(server);
  const readings = await collect(page, Reading);
  for (const value of countTo(3)) {
    page.stall();
    await server.plexus.transmit(Reading, value);
    page.ganglion.reconnect();
    await until(() => expect(readings).toEqual(countTo(value + 1)));
  }
  expect([page.ganglion.status.getSnapshot().gaps, server.ganglion.clients.length]).toEqual([0, 1]);
});

test("a state is not complete while the clients of a restarted server may still return", async () => {
  const before = await serve();
  expect((await before.plexus.state(Level).ready).isComplete).toBe(true);
  const { port } = before.ganglion.address;
  await before.plexus.close();
  const server = await serve({ bind: { port } });
  const page = await visit(server);
  for (const { plexus } of [server, page])
    expect(await plexus.state(Level).ready).toEqual({ isComplete: false, missingCount: 0 });
});
