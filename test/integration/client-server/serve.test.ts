/** Clients of `plexo serve`, across an upgrade. */

import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import { Neuron, openGanglion, Plexus } from "plexo";
import { openRecording } from "plexo/record";
import { expect, onTestFinished, test } from "vitest";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { needs } from "../../support/platform.ts";
import { brewery, Celsius, Fahrenheit, Note, reading, schemaOf, session, Wire } from "./wire.ts";

const Setpoint = new Neuron("Setpoint", brewery, Celsius.codec, { keep: "tank" });

test("after a restart with lost acks, the log has each reading once, at its time", async () => {
  needs("POSIX signals");
  const file = makeFolder();
  writeFileSync(file("tokens"), `${Celsius.name} token-of-the-sensor\n`, { mode: 0o600 });
  const start = () =>
    startServe([
      "pair://127.0.0.1:0?bind",
      "--log",
      file("log.mcap"),
      "--max-size",
      "1GB",
      "--store",
      file("store"),
      "--publish-token-file",
      file("tokens"),
    ]);
  // More than the queue of the pair holds, which has no peer.
  const count = 3_000;
  // One reading a minute, until now.
  const timeOf = (
    (endMs) => (seq: number) =>
      endMs - (count - seq) * 60_000
  )(Date.now());
  const send = (wire: Wire, op: string, seq: number) =>
    wire.send({ op, type: 1, seq, ageMs: Date.now() - timeOf(seq) }, reading("A", seq));

  const first = await start();
  const page = await Wire.connect(first.socketUrl, { token: first.token });
  await page.command({ op: "subscribe", type: page.declare(Celsius) });
  await page.publish(page.declare(Setpoint, { isDurable: true }), reading("A", 7));
  const before = await Wire.connect(first.socketUrl, { token: "token-of-the-sensor", session });
  before.declare(Celsius);
  before.socket.pause();
  for (let seq = 1; seq <= 200; seq++) send(before, "publish", seq);
  await page.line({ op: "message" });
  first.command.child.kill("SIGTERM");
  for (let seq = 201; seq <= 400; seq++) send(before, "publish", seq);
  expect(await first.command.exitCode).toBe(0);

  const second = await start();
  const after = await Wire.connect(second.socketUrl, { token: "token-of-the-sensor", session });
  const settled = Number(after.lines[0]["seq"]);
  before.socket.resume();
  expect(await before.closed).toBe(1001);
  expect(before.all({ op: "ack" }).at(-1)).toMatchObject({ seq: settled });
  after.declare(Celsius);
  send(after, "restore", settled);
  const reloaded = await Wire.connect(second.socketUrl, { token: second.token });
  for (const each of [Celsius, Setpoint])
    reloaded.start({ op: "state", type: reloaded.declare(each) });
  await reloaded.line({ text: reading("A", settled), name: "client (client)" });
  expect(await reloaded.line({ id: 4, op: "entry" })).toMatchObject({ text: reading("A", 7) });
  for (let seq = settled + 1; seq <= count; seq++) send(after, "publish", seq);
  after.seq = count;
  expect(await after.publish(after.declare(Note), "1")).toMatchObject({ code: "forbidden" });
  const durable = after.declare(Celsius, { isDurable: true });
  expect(await after.publish(durable, reading("A", 0))).toMatchObject({ code: "forbidden" });
  const ask = { op: "ask", type: 1, replyType: 2, timeoutMs: 1 };
  expect(await after.command(ask, reading("A", 0))).toMatchObject({ code: "forbidden" });
  second.command.child.kill("SIGTERM");
  await second.command.exitCode;

  await using recording = await openRecording(file("log.mcap"));
  const logged: unknown[] = [];
  for await (const event of recording.events({ topics: [Celsius.name] })) {
    if (event.kind === "loss") logged.push(event);
    if (event.kind !== "message" || event.role !== "message") continue;
    const minute = Math.round((event.timeMs - (event.ageMs ?? 0) - timeOf(0)) / 60_000);
    logged.push([Celsius.codec.decode(event.payload).value, minute]);
  }
  expect(logged).toEqual(Array.from({ length: count }, (_, index) => [index + 1, index + 1]));
});

