import { once } from "node:events";
import { createServer } from "node:http";
import { Plexus } from "plexo";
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

function connect(url: string, headers: Record<string, string> = {}) {
  const socket = new WebSocketGanglion({ url, headers });
  const plexus = new Plexus({ ganglia: [socket] });
  plexus.on("incident", () => {});
  onTestFinished(() => plexus.close({ lingerMs: 0 }));
  return { socket, plexus, state: () => socket.status.getSnapshot().state };
}

describe.each(["node-http", "express", "fastify"])("%s", (name) => {
  test("serves HTTP and state on one port", async () => {
    const { url, site } = await start(name);
    const temperatures = connect(url, { origin: site }).plexus.state(Temperature);
    await expect.poll(() => temperatures.get("A")?.celsius, patiently).toBe(11.4);
    expect(await (await fetch(site)).text()).toBe("the brewery");
  });

  test("exits on Ctrl-C while a client is connected", needs("POSIX signals"), async () => {
    const { program, url } = await start(name);
    const { state } = connect(url);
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
    await expect(connect(url, { origin }).socket.opened).rejects.toThrow("not authorized");
    const { socket } = connect(url, { origin: site, cookie: await cookieOf(site) });
    await expect
      .poll(() => socket.status.getSnapshot().error?.message, patiently)
      .toContain("option origins");
  });

  test("knows who asks, and a logout ends only the connections of that login", async () => {
    const { url, site } = await start("cookie-login");
    const cookie = await cookieOf(site);
    const phone = connect(url, { origin, cookie });
    const laptop = connect(url, { origin, cookie: await cookieOf(site) });
    const pour = async ({ plexus }: typeof phone) => {
      await plexus.ready(Pour.asked);
      return await plexus.ask(Pour, { beer: "stout" }, { timeoutMs: 60_000 });
    };
    expect(await pour(phone)).toBe("a stout for ann");

    await fetch(`${site}/logout`, { method: "POST", headers: { cookie } });
    await expect.poll(phone.state, patiently).toBe("refused");
    await expect(connect(url, { origin, cookie }).socket.opened).rejects.toThrow("not authorized");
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
    await expect.poll(connect(url).state, patiently).toBe("connected");
    await plexus.close();
    chatter.send("still here");
    expect(String((await once(chatter, "message"))[0])).toBe("still here");
  });

  test.each(["plexus", "server"])("both close if the %s begins", async (first) => {
    const { server, plexus, url } = await attach();
    await expect.poll(connect(url).state, patiently).toBe("connected");
    if (first === "plexus") await plexus.close();
    const closed = once(server.close(), "close");
    await plexus.close();
    await expect(closed).resolves.toEqual([]);
  });
});
