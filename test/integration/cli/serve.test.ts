/** `plexo serve` with real processes, and transports without a broker. */
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { get } from "node:https";
import { resolve } from "node:path";
import process from "node:process";
import { Neuron, NoAnswerError, openGanglion, Plexus, Question } from "plexo";
import { connect as connectClient } from "plexo/client";
import { jsonCodec } from "plexo/json";
import { Network } from "plexo/network";
import { openRecording } from "plexo/record";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { makeCertificates } from "../../services/nats/certificates.ts";
import { level, namespace, ping, startBrewery, valve } from "../../support/console/brewery.ts";
import { openNetwork, startProgram } from "../../support/console/network.ts";
import { startConsole } from "../../support/console/running-console.ts";
import { makeFolder, spawnServe, startServe } from "../../support/console/running-serve.ts";
import { freePort } from "../../support/free-port.ts";
import { needs } from "../../support/platform.ts";
import { Relay } from "../../support/relay.ts";

const Pinging = new Question(ping, new Neuron("Pong", namespace, jsonCodec(z.number())));

async function connect(url: string, token: string) {
  const plexus = new Plexus({
    ganglia: [await openGanglion(url as "ws://", { token })],
    lingerMs: 20,
  });
  plexus.on("incident", () => {});
  onTestFinished(() => plexus.close());
  return plexus;
}

async function levelsIn(path: string) {
  await using recording = await openRecording(path);
  const levels: number[] = [];
  for await (const event of recording.events({ topics: [level.name] }))
    if (event.kind === "message") levels.push(Number(Buffer.from(event.payload).toString()));
  return levels;
}

test("one port has the console, the gateway and WebSocket, and two networks are bridged", async () => {
  const [cellar, office, file] = [await openNetwork(), await openNetwork(), makeFolder()];
  const served = await startServe([
    cellar.via,
    office.via,
    "--log",
    file("log.mcap"),
    "--max-size",
    "1GB",
  ]);
  const brewery = await startBrewery(await cellar.program("cellar"));
  await brewery.seenBy(served);
  expect(served.origin).toMatch(/^http:\/\/127\.0\.0\.1:/);

  const programs = [await office.program("office"), await connect(served.socketUrl, served.token)];
  for (const [index, plexus] of programs.entries()) {
    const state = plexus.state(level);
    await expect.poll(() => state.entry()?.value).toBe(7);
    expect(await plexus.ask(Pinging, index)).toBe(index + 1);
  }
  expect(await served.json(`/ask/${ping.name}`, 2)).toBe(3);
  expect(await served.call("ask", { topic: ping.name, json: "3" })).toMatchObject({
    reply: { json: "4" },
  });
  expect(brewery.pings).toEqual([0, 1, 2, 3]);
  expect((await served.request(`/topics/${valve.name}`, { percent: 1 })).status).toBe(202);
  expect(
    await served.call("send", { topic: valve.name, json: '{"percent":2}' }),
  ).not.toHaveProperty("warnings");
  await expect.poll(() => brewery.valves).toEqual([{ percent: 1 }, { percent: 2 }]);

  const network = new Network(programs[0]);
  await expect.poll(() => network.nodes.map(({ name }) => name)).toContain("plexo serve");
  const parts = [/^multicast:/, /^multicast:/, "log", "websocket"];
  expect(await served.json("/health")).toEqual({
    isOk: true,
    parts: parts.map((name) => ({ name: expect.stringMatching(name), isOk: true })),
  });
  expect(await served.stop()).toBe(0);
  expect(await levelsIn(file("log.mcap"))).toEqual([7]);
  expect(String(served.command.stderr)).toBe("");
});