function writeTypes(path: string): void {
  const urlOf = (name: string) =>
    JSON.stringify(pathToFileURL(createRequire(import.meta.url).resolve(name)));
  writeFileSync(
    path,
    `import { Namespace, Neuron } from ${urlOf("plexo")};
    import { jsonCodec } from ${urlOf("plexo/json")};
    import * as z from ${urlOf("zod")};
    const codec = jsonCodec(z.object({ tank: z.string(), value: z.number().max(30).meta({ unit: "°C" }) }));
    export const Setpoint = new Neuron("Setpoint", new Namespace("dev.brewery"), codec, { keep: "tank", durable: true });
    export const Level = new Neuron("Level", "dev.brewery", codec, { keep: "tank", staleAfterMs: 1 });`,
  );
}

test("a declared durable type holds for every client, and a refused value replaces nothing", async () => {
  const file = makeFolder();
  writeTypes(file("types.mjs"));
  writeFileSync(file("tokens"), `${Setpoint.name} token-of-the-dial\n`, { mode: 0o600 });
  const files = ["--types", file("types.mjs"), "--publish-token-file", file("tokens")];
  const served = await startServe(["pair://127.0.0.1:0?bind", ...files, "--store", file("store")]);
  const dial = await Wire.connect(served.socketUrl, { token: "token-of-the-dial" });
  const type = dial.declare(Setpoint);
  await dial.publish(type, reading("A", 12));
  await dial.publish(dial.declare(Setpoint, { keep: undefined }), reading("B", 12));
  await dial.publish(type, reading("C", 12), { key: "A" });
  const inFahrenheit = dial.declare(Setpoint, { schema: schemaOf(Fahrenheit) });
  expect([
    await dial.publish(type, reading("A", 120)),
    await dial.publish(inFahrenheit, reading("A", 20)),
    await dial.publish(type, undefined, { op: "withdraw", key: "A" }),
  ]).toMatchObject([
    { code: "payload", message: expect.stringContaining("/value") },
    { code: "payload", message: expect.stringContaining("°F") },
    { code: "forbidden" },
  ]);
  const page = await Wire.connect(served.socketUrl, { token: served.token });
  const keyless = page.declare(Setpoint, { keep: true });
  expect(await page.publish(keyless, undefined, { op: "withdraw", key: "" })).toMatchObject({
    message: expect.stringContaining("nothing was withdrawn"),
  });
  for (const tank of "ABC")
    await expect
      .poll(() => served.json(`/state/${Setpoint.name}/${tank}`))
      .toMatchObject({
        value: { tank, value: 12 },
        isStale: false,
        senderName: "plexo serve (store)",
      });
});

test("the console judges the present values by the declared types", async () => {
  const file = makeFolder();
  writeTypes(file("types.mjs"));
  const files = ["--types", file("types.mjs"), "--store", file("store")];
  const { socketUrl, token, call } = await startServe(["pair://127.0.0.1:0?bind", ...files]);
  const cases = [
    ["A", "Setpoint", Celsius, 12, undefined],
    ["B", "Setpoint", Celsius, 120, "unreadable"],
    ["C", "Setpoint", Fahrenheit, 20, "mismatch"],
    ["D", "Level", Celsius, 12, "expired"],
  ] as const;
  for (const [key, name, { codec }, value, reason] of cases) {
    const program = new Plexus({ ganglia: [await openGanglion(socketUrl, { token })] });
    onTestFinished(() => program.close({ lingerMs: 0 }));
    const type = new Neuron(name, brewery, codec, { keep: "tank" });
    await program.transmit(type, { tank: key, value });
    const row = { topic: type.name, key };
    const read = async () => ({
      cards: (await call("values", { ...row, limit: 1 })).entries.map(({ stale }) => stale?.reason),
      tone: (await call("rows", { rows: [row] }))[0].tone,
    });
    await expect.poll(read).toEqual({ cards: [reason], tone: reason ? "stale" : "value" });
    const readPaused = async () => {
      const { nowMs: atMs } = await call("status", {});
      return (await call("values", { ...row, atMs, limit: 1 })).entries[0].stale?.reason;
    };
    await expect.poll(readPaused).toBe(reason);
  }
  await expect
    .poll(() => call("overview", { search: "", onlyProblems: true, limit: 9, selected: [] }))
    .toMatchObject({ cards: ["B", "C", "D"].map((key) => ({ rows: [{ key }] })) });
  // The form is in °C, so it must not start from the value in °F.
  const { example } = await call("type", { topic: Setpoint.name, key: "C" });
  expect(JSON.parse(example).value).toBe(0);
});
