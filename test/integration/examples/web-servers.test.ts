import { once } from "node:events";
import { createServer } from "node:http";
import { createConnection } from "node:net";
import { pipeline } from "node:stream";
import { Plexus } from "plexo";
import { connect } from "plexo/client";
import { WebSocketGanglion } from "plexo/websocket";
import { WebSocketServerGanglion } from "plexo/websocket/server";
import { describe, expect, onTestFinished, test } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { Pour, Temperature } from "../../../examples/web/servers/types.ts";
import { freePort } from "../../support/free-port.ts";
import { needs } from "../../support/platform.ts";
import { RunningProgram } from "../../support/running-program.ts";

const patiently = { timeout: 60_000 };
const origin = "https://brewery.example";

async function start(name: string) {
  const port = String(await freePort());
  const program = new RunningProgram(`examples/web/servers/${name}`, [port], {
    BREWERY_PASSWORD: "hops",
  });
  onTestFinished(() => program.kill());
  const url = `ws://127.0.0.1:${port}/plexo`;
  await program.prints(url);
  return { program, url, site: `http://127.0.0.1:${port}` };
}

/** Connects a client through a proxy that adds the `headers` that a browser would send. */
async function openPage(url: string, headers: Record<string, string> = {}) {
  const { host, hostname, port, pathname } = new URL(url);
  const proxy = createServer().on("upgrade", (request, socket) => {
    const lines = Object.entries({ ...request.headers, host, ...headers }).map(
      ([name, value]) => `${name}: ${String(value)}\r\n`,
    );
    const upstream = createConnection(Number(port), hostname);
    upstream.write(`GET ${pathname} HTTP/1.1\r\n${lines.join("")}\r\n`);
    pipeline(socket, upstream, socket, () => {});
  });
  const proxyPort = await freePort();
  await once(proxy.listen(proxyPort, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  const client = connect(`ws://127.0.0.1:${proxyPort}`);
  client.on("incident", () => {});
  onTestFinished(() => client.close());
  return {
    client,
    state: () => client.status.getSnapshot().state,
    error: () => client.status.getSnapshot().error?.message,
  };
}

function connectPlexus(url: string) {
  const socket = new WebSocketGanglion({ url });
  const plexus = new Plexus({ ganglia: [socket] });
  plexus.on("incident", () => {});
  onTestFinished(() => plexus.close({ lingerMs: 0 }));
  return { state: () => socket.status.getSnapshot().state };
}

describe.each(["node-http", "express", "fastify"])("%s", (name) => {
  test("serves HTTP and state on one port", async () => {
    const { url, site } = await start(name);
    const { client } = await openPage(url, { origin: site });
    const temperatures = client.state(Temperature);
    await expect.poll(() => temperatures.entry("A")?.value.celsius, patiently).toBe(11.4);
    expect(await (await fetch(site)).text()).toBe("the brewery");
  });

  test("exits on Ctrl-C while a client is connected", needs("POSIX signals"), async () => {
    const { program, url } = await start(name);
    const { state } = await openPage(url);
    await expect.poll(state, patiently).toBe("connected");
    program.kill("SIGINT");
    await expect(program.ended).resolves.toEqual([url]);
  });
});

describe("cookie-login", () => {
  function logIn(site: string, password: string): Promise<Response> {
    const body = JSON.stringify({ name: "ann", password });
    const headers = { "content-type": "application/json" };
    return fetch(`${site}/login`, { method: "POST", headers, body });
  }

  async function cookieOf(site: string): Promise<string> {
    return (await logIn(site, "hops")).headers.get("set-cookie")?.split(";")[0] ?? "";
  }

  test("refuses a wrong password, a client without a cookie, and another origin", async () => {
    const { url, site } = await start("cookie-login");
    expect((await logIn(site, "malt")).status).toBe(401);
    const anonymous = await openPage(url, { origin });
    await expect.poll(anonymous.error, patiently).toContain("not authorized");
    const otherSite = await openPage(url, { origin: site, cookie: await cookieOf(site) });
    await expect.poll(otherSite.error, patiently).toContain("option origins");
  });

  test("knows who asks, and a logout ends only the connections of that login", async () => {
    const { url, site } = await start("cookie-login");
    const cookie = await cookieOf(site);
    const phone = await openPage(url, { origin, cookie });
    const laptop = await openPage(url, { origin, cookie: await cookieOf(site) });
    const pour = ({ client }: typeof phone) =>
      client.ask(Pour, { beer: "stout" }, { timeoutMs: 60_000 });
    expect(await pour(phone)).toBe("a stout for ann");

    await fetch(`${site}/logout`, { method: "POST", headers: { cookie } });
    await expect.poll(phone.state, patiently).toBe("refused");
    const reloaded = await openPage(url, { origin, cookie });
    await expect.poll(reloaded.error, patiently).toContain("not authorized");
    expect(await pour(laptop)).toBe("a stout for ann");
  });
});

describe("on an existing server", () => {
  async function attach() {
    const server = createServer();
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void server.close());
    const pages = new WebSocketServerGanglion({ server, path: "/plexo" });
    const plexus = new Plexus({ ganglia: [pages] });
    onTestFinished(() => plexus.close());
    return { server, plexus, url: pages.url };
  }

  test("another WebSocket endpoint works beside plexo, and after it", async () => {
    const { server, plexus, url } = await attach();
    const chat = new WebSocketServer({ noServer: true });
    server.on("upgrade", (request, socket, head) => {
      if (request.url !== "/chat") return;
      chat.handleUpgrade(request, socket, head, (peer) => {
        peer.on("message", (data) => peer.send(data));
      });
    });
    const chatter = new WebSocket(url.replace("/plexo", "/chat"));
    onTestFinished(() => chatter.terminate());
    await once(chatter, "open");
    await expect.poll(connectPlexus(url).state, patiently).toBe("connected");
    await plexus.close();
    chatter.send("still here");
    expect(String((await once(chatter, "message"))[0])).toBe("still here");
  });

  test.each(["plexus", "server"])("both close if the %s begins", async (first) => {
    const { server, plexus, url } = await attach();
    await expect.poll(connectPlexus(url).state, patiently).toBe("connected");
    if (first === "plexus") await plexus.close();
    const closed = once(server.close(), "close");
    await plexus.close();
    await expect(closed).resolves.toEqual([]);
  });
});
