/** Who may do what with the console's server, over real HTTP. */
import { once } from "node:events";
import { type IncomingMessage, type OutgoingHttpHeaders, request } from "node:http";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { describe, expect, onTestFinished, test } from "vitest";
import { ping, startBrewery, valve } from "../../support/console/brewery.ts";
import { openNetwork } from "../../support/console/network.ts";
import { type RunningConsole, startConsole } from "../../support/console/running-console.ts";

interface Request {
  readonly method?: string;
  readonly path?: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string;
}

const statusCall = '[{"name":"status","input":{}}]';

/** By default a valid call. Unlike `fetch`, it sends any host, origin and path unchanged. */
async function send({ origin, token }: RunningConsole, given: Request = {}) {
  const { method = "POST", path = "/api", body = method === "POST" ? statusCall : "" } = given;
  const headers = { authorization: `Bearer ${token}`, ...given.headers };
  const sent = request(origin, { method, path, headers, agent: false }).end(body);
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  return { status: response.statusCode, headers: response.headers, body: await text(response) };
}

async function start(...args: string[]) {
  return await startConsole(["--via", (await openNetwork()).via, ...args]);
}

test("the API needs the token of this start, in its header", async () => {
  const [server, other] = await Promise.all([start(), start()]);
  const { token } = server;
  expect(token).toMatch(/^[\w-]{32}$/);
  expect((await send(server)).status).toBe(200);
  for (const wrong of ["", other.token, token.slice(0, -1), `${token}a`]) {
    const headers = { authorization: `Bearer ${wrong}`, cookie: `token=${token}` };
    expect((await send(server, { path: `/api?token=${token}`, headers })).status).toBe(401);
  }
  const page = await send(server, { method: "GET", path: "/", headers: { authorization: "" } });
  expect(page.status).toBe(200);
  expect(JSON.stringify(page)).not.toContain(token);
});

test("another origin or host is refused even with the token", async () => {
  const server = await start();
  const { port } = new URL(server.origin);
  const statusWith = async (headers: OutgoingHttpHeaders) =>
    (await send(server, { headers })).status;
  expect(await statusWith({ origin: server.origin })).toBe(200);
  // As through an SSH tunnel.
  expect(await statusWith({ host: "localhost:8000", origin: "http://localhost:8000" })).toBe(200);
  const origins = ["null", "", "http://127.0.0.1", "http://127.0.0.1:1", `${server.origin}0`];
  for (const origin of [...origins, `http://localhost:${port}`, "https://shop.example"]) {
    expect([origin, await statusWith({ origin })]).toEqual([origin, 403]);
  }
  for (const name of ["shop.example", "localhost.shop.example", "127.0.0.1.shop.example"]) {
    const headers = { host: `${name}:${port}`, origin: `http://${name}:${port}` };
    expect([name, await statusWith(headers)]).toEqual([name, 403]);
    expect((await send(server, { method: "GET", path: "/", headers })).status).toBe(403);
  }
});

test("every response forbids framing, sniffing and foreign code, and has no CORS or cookie", async () => {
  const server = await start();
  const preflight = { origin: "https://shop.example", "access-control-request-method": "POST" };
  const requests: Request[] = [
    {},
    { method: "GET", path: "/" },
    { method: "GET", path: "/missing" },
    { method: "OPTIONS", headers: preflight },
  ];
  for (const each of requests) {
    const { headers } = await send(server, each);
    expect(headers).toMatchObject({
      "x-frame-options": "DENY",
      "x-content-type-options": "nosniff",
      "referrer-policy": "no-referrer",
      "cache-control": "no-store",
    });
    const policy = headers["content-security-policy"];
    expect(policy).toMatch(/^default-src 'none'; script-src 'self';.*frame-ancestors 'none'/);
    expect(policy).not.toMatch(/unsafe|\*|http/);
    expect(Object.keys(headers).join()).not.toMatch(/access-control|cookie/);
  }
});

test("only the page's files are served", async () => {
  const server = await start();
  const get = (path: string) => send(server, { method: "GET", path });
  expect((await get("/main.js?1")).headers["content-type"]).toMatch(/^text\/javascript/);
  expect((await get("/style.css")).headers["content-type"]).toMatch(/^text\/css/);
  const paths = ["/../server.js", "/..%2fserver.js", "/..\\server.js", "//", "/%", "/constructor"];
  for (const path of paths) expect([path, (await get(path)).status]).toEqual([path, 404]);
  expect((await get("/api")).status).toBe(405);
  expect((await send(server, { path: "/" })).status).toBe(405);
});