test("the log and the console have what is posted, sent in the page, or published by a client", async () => {
  const [{ via, program }, file] = [await openNetwork(), makeFolder()];
  const served = await startServe([via, "--log", file("log.mcap"), "--max-size", "1GB"]);
  const state = (await program("panel")).state(level);
  const shows = async (value: number) => {
    await expect.poll(() => state.entry()?.value).toBe(value);
    await expect
      .poll(() => served.json(`/state/${level.name}`))
      .toMatchObject({ entries: [{ value, isStale: false }] });
    await expect
      .poll(async () => (await served.call("messages", { topic: level.name, limit: 1 })).messages)
      .toMatchObject([{ content: { json: `${value}` } }]);
  };
  await expect
    .poll(async () => (await served.request(`/topics/${level.name}`, 1)).status)
    .toBe(202);
  await shows(1);
  await served.call("send", { topic: level.name, json: "2" });
  await shows(2);
  await (await connect(served.socketUrl, served.token)).transmit(level, 3);
  await shows(3);
  await served.stop();
  expect(await levelsIn(file("log.mcap"))).toEqual([1, 2, 3]);
});

test("clients that offer HTTP/2, as Java's does, or send HEAD get ordinary responses", async () => {
  const { via, program } = await openNetwork();
  const served = await startServe([via]);
  const brewery = await startBrewery(await program("cellar"));
  await brewery.seenBy(served);
  const headers = {
    authorization: `Bearer ${served.token}`,
    connection: "Upgrade, HTTP2-Settings",
    upgrade: "h2c",
    "http2-settings": "",
  };
  const statusOf = async (method: string, path: string, body?: string) => {
    const sent = request(served.origin + path, { method, headers }).end(body);
    const [response] = await once(sent, "response");
    return response.resume().statusCode;
  };
  expect(await statusOf("POST", `/topics/${valve.name}`, '{"percent":1}')).toBe(202);
  await expect.poll(() => brewery.valves).toEqual([{ percent: 1 }]);
  for (const method of ["GET", "HEAD"])
    for (const path of ["/", "/health", "/metrics", `/state/${level.name}`])
      expect(await statusOf(method, path), `${method} ${path}`).toBe(200);
  for (const path of ["/topics", "/events"])
    expect(await statusOf("HEAD", `${path}/${valve.name}?percent=2`)).toBe(405);
});

test("every route but the page's files needs a token, and the second token only reads", async () => {
  const [{ via, program }, file] = [await openNetwork(), makeFolder()];
  const served = await startServe([via, "--token-file", file("a"), "--read-token-file", file("b")]);
  const brewery = await startBrewery(await program("cellar"));
  const { reader } = served;
  await brewery.seenBy(reader);
  const reads = [
    "/health",
    "/topics",
    "/metrics",
    "/openapi.json",
    `/state/${level.name}`,
    `/events/${level.name}`,
  ];
  const writes = [
    [`/topics/${valve.name}`, { percent: 1 }],
    [`/ask/${ping.name}`, 1],
  ] as const;
  const stranger = served.as("x".repeat(32));
  for (const [path, body] of [
    ...reads.map((each) => [each]),
    ...writes,
    ["/api", []],
    ["/download", {}],
    ["/other"],
  ])
    expect([path, (await stranger.request(path, body)).status]).toEqual([path, 401]);
  expect(await (await fetch(served.origin)).text()).toContain("<html");
  for (const path of reads) {
    const response = await reader.request(path);
    expect([path, response.status]).toEqual([path, 200]);
    await response.body?.cancel();
  }
  for (const [path, body] of writes) expect((await reader.request(path, body)).status).toBe(403);
  expect(await reader.call("status", {})).toMatchObject({
    readOnlyReason: "this token is read-only",
  });
  for (const name of ["send", "ask"] as const)
    await expect(reader.call(name, { topic: ping.name, json: "1" })).rejects.toThrow("read-only");
  await expect(reader.call("withdraw", { topic: level.name })).rejects.toThrow("read-only");

  const tablet = await connect(served.socketUrl, reader.token);
  const state = tablet.state(level);
  await expect.poll(() => state.entry()?.value).toBe(7);
  await expect(tablet.transmit(valve, { percent: 1 })).rejects.toThrow("does not permit");
  await expect(tablet.ask(Pinging, 1)).rejects.toThrow("does not permit");
  await expect(connect(served.socketUrl, stranger.token)).rejects.toThrow("refused");
  expect([brewery.valves, brewery.pings]).toEqual([[], []]);
  for (const token of [served.token, reader.token])
    expect(String(served.command.stdout) + String(served.command.stderr)).not.toContain(token);
});

