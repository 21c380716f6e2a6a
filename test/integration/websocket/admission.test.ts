import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";
import { WebSocketGanglion } from "../../../src/ganglion/websocket/index.ts";
import { WebSocketServerGanglion } from "../../../src/ganglion/websocket/server.ts";
import { subprotocol } from "../../../src/protocol/websocket/handshake.ts";
import { makeLatch } from "../../../src/util/waiting/latch.ts";
import { rawClient } from "./raw-client.ts";
import { collect, countTo, Note, origin, type Page, Reading, serve, until, visit } from "./site.ts";

const statusOf = ({ ganglion }: Pick<Page, "ganglion">) => ganglion.status.getSnapshot();

/** The HTTP status of an upgrade. */
function upgrade(url: string, headers: Record<string, string>): Promise<number | undefined> {
  const socket = new WebSocket(url, subprotocol, { headers });
  socket.on("error", () => {});
  return new Promise<number | undefined>((resolve) => {
    socket.on("open", () => resolve(101));
    socket.on("unexpected-response", (_, { statusCode }) => resolve(statusCode));
  }).finally(() => socket.terminate());
}

test.each([
  [{ origin }, 101],
  [{}, 101],
  [{ origin: "http://localhost:5174" }, 403],
  [{ origin: "http://localhost" }, 403],
  [{ origin: "https://localhost:5173" }, 403],
  [{ origin: "http://localhost:5173.example.test" }, 403],
  [{ origin: "null" }, 403],
  [{ origin: "" }, 403],
  [{ host: "rebound.example.test" }, 403],
  [{ host: "rebound.example.test", origin }, 403],
  [{ "x-forwarded-for": "192.0.2.1" }, 403],
])("an upgrade with %o gets %i", async (headers, status) => {
  const server = await serve();
  expect(await upgrade(server.ganglion.url, headers)).toBe(status);
  expect(server.incidents.map(({ kind }) => kind)).toEqual(status === 403 ? ["peer-refused"] : []);
});

test("without origins, only pages of the server's own host and port connect", async () => {
  const { url } = (await serve({ origins: undefined })).ganglion;
  const rebound = { host: "rebound.example.test", origin: "http://rebound.example.test" };
  const statuses = [{ origin: url.replace("ws", "http") }, { origin }, rebound].map((each) =>
    upgrade(url, each),
  );
  expect(await Promise.all(statuses)).toEqual([101, 403, 403]);
});

test("hosts replaces the default list", async () => {
  const { url } = (await serve({ hosts: ["brewery.example.test:8443"], token: "t" })).ganglion;
  const hosts = ["Brewery.example.test:8443", "brewery.example.test", "127.0.0.1"];
  expect(await Promise.all(hosts.map((host) => upgrade(url, { host })))).toEqual([101, 403, 403]);
});

test.each(["*", "0.0.0.0", "::", "192.0.2.1", "brewery.example.test"])(
  "binding %s needs a token or authorize",
  (host) => {
    expect(() => new WebSocketServerGanglion({ bind: { host, port: 0 } })).toThrow("needs a token");
  },
);

test.each(["*", "localhost:5173", "http://*.example.test", "http://localhost:5173/app", "null"])(
  "%s is no origin",
  (given) => {
    expect(() => new WebSocketServerGanglion({ bind: { port: 0 }, origins: [given] })).toThrow(
      "origins",
    );
  },
);

test("a wrong token is refused for good, and a new one works after reconnect()", async () => {
  const server = await serve({ token: "right" });
  let token = "wrong";
  const page = await visit(server, { token: () => Promise.resolve(token) });
  expect(statusOf(page)).toMatchObject({
    state: "refused",
    error: { message: expect.stringContaining("the token is wrong") },
  });
  await expect(page.plexus.transmit(Note, "hello")).rejects.toThrow("the token is wrong");
  expect(statusOf(await visit(server)).error?.message).toContain("a token is required");
  token = "right";
  page.ganglion.reconnect();
  await until(() =>
    expect(statusOf(page)).toEqual({ state: "connected", gaps: 0, since: expect.any(Number) }),
  );
});

test("a client is retried after authorize has thrown, and does not learn the error", async () => {
  let count = 0;
  const authorize = (): object => {
    if (count++ === 0) throw new Error("the database password is wrong");
    return {};
  };
  const server = await serve({ authorize });
  const page = await visit(server);
  await until(() => expect(statusOf(page).state).toBe("connected"));
  expect(server.incidents[0]?.message).toContain("the database password is wrong");
  expect(page.incidents.map(({ message }) => message).join()).toMatch(
    /failed to authorize the client$/,
  );
});

test.each([true, { recieve: [">"] }, { send: ["a..b"] }])(
  "authorize must not return %o",
  async (result) => {
    const server = await serve({ authorize: () => result as never });
    const page = await visit(server);
    expect(statusOf(page).state).toBe("connecting");
    expect(server.incidents[0]?.message).toContain("authorize failed");
  },
);

test("a client that leaves while authorize runs gets no session", async () => {
  const [started, allowed] = [makeLatch(), makeLatch()];
  const authorize = (): Promise<object> => {
    started.open();
    return allowed.opened.then(() => ({}));
  };
  const server = await serve({ authorize });
  const client = new WebSocketGanglion({ url: server.ganglion.url });
  await started.opened;
  await client.close();
  allowed.open();
  await visit(server);
  await until(() => expect(server.ganglion.clients).toHaveLength(1));
});

