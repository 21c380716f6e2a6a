/** What a client has queued during an outage is sent only as the same user. */
import { expect, test } from "vitest";
import * as sockets from "../websocket/site.ts";
import * as clients from "./site.ts";

const { Tick } = clients;

/** The two kinds of client, with the same members. */
const ways = {
  "plexo/client": {
    serve: clients.serve,
    async visit(site) {
      const { client, relay, incidents } = await clients.visit(site);
      const moveTo = (target) => void (relay.target = target?.address);
      return { sender: client, connection: client, relay, incidents, moveTo };
    },
  },
  "a plexus": {
    serve: sockets.serve,
    async visit(site) {
      const { plexus, ganglion, relay, incidents } = await sockets.visit(site);
      const moveTo = (target) => void (relay.target = target?.ganglion.address);
      return { sender: plexus, connection: ganglion, relay, incidents, moveTo };
    },
  },
};

/** Queues a message as `first`, and reconnects as `next` to a restarted server. */
async function reconnect(way, first, next) {
  const { serve, visit } = ways[way];
  const login = { user: first };
  const authorize = () => ({ user: login.user, send: [Tick] });
  const [before, after] = [await serve({ authorize }), await serve({ authorize })];
  const ticks = await clients.collect(after.plexus, Tick);
  const page = await visit(before);
  const state = () => page.connection.status.getSnapshot().state;
  page.moveTo(undefined);
  page.relay.cut();
  await expect.poll(state).toBe("reconnecting");
  await page.sender.transmit(Tick, 1);
  login.user = next;
  page.moveTo(after);
  await expect.poll(state).not.toBe("reconnecting");
  return { ...page, login, state, ticks };
}

for (const way of Object.keys(ways)) {
  test.each([
    ["ann", "bob"],
    ["ann", undefined],
    [
      { id: 1, name: "Ann" },
      { id: 2, name: "Ann" },
    ],
    [
      { name: "ann", roles: [] },
      { name: "bob", roles: [] },
    ],
    [{ role: "brewer" }, { role: "driver" }],
  ])(`the queue of ${way} waits for %j, and is not sent as %j`, async (first, next) => {
    const { connection, incidents, login, state, ticks } = await reconnect(way, first, next);
    expect([state(), ticks]).toEqual(["refused", []]);
    expect(incidents.at(-1).message).toContain("another user");
    login.user = first;
    connection.reconnect();
    await expect.poll(() => ticks).toEqual([1]);
  });

  test.each([
    ["ann", "ann"],
    [undefined, "ann"],
    [
      { id: 1, tanks: ["A"] },
      { id: 1, tanks: ["B"] },
    ],
    [
      { sub: "ann", exp: 1 },
      { sub: "ann", exp: 2 },
    ],
    [
      { name: "ann", roles: [] },
      { name: "ann", roles: ["brewer"] },
    ],
  ])(`the queue of ${way} passes from %j to %j`, async (first, next) => {
    const { ticks } = await reconnect(way, first, next);
    await expect.poll(() => ticks).toEqual([1]);
  });
}
