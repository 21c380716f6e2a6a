/** Who may use the HTTP gateway, and the gateway of `plexo bridge`. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openGanglion } from "plexo";
import { serveHttp } from "plexo/http";
import { expect, onTestFinished, test } from "vitest";
import { TestShell } from "../../support/cli/shell.ts";
import { freePort } from "../../support/free-port.ts";
import { Bubble, clientOf, openSite, Pour, plexusOf, Temperature } from "./site.ts";

const bearer = (token) => ({ headers: { authorization: `Bearer ${token}` } });

test("without a token, only direct requests of this machine's programs and listed pages pass", async () => {
  const { program, call } = await openSite({ origins: ["http://localhost:5173"] });
  const got = [];
  await program.react(Bubble, ({ count }) => void got.push(count)).ready;
  const post = (headers, count = 0) => call(`/topics/${Bubble.name}`, { body: { count }, headers });
  for (const headers of [
    { origin: "https://other.example" },
    { origin: "null" },
    { host: "rebound.example" },
    { "sec-fetch-site": "cross-site" },
    { "sec-fetch-site": "same-site" },
    { "x-forwarded-for": "10.0.0.1" },
  ]) {
    const { status, headers: given } = await post(headers);
    expect([headers, status, given["access-control-allow-origin"]]).toEqual([
      headers,
      403,
      undefined,
    ]);
  }
  const headers = { origin: "http://localhost:5173", "sec-fetch-site": "cross-site" };
  expect(await call(`/topics/${Bubble.name}`, { method: "OPTIONS", headers })).toMatchObject({
    status: 204,
    headers: { "access-control-allow-origin": headers.origin },
  });
  await post(headers, 1);
  await expect.poll(() => got).toEqual([1]);
});

test("the permissions of `authorize` apply to every route", async () => {
  const authorize = (_, token) => token === "tablet" && { receive: [Bubble] };
  const { program, call } = await openSite({ authorize });
  await program.transmit(Temperature, { tank: "A", degrees: 1 });
  await program.react(Bubble, () => {}).ready;
  await program.answer(Pour, () => ({ left: 0 })).ready;
  expect(await call("/topics")).toMatchObject({
    status: 401,
    headers: { "www-authenticate": "Bearer" },
  });
  const tablet = bearer("tablet");
  expect((await call("/topics", tablet)).json).toMatchObject([
    { topic: Bubble.name, subscribers: [] },
  ]);
  expect((await call("/metrics", tablet)).text).not.toMatch(/Temperature|Pour/);
  for (const [path, body] of [
    [`/topics/${Bubble.name}`, { count: 1 }],
    [`/ask/${Pour.asked.name}`, { litres: 1 }],
    [`/state/${Temperature.name}`],
    [`/events/${Temperature.name}`],
    ["/state/dev.brewery.Unknown.json"],
    ["/topics?token=tablet"],
  ])
    expect([path, (await call(path, { ...tablet, body })).status]).toEqual([path, 403]);
});

test("requests beyond the rate are refused, and wrong tokens do not use it up", async () => {
  const { call } = await openSite({ token: "right", requestsPerSecondMax: 1 });
  for (let count = 0; count < 3; count++) await call("/metrics", bearer("wrong"));
  expect((await call("/metrics", bearer("right"))).status).toBe(200);
  await expect.poll(async () => (await call("/metrics", bearer("right"))).json?.status).toBe(429);
});

test.for([
  ["http://127.0.0.1:0", /add \?bind/],
  ["http://*:0?bind", /needs a token/],
  ["http://127.0.0.1:0/api?bind", /write it as/],
  ["http://127.0.0.1:0?bind&token=secret", /^(?!.*secret).*write tokenFile/],
  ["https://127.0.0.1:0?bind", /cert=FILE/],
  ["http://127.0.0.1:0?bind&staleAfter=soon", /write a duration/],
  [`http://127.0.0.1:0?bind&publishByGet=${Bubble.name}`, /needs a token for only that topic/],
])("%s is refused", async ([url, text]) => {
  await expect(serveHttp(plexusOf("gateway"), url)).rejects.toThrow(text);
});

test("`plexo bridge` serves its topics, and a device publishes by GET with its own token", async () => {
  const folder = mkdtempSync(join(tmpdir(), "plexo-http-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const fileOf = (name, text) => (
    writeFileSync(join(folder, name), text, { mode: 0o600 }), encodeURIComponent(join(folder, name))
  );
  const [admin, probe, tap] = ["admin", "probe", "tap"].map((name) => name.padEnd(16, "0"));
  const tokens = `tokenFile=${fileOf("all", `${admin}\n`)}&publishTokenFile=${fileOf("devices", `\ufeff${Temperature.name} ${probe}\r\n${Pour.asked.name}\t${tap}\r\n`)}`;
  const pair = await openGanglion("pair://127.0.0.1:0?bind");
  const program = plexusOf("cellar", [pair]);
  const state = program.state(Temperature);
  program.react(Bubble, () => {});
  program.answer(Pour, () => ({ left: 0 }));
  const { url, call } = clientOf(`http://127.0.0.1:${await freePort()}`);
  const shell = new TestShell();
  const gateway = `${url}?bind&${tokens}&publishByGet=${Temperature.name}`;
  const ended = shell.run(
    "bridge",
    gateway,
    `pair://127.0.0.1:${pair.address.port}`,
    "--ignore",
    Bubble.name,
  );
  const get = (query, options) =>
    call(`/topics/${Temperature.name}?tank=A&degrees=${query}`, options);
  await expect.poll(() => get(`4.5&token=${probe}`).then(({ status }) => status, String)).toBe(202);
  const refusals = [
    await get("1"),
    await get(`2&token=${admin}`),
    await get("3", bearer(admin)),
    await get(`4&token=${tap}`),
    await call(`/state/${Temperature.name}`, bearer(probe)),
    await call(`/ask/${Pour.asked.name}`, { ...bearer(tap), body: { litres: 1 } }),
    await call(`/topics/${Bubble.name}`, { ...bearer(admin), body: { count: 1 } }),
  ];
  expect(refusals.map(({ status }) => status)).toEqual([401, 403, 403, 403, 403, 403, 404]);
  await expect.poll(() => state.entry("A")?.value).toEqual({ tank: "A", degrees: 4.5 });
  shell.interrupt();
  const { exitCode, stderr } = await ended;
  expect([exitCode, stderr]).toEqual([0, expect.stringContaining(`between ${url} and pair:`)]);
  expect(stderr).not.toMatch(/admin|probe|tap/);
});

test("a token in a mistyped URL is not reported", async () => {
  const { plexus, call } = await openSite();
  await call(`/topics/${Bubble.name}&token=s3cret`, { body: {} });
  expect(plexus.reports).toEqual([expect.stringMatching(/Bubble\.json&token=… /)]);
});