test.for([
  ["\n", "connected"],
  ["\r\n", "connected"],
  ["\nx", "refused"],
])("a client whose token is followed by %j is %s", async ([end, state]) => {
  const served = await startServe(["pubsub://127.0.0.1:0"]);

  await using client = connectClient(served.socketUrl, { token: `${served.token}${end}` });

  await expect.poll(() => client.status.getSnapshot().state).toBe(state);
});

test("a state that was incomplete at the start becomes complete", { tags: "long" }, async () => {
  const { via, program } = await openNetwork();
  await (await program("cellar")).transmit(level, 7);
  const served = await startServe([via]);
  await expect
    .poll(() => served.json(`/state/${level.name}`), { timeout: 30_000 })
    .toMatchObject({ isComplete: true, entries: [{ value: 7 }] });
});

test("any host name works, but no page of another site", async () => {
  const served = await startServe([(await openNetwork()).via]);
  const statusOf = (path: string, origin: string) =>
    new Promise((done) => {
      const headers = { host: "pi.local:5590", origin, authorization: `Bearer ${served.token}` };
      request(served.origin + path, { headers }, (response) =>
        done(response.resume().statusCode),
      ).end();
    });
  for (const path of ["/", "/topics"]) {
    expect(await statusOf(path, "https://pi.local:5590")).toBe(200);
    expect(await statusOf(path, "http://other.example")).toBe(403);
  }
});

test("the token and the history survive a crash", async () => {
  const [{ via, program }, file] = [await openNetwork(), makeFolder()];
  const args = [via, "--token-file", file("token"), "--log", file("log.mcap"), "--max-size", "1GB"];
  const first = await startServe(args);
  if (process.platform !== "win32") expect(statSync(file("token")).mode & 0o777).toBe(0o600);
  const cellar = await program("cellar");
  await (await startBrewery(cellar)).seenBy(first);
  await cellar.transmit(level, 8);
  await expect.poll(() => levelsIn(file("log.mcap"))).toEqual([7, 8]);
  first.command.child.kill("SIGKILL");
  await first.command.exitCode;
  const second = (await startServe(args)).as(first.token);
  await expect
    .poll(() => second.json(`/state/${level.name}`))
    .toMatchObject({ entries: [{ value: 8 }] });
  await cellar.transmit(level, 9);
  const shown = async () =>
    (await second.call("messages", { topic: level.name, limit: 9 })).messages.map(
      ({ content }) => content.json,
    );
  await expect.poll(shown).toEqual(["9", "8", "7"]);
});

test("the console keeps its token in a file too", async () => {
  const [{ via }, file] = [await openNetwork(), makeFolder()];
  writeFileSync(file("token"), "\uFEFFa+token/with=base64&more\r\n", { mode: 0o600 });
  const { origin, url } = await startConsole(["--via", via, "--token-file", file("token")]);
  const headers = { authorization: "Bearer a+token/with=base64&more" };
  expect((await fetch(`${origin}/api`, { method: "POST", headers, body: "[]" })).status).toBe(200);
  expect(url).toBe(`${origin}/`);
});

test("an open network gets only the topics of --topic from one with a key", async () => {
  const [open, other, file] = [await openNetwork(), await openNetwork(), makeFolder()];
  writeFileSync(file("key"), "ab".repeat(32), { mode: 0o600 });
  const keyed = `${other.via}&key=${file("key")}`;
  const served = await startServe([`${open.via}&open`, keyed, "--topic", valve.name]);
  const brewery = await startBrewery(await startProgram("cellar", keyed));
  await brewery.seenBy(served);
  const guest = await open.program("guest");
  const state = guest.state(level);
  await guest.ready(valve);
  await guest.transmit(valve, { percent: 1 });
  await expect.poll(() => brewery.valves).toEqual([{ percent: 1 }]);
  await expect(guest.ask(Pinging, 1, { timeoutMs: 2_000 })).rejects.toThrow(NoAnswerError);
  expect([state.entry()?.value, brewery.pings]).toEqual([undefined, []]);
  expect(String(served.command.stderr)).toContain(`carries only ${valve.name};`);
});

