/** A login ends and is renewed, by each way that takes `authorize`. */
import { connect } from "plexo/client";
import { serveHttp } from "plexo/http";
import { WebSocketGanglion } from "plexo/websocket";
import { WebSocketServerGanglion } from "plexo/websocket/server";
import { expect, onTestFinished, test, vi } from "vitest";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { quietPlexus } from "../../support/wired.ts";
import { collect, SetTarget, serve, Temperature, Tick, visit } from "./site.ts";

const hourMs = 3_600_000;
const everything = { send: [">"], receive: [">"], answer: [">"] };

/** A token is the time at which it expires. */
function makeLogins() {
  const tokens: string[] = [];
  return {
    tokens,
    token: () => `${Date.now() + hourMs}`,
    authorize: (_, token) => {
      tokens.push(token);
      return { ...everything, user: "ann", expiresAt: new Date(Number(token)) };
    },
    expire: () => {
      const now = Date.now;
      vi.spyOn(Date, "now").mockImplementation(() => now() + hourMs);
    },
  };
}

test("at the expiry, a client gets a new token, and an old one is refused", async () => {
  const { tokens, token, authorize, expire } = makeLogins();
  const url = `ws://127.0.0.1:${(await serve({ authorize })).address.port}`;
  const clients = [connect(url, { token }), connect(url, { token: token() })];
  for (const client of clients) {
    client.on("incident", () => {});
    onTestFinished(() => client.close());
  }
  const states = () => [tokens.length, ...clients.map(({ status }) => status.getSnapshot().state)];
  await expect.poll(states).toEqual([2, "connected", "connected"]);
  expire();
  await expect.poll(states).toEqual([4, "connected", "refused"]);
});

test.each(["asks", "answers"])(
  "reauthorize grants a key, and the request that a client %s finishes",
  async (role) => {
    const keys = ["A"];
    const authorize = () => ({ ...everything, receive: [{ type: Temperature, keys }] });
    const site = await serve({ authorize, types: [Temperature] });
    const { client, relay } = await visit(site);
    for (const tank of ["A", "B"]) await site.plexus.transmit(Temperature, { tank, celsius: 9 });
    const state = client.state(Temperature);
    await state.ready;
    expect(state.entry("B")).toBeUndefined();
    const [requester, responder] = role === "asks" ? [client, site.plexus] : [site.plexus, client];
    const [started, gate] = [makeLatch(), makeLatch()];
    await responder.answer(SetTarget, () => (started.open(), gate.opened.then(() => "set"))).ready;
    const reply = requester.ask(SetTarget, { tank: "A", celsius: 7 });
    await started.opened;
    keys.push("B");
    site.clients.clients[0].reauthorize();
    const late = client.ask(SetTarget, { tank: "A", celsius: 8 });
    await relay.holdFrom("isRepeatable").then((release) => release());
    gate.open();
    expect(await Promise.all([reply, late])).toEqual(["set", "set"]);
    await expect.poll(() => state.entry("B")).toBeDefined();
  },
);

test("a plexus resumes its session with the new token", async () => {
  const { tokens, token, authorize, expire } = makeLogins();
  const pages = new WebSocketServerGanglion({ bind: { host: "127.0.0.1", port: 0 }, authorize });
  const server = quietPlexus({ ganglia: [pages] });
  await pages.opened;
  const page = quietPlexus({ ganglia: [new WebSocketGanglion({ url: pages.url, token })] });
  const ticks = await collect(page, Tick);
  expire();
  await expect.poll(() => [tokens.length, pages.clients.length]).toEqual([2, 1]);
  pages.clients[0].reauthorize();
  await server.transmit(Tick, 1);
  await expect.poll(() => [tokens.length, ticks]).toEqual([3, [1]]);
});

test("an event stream ends at the expiry, and its token gets 401", async () => {
  const { token, authorize, expire } = makeLogins();
  const plexus = quietPlexus();
  const gateway = await serveHttp(plexus, "http://127.0.0.1:0?bind", { authorize, types: [Tick] });
  onTestFinished(() => gateway.close());
  const headers = { authorization: `Bearer ${token()}` };
  const open = () => fetch(`${gateway.url}/events/${Tick.name}`, { headers });
  const stream = await open();
  expire();
  await plexus.transmit(Tick, 1);
  expect(await stream.text()).not.toContain("event: message");
  expect([stream.status, (await open()).status]).toEqual([200, 401]);
});

/** Like a cache that notices the expiry late. */
function makeLateToken() {
  const expired = ["1", "1"];
  return () => expired.pop() ?? `${Date.now() + hourMs}`;
}

test("a token function is retried after an expired login, but not after other refusals", async () => {
  const { authorize } = makeLogins();
  const site = await serve({ authorize: (_, token) => token !== "banned" && authorize(_, token) });
  const url = `ws://127.0.0.1:${site.address.port}`;
  const clients = [makeLateToken(), () => "banned"].map((token) => connect(url, { token }));
  for (const client of clients) {
    client.on("incident", () => {});
    onTestFinished(() => client.close());
  }
  const states = () => clients.map(({ status }) => status.getSnapshot().state);
  await expect.poll(states).toEqual(["connected", "refused"]);
  site.clients.clients[0].refuse("the login has expired");
  await expect.poll(states).toEqual(["refused", "refused"]);
});

test("the status is refused until the token function has a valid token", async () => {
  const { tokens, authorize } = makeLogins();
  const site = await serve({ authorize });
  let token = "1";
  const client = connect(`ws://127.0.0.1:${site.address.port}`, { token: () => token });
  client.on("incident", () => {});
  onTestFinished(() => client.close());
  await expect.poll(() => tokens.length).toBeGreaterThan(1);
  expect(client.status.getSnapshot().state).toBe("refused");
  token = `${Date.now() + hourMs}`;
  await expect.poll(() => client.status.getSnapshot().state).toBe("connected");
});

test("a plexus retries its token function after an expired login", async () => {
  const { tokens, authorize } = makeLogins();
  const pages = new WebSocketServerGanglion({ bind: { host: "127.0.0.1", port: 0 }, authorize });
  quietPlexus({ ganglia: [pages] });
  await pages.opened;
  quietPlexus({ ganglia: [new WebSocketGanglion({ url: pages.url, token: makeLateToken() })] });
  await expect.poll(() => [tokens.length, pages.clients.length]).toEqual([3, 1]);
});