test("a malformed or oversized request gets its reason", async () => {
  const server = await start();
  const cases = [
    ["", 400, "not JSON"],
    ["{}", 400, "an array of calls"],
    [
      JSON.stringify(Array.from({ length: 65 }, () => ({ name: "status", input: {} }))),
      413,
      "65 calls",
    ],
    [statusCall.padEnd(1024 * 1024 + 1), 413, "1048577 bytes"],
  ] as const;
  for (const [body, status, reason] of cases) {
    expect(await send(server, { body })).toMatchObject({
      status,
      body: expect.stringContaining(reason),
    });
  }
});

test("an invalid call fails alone, and names the member", async () => {
  const server = await start();
  const topic = "a.B.json";
  const cases = [
    [null, "name of a call"],
    [{ name: "constructor", input: {} }, "name of a call"],
    [{ name: "status" }, "must be an object"],
    [{ name: "status", input: { extra: 1 } }, "unknown member extra"],
    [{ name: "tree", input: { search: 1 } }, "search must be"],
    [
      { name: "rows", input: { rows: Array.from({ length: 201 }, () => ({ topic })) } },
      "rows must be",
    ],
    [{ name: "rows", input: { rows: [{ topic, key: 1 }] } }, "rows must be"],
    [{ name: "type", input: { topic, atMs: "now" } }, "atMs must be"],
    [{ name: "values", input: { topic, limit: 1e9 } }, "limit must be"],
    [{ name: "messages", input: { topic, limit: 0.5 } }, "limit must be"],
    [{ name: "plot", input: { topic, field: "", bucketCount: 0 } }, "bucketCount must be"],
    [{ name: "timeline", input: { bucketCount: 1e9 } }, "bucketCount must be"],
    [{ name: "why", input: {} }, "topic must be"],
    [{ name: "send", input: { topic, json: {} } }, "json must be"],
  ] as const;
  const body = JSON.stringify([...cases.map(([call]) => call), { name: "status", input: {} }]);
  expect(JSON.parse((await send(server, { body })).body)).toEqual([
    ...cases.map(([, reason]) => ({ error: expect.stringContaining(reason) })),
    { output: expect.objectContaining({ typeCount: 0 }) },
  ]);
});

test("idle and broken connections neither end the console nor delay Ctrl-C", async () => {
  const server = await start();
  const head = `POST /api HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer ${server.token}\r\n`;
  const beginnings = [
    "",
    "\u0000\u0001 not HTTP\r\n\r\n",
    head,
    `${head}content-length: 100\r\n\r\n[`,
    `${head}transfer-encoding: chunked\r\n\r\nzz\r\n`,
    `${head}connection: upgrade\r\nupgrade: websocket\r\n\r\n`,
    `${head}content-length: ${statusCall.length}\r\n\r\n${statusCall}`,
  ];
  for (const isReset of [true, false]) {
    for (const bytes of beginnings) {
      const socket = connect(Number(new URL(server.origin).port), "127.0.0.1");
      socket.on("error", () => {});
      onTestFinished(() => void socket.destroy());
      await new Promise((resolve) => socket.write(bytes, resolve));
      expect((await send(server)).status).toBe(200);
      if (isReset) socket.resetAndDestroy();
    }
  }
  expect((await send(server)).status).toBe(200);
  expect(String(server.command.stderr)).toBe("");
  if (process.platform !== "win32") expect(await server.stop()).toBe(0);
});

describe("read-only", () => {
  test.each([
    [["--read-only"], "--read-only"],
    [["--host", "0.0.0.0"], "--allow-remote-writes"],
  ])("with %j the server refuses commands", async (args, reason) => {
    const { via, program } = await openNetwork();
    const brewery = await startBrewery(await program("cellar"));
    const [server, writable] = await Promise.all([
      startConsole(["--via", via, ...args]),
      startConsole(["--via", via, "--host", "0.0.0.0", "--allow-remote-writes"]),
    ]);
    await Promise.all([server, writable].map((each) => brewery.seenBy(each)));
    expect((await server.call("status", {})).readOnlyReason).toContain(reason);
    const json = '{"percent":1}';
    await expect(server.call("send", { topic: valve.name, json })).rejects.toThrow(reason);
    await expect(server.call("ask", { topic: ping.name, json: "1" })).rejects.toThrow(reason);

    expect(String(writable.command.stderr)).toContain("not encrypted");
    await writable.call("send", { topic: valve.name, json: '{"percent":2}' });
    await expect.poll(() => brewery.valves).toEqual([{ percent: 2 }]);
    expect(brewery.pings).toEqual([]);
  });
});