test("a full disk stops only the log, also at the start", { tags: "long" }, async (context) => {
  needs("Linux", context);
  const [cellar, office, file] = [await openNetwork(), await openNetwork(), makeFolder()];
  mkdirSync(file("disk"));
  const mount = () =>
    spawnSync("mount", ["-t", "tmpfs", "-o", "size=512k", "tmpfs", file("disk")]).status;
  context.skip(process.getuid() !== 0 || mount() !== 0, "needs root, to mount a small tmpfs");
  onTestFinished(() => void spawnSync("umount", ["--lazy", file("disk")]));
  expect(() => writeFileSync(file("disk/other"), Buffer.alloc(1e6))).toThrow("ENOSPC");
  const served = await startServe([
    cellar.via,
    office.via,
    "--log",
    file("disk/log.mcap"),
    "--max-size",
    "200kB",
  ]);
  const sender = await cellar.program("cellar");
  await sender.transmit(level, 1);
  const state = (await office.program("office")).state(level);
  await expect.poll(() => state.entry()?.value).toBe(1);
  const response = await served.request("/health");
  expect(response.status).toBe(503);
  const { parts } = await response.json();
  expect(parts.filter(({ isOk }) => !isOk)).toMatchObject([
    { name: "log", problem: /disk is full/ },
  ]);
  expect((await served.call("status", {})).fileProblem).toContain("disk is full");
  expect(String(served.command.stderr)).toContain("is full");
  expect(await (await served.request("/metrics")).text()).toContain(
    'plexo_serve_part_ok{part="log"} 0',
  );

  await sender.transmit(level, 1.5);
  await expect.poll(async () => (await served.call("status", {})).unloggedCount).toBeGreaterThan(0);

  rmSync(file("disk/other"));
  await expect
    .poll(() => sender.transmit(level, 2).then(() => served.json("/health")))
    .toMatchObject({ isOk: true });
  const { unloggedCount, fileProblem } = await served.call("status", {});
  expect(await served.stop()).toBe(0);
  expect(await levelsIn(file("disk/log.mcap"))).toContain(2);
  await using recording = await openRecording(file("disk/log.mcap"));
  const { lostCount } = recording.info;
  expect([unloggedCount, fileProblem]).toEqual([lostCount, expect.stringContaining("full disk")]);
});

test("the log goes on after its parts are deleted", { tags: "long" }, async (context) => {
  needs("Linux", context);
  const [{ via, program }, file] = [await openNetwork(), makeFolder()];
  const served = await startServe([via, "--log", file("log.mcap"), "--max-size", "1GB"]);
  const cellar = await program("cellar");
  await cellar.transmit(level, 1);
  await expect.poll(() => levelsIn(file("log.mcap"))).toEqual([1]);
  rmSync(file("log.part-000001.mcap"));
  await expect
    .poll(() => cellar.transmit(level, 2).then(() => levelsIn(file("log.mcap"))))
    .toContain(2);
  expect(await served.stop()).toBe(0);
  expect(served.command.stderr.lines).toEqual([expect.stringContaining("was deleted or moved")]);
});

test("it serves TLS, and names files that do not fit", async () => {
  const { via } = await openNetwork();
  using certificates = makeCertificates();
  const { certFile: cert, keyFile: key } = certificates.addressed;
  const ca = readFileSync(certificates.caFile, "utf8");
  const { origin, socketUrl, token } = await startServe([via, "--cert", cert, "--key", key]);
  const options = { ca, headers: { authorization: `Bearer ${token}` } };
  const [response] = await once(get(`${origin}/health`, options), "response");
  expect(response.resume().statusCode).toBe(200);
  await using socket = await openGanglion(socketUrl as "wss://", { token, ca });
  expect(socket.status.getSnapshot().state).toBe("connected");
  const swapped = spawnServe([via, "--cert", key, "--key", key]);
  expect(await swapped.exitCode).toBe(1);
  expect(String(swapped.stderr)).toContain("are not a certificate and its key");
});