test("a refused client stays out, and a guest's queue does not pass to a user", async () => {
  const login: { user?: string } = {};
  const server = await serve({ authorize: () => ({ ...login, receive: [Note] }) });
  const page = await visit(server);
  const notes = await collect(page, Note);
  page.cut();
  await until(() => expect(server.ganglion.clients).toEqual([]));
  await server.plexus.transmit(Note, "for the guest");
  login.user = "bob";
  page.restore();
  await until(() => expect(server.ganglion.clients[0]?.user).toBe("bob"));
  await server.plexus.transmit(Note, "for bob");
  server.ganglion.clients[0]?.refuse("logged out ✓".repeat(20));
  await until(() => expect(statusOf(page).error?.message).toContain("logged out"));
  expect([statusOf(page).state, notes]).toEqual(["refused", ["for bob"]]);
});

test("beyond clientsMax a client is told why, and gets in when another has left", async () => {
  const server = await serve({ clientsMax: 1 });
  const [first, second] = [await visit(server), await visit(server)];
  expect(statusOf(second).error?.message).toContain("too many clients (clientsMax)");
  first.cut();
  await until(() => expect(statusOf(second).state).toBe("connected"));
});

test("a client that sends too fast is told why, and loses nothing", async () => {
  const server = await serve({ messagesPerSecondMax: 200 });
  const readings = await collect(server, Reading);
  const page = await visit(server);
  for (const value of countTo(400)) await page.plexus.transmit(Reading, value);
  await page.plexus.flush();
  expect(readings).toEqual(countTo(400));
  expect(page.incidents[0]?.message).toContain("more than 200 messages a second");
});

test("a message beyond messageBytesMax is rejected by its sender, and ends a raw connection", async () => {
  const server = await serve({ messageBytesMax: 1_000 });
  const page = await visit(server);
  for (const { plexus } of [page, server]) {
    await expect(plexus.transmit(Note, "x".repeat(1_000))).rejects.toThrow("raise messageBytesMax");
  }
  const raw = await rawClient(server);
  raw.socket.send(new Uint8Array(200_000));
  expect((await raw.closed).code).toBe(1009);
  await until(() =>
    expect(server.incidents.at(-1)?.message).toContain("Max payload size exceeded"),
  );
});

test("a client with too many subscriptions is refused", async () => {
  const server = await serve({ subscriptionsMax: 1 });
  const page = await visit(server);
  await collect(page, Note);
  await collect(page, Reading);
  expect(statusOf(page)).toMatchObject({
    state: "refused",
    error: { message: expect.stringContaining("subscriptionsMax") },
  });
});

test.each([
  [Uint8Array.of(99)],
  [Uint8Array.of(6, 0, 0, 0)],
  [Uint8Array.of(1, 5, 0)],
  [Uint8Array.of(8, 1, 1)],
  ["text"],
])("the malformed frame %o ends only its own connection", async (frame) => {
  const server = await serve();
  const page = await visit(server);
  const raw = await rawClient(server);
  raw.socket.send(frame);
  expect((await raw.closed).code).toBe(4400);
  expect([statusOf(page).state, server.ganglion.clients.length]).toEqual(["connected", 1]);
});

test("ganglia share an HTTP server by path, and it survives resets and oversized handshakes", async () => {
  const http = createServer().listen(0, "127.0.0.1");
  await once(http, "listening");
  onTestFinished(() => void http.close());
  const [one, other] = [
    await serve({ bind: undefined, server: http, path: "/a" }),
    await serve({ bind: undefined, server: http, path: "/b" }),
  ];
  expect(() => new WebSocketServerGanglion({ server: http, path: "/a" })).toThrow(
    "another ganglion",
  );
  const { port } = http.address() as AddressInfo;
  const head = `Host: 127.0.0.1\r\nConnection: Upgrade\r\nSec-WebSocket-Protocol: ${subprotocol}\r\n`;
  for (const path of ["/a", "/c"]) {
    for (const filler of [
      "",
      countTo(2_001)
        .map((each) => `${each.toString(36)}:\r\n`)
        .join(""),
    ]) {
      const socket = connect(port, "127.0.0.1").on("error", () => {});
      await new Promise((done) =>
        socket.write(`GET ${path} HTTP/1.1\r\n${head}${filler}Upgrade: websocket\r\n\r\n`, done),
      );
      socket.resetAndDestroy();
    }
  }
  const urls = [one.ganglion.url, other.ganglion.url, `ws://127.0.0.1:${port}/c`];
  expect(await Promise.all(urls.map((url) => upgrade(url, {})))).toEqual([101, 101, 404]);
});

test("a client that is closed while it retries stays closed", async () => {
  const server = await serve();
  const page = await visit(server);
  page.cut();
  await until(() => expect(statusOf(page).state).toBe("reconnecting"));
  await page.plexus.close();
  page.restore();
  await visit(server);
  expect([statusOf(page).state, server.ganglion.clients.length]).toEqual(["closed", 1]);
});