test("a second copy ends before it joins the network", async () => {
  const [{ via }, port] = [await openNetwork(), `${await freePort()}`];
  await startServe([via, "--port", port]);
  const second = spawnServe([via, "--port", port]);
  expect(await second.exitCode).toBe(1);
  expect(String(second.stderr)).toMatch(/cannot listen on 127\.0\.0\.1:\d+.*in use/);
});

test.for([
  ["--log log.mcap", "--log needs a limit"],
  ["--max-size 1GB", "need --log"],
  ["--cert a.pem", "both --cert and --key"],
  ["--cert  --key ", "both --cert and --key"],
  ["--publish-by-get a.B.json", "needs --publish-token-file"],
  ["bogus:// --print-unit --token-file NEW", "unknown scheme"],
  [
    "mqtt://a:secret@127.0.0.1 --print-unit --token-file NEW",
    "mqtt://LOGIN@127.0.0.1 contains a login",
  ],
  ["http://127.0.0.1:0?bind", "gateway of its own"],
  ["--print-unit", "needs --token-file"],
  ["--topic a..b", "a..b"],
  ["--origin nonsense", "nonsense"],
  ["--token-file SHORT", "at least 16"],
  ["--token-file NEW --read-token-file NEW", "two tokens are the same"],
])("%s is refused", async ([words, text]) => {
  const [{ via }, file] = [await openNetwork(), makeFolder()];
  writeFileSync(file("SHORT"), "secret", { mode: 0o600 });
  const command = spawnServe([
    via,
    ...words.split(" ").map((each) => (/^[A-Z]+$/.test(each) ? file(each) : each)),
  ]);
  expect(await command.exitCode).toBe(2);
  expect(String(command.stderr)).toContain(text);
});

test("--print-unit quotes the arguments for systemd, and creates nothing", async (context) => {
  needs("Linux", context);
  const file = makeFolder();
  mkdirSync(file("my 100% cellar"));
  writeFileSync(file("key"), "ab".repeat(32), { mode: 0o600 });
  const args = [
    "mqtt://127.0.0.1?discover&prefix=a%20b",
    "--print-unit",
    "--token-file",
    "token",
    "--name",
    '$HOME "x" \\',
  ];
  const options = {
    cwd: file("my 100% cellar"),
    env: { PLEXO_KEY: "../key" },
    encoding: "utf8",
  } as const;
  const { stdout } = spawnSync(
    process.execPath,
    [resolve("dist/cli/main.js"), "serve", ...args],
    options,
  );
  // The program is quoted too if the path of the checkout needs that.
  const [, program, rest] = /^ExecStart=(?:"[^"]+"|\S+) ("[^"]+"|\S+) (.*\n)/m.exec(stdout);
  expect(program.replaceAll('"', "")).toMatch(/\/dist\/cli\/main\.js$/);
  expect(rest).toBe(
    'serve "mqtt://127.0.0.1?discover&prefix=a%%20b" --token-file token --name "$$HOME \\"x\\" \\\\"\n',
  );
  expect(stdout).toContain(`WorkingDirectory=${file("my 100%% cellar")}\n`);
  expect(stdout).toContain(`PLEXO_KEY=${file("key")}`);
  expect(() => readFileSync(file("my 100% cellar/token"))).toThrow("ENOENT");
  writeFileSync(file("plexo.service"), stdout);
  const verified = spawnSync("systemd-analyze", ["verify", file("plexo.service")], {
    encoding: "utf8",
  });
  context.skip(verified.error !== undefined, "the rest needs systemd-analyze");
  expect([verified.status, verified.stderr]).toEqual([0, ""]);
});

test("the first requests wait for the types of a program behind a slow link", async () => {
  const port = await freePort();
  const cellar = await startProgram("cellar", `pair://127.0.0.1:${port}?bind`);
  const received = [];
  cellar.react(valve, (value) => void received.push(value));
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port };
  relay.delayMs = 120;
  const served = await startServe([`pair://127.0.0.1:${relay.address.port}`]);
  const replies = await Promise.all(
    [1, "open"].map((percent) => served.request(`/topics/${valve.name}`, { percent })),
  );
  expect(replies.map(({ status }) => status)).toEqual([202, 422]);
  await expect.poll(() => received).toEqual([{ percent: 1 }]);
});
