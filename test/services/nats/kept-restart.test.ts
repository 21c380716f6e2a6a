/** Kept values with a stream, while programs and the server restart. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { Plexus } from "../../../src/plexus/plexus.ts";
import { StoreError } from "../../../src/util/errors.ts";
import { join, manage, streamName } from "./brewery.ts";
import { connect, startServer } from "./server.ts";
import { startStoredServer } from "./stored-streams.ts";

const brewery = new Namespace("dev.brewery");
const keep = ({ tank }) => tank;
const SetPoint = new Neuron("SetPoint", brewery, jsonCodec(), { keep, durable: true });
const Level = new Neuron("Level", brewery, jsonCodec(), { keep });
const Mode = new Neuron("Mode", brewery, jsonCodec(), { keep: true });

/** For a close that still has changes to send. */
const patiently = { lingerMs: 30_000 };

function plexusOf({ ganglion }) {
  const plexus = new Plexus({ ganglia: [ganglion] });
  const incidents = [];
  plexus.on("incident", (incident) => incidents.push(incident));
  onTestFinished(() => plexus.close());
  return Object.assign(plexus, { seen: incidents });
}
const program = async (server, options) => plexusOf(await join(server, {}, options));

async function stateIn(plexus, neuron) {
  const state = plexus.state(neuron);
  await state.ready;
  return state;
}

/** Runs `controller.js`, and records in `possible` which versions each tank may have now. */
function startController(server, round, possible) {
  const url = `nats://${server.address}?stream=${streamName}`;
  const file = fileURLToPath(new URL("controller.js", import.meta.url));
  const child = spawn(process.execPath, [file, url, `${round}`], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  const ended = once(child, "close");
  let count = 0;
  createInterface({ input: child.stdout }).on("line", (line) => {
    const [tank, version] = JSON.parse(line.slice(1));
    const isConfirmed = line.startsWith("!");
    possible.set(tank, isConfirmed ? [version] : [...(possible.get(tank) ?? [null]), version]);
    if (isConfirmed) count += 1;
  });
  const kill = async () => {
    child.kill("SIGKILL");
    await ended;
  };
  onTestFinished(kill);
  const confirms = async (more) => {
    const target = count + more;
    await expect.poll(() => count, { interval: 5 }).toBeGreaterThan(target);
  };
  return { kill, confirms };
}

test("when programs and the server are killed, nothing confirmed is lost or undone", async () => {
  const server = await startServer({ jetstream: true });
  const possible = new Map();
  const wrongIn = (state) =>
    [...possible].filter(([tank, all]) => !all.includes(state.entry(tank)?.value.version ?? null));
  const running = await stateIn(await program(server), SetPoint);
  for (const [round, signal] of ["SIGKILL", "SIGTERM", "SIGKILL"].entries()) {
    const controller = startController(server, round, possible);
    await controller.confirms(200);
    await server.stop(signal);
    await server.restart();
    await controller.confirms(200);
    await Promise.all([server.stop(signal), controller.kill()]);
    await server.restart();
    const plexus = await program(server);
    const state = await stateIn(plexus, SetPoint);
    expect(possible.size).toBe(40);
    expect(wrongIn(state)).toEqual([]);
    await plexus.close();
  }
  await expect.poll(() => wrongIn(running)).toEqual([]);
});

test("any program can withdraw a value that only the server has", async () => {
  const server = await startServer({ jetstream: true });
  const first = await program(server);
  for (const tank of ["A", "B"]) await first.transmit(SetPoint, { tank });
  await first.transmit(Mode, "night");
  await first.close(patiently);
  const panel = await program(server);
  const [points, mode] = [await stateIn(panel, SetPoint), await stateIn(panel, Mode)];
  expect(points.entry("A")).toMatchObject({
    isStored: true,
    stale: { reason: "restored" },
    sentAt: expect.any(Date),
  });
  expect(mode.entry()?.value).toBe("night");
  const second = await program(server);
  second.withdraw(SetPoint, "A");
  second.withdraw(Mode);
  await second.close(patiently);
  await expect.poll(() => [[...points.keys()], mode.size]).toEqual([["B"], 0]);
  const late = await program(server);
  expect([...(await stateIn(late, SetPoint)).keys()]).toEqual(["B"]);
  expect((await stateIn(late, Mode)).size).toBe(0);
  expect([first, panel, second, late].flatMap(({ seen }) => seen)).toEqual([]);
});

test.each([
  ["core NATS", {}],
  ["a stream", { stream: { name: streamName } }],
])("over %s, values are stale while the server is away", async (_, options) => {
  const server = await startServer({ jetstream: true });
  const sensor = plexusOf(await connect(server, options));
  await sensor.transmit(Level, { tank: "A" });
  const levels = await stateIn(plexusOf(await connect(server, options)), Level);
  await expect.poll(() => levels.entry("A")?.isStale).toBe(false);
  const reasons = [];
  levels.on("change", ({ stale }) => reasons.push(stale?.reason));
  await server.stop("SIGKILL");
  await expect.poll(() => reasons).toEqual(["connection-lost"]);
  await server.restart();
  await expect.poll(() => levels.entry("A")?.isStale).toBe(false);
});

test("without permission for the bucket, only durable values fail", async () => {
  const allow = ["dev.>", "$plexo.>", "$JS.API.>", "$JS.ACK.>"];
  const server = await startServer({
    jetstream: true,
    configuration: `authorization: { users: [
      { user: guest, password: a, permissions: { publish: { allow: ${JSON.stringify(allow)} } } }
    ] }`,
  });
  const guest = { user: "guest", password: "a" };
  const first = await program(server, guest);
  for (const mode of ["day", "night"]) await first.transmit(Mode, mode);
  await first.flush();
  await first.close();
  expect(first.seen).toMatchObject([{ kind: "store-failed", topic: Mode.name }]);
  const second = await program(server, guest);
  expect((await stateIn(second, Mode)).entry()).toMatchObject({ value: "night", isStored: true });
  await expect(second.transmit(SetPoint, { tank: "A" })).rejects.toThrow(StoreError);
  second.withdraw(Mode);
  await second.flush();
  second.withdraw(SetPoint, "A");
  const flushes = await Promise.allSettled([second.flush(), second.flush()]);
  expect(flushes.map(({ reason }) => reason?.name)).toEqual(["StoreError", "StoreError"]);
  await second.close();
});

test("programs without a kept type create no bucket", async () => {
  const server = await startServer({ jetstream: true });
  const [first, second] = [await program(server), await program(server)];
  const [Ping, Pong] = ["Ping", "Pong"].map((name) => new Neuron(name, brewery, jsonCodec()));
  const question = new Question(Ping, Pong);
  await first.answer(question, (count) => count + 1).ready;
  expect(await second.ask(question, 1)).toBe(2);
  await second.transmit(Pong, 1);
  await Promise.all([first.close(), second.close()]);
  const { streams } = await manage(server.address);
  expect(await streams.names().next()).toEqual([streamName]);
});

test("the last value that 0.2 has stored in a stream stays until a program replaces it", async () => {
  const { server } = await startStoredServer("0.2", "last-value");
  const first = await program(server);
  expect((await stateIn(first, Mode)).all()).toMatchObject([{ value: "night", isStored: true }]);
  await first.transmit(Mode, "new");
  await first.close(patiently);
  const mode = await stateIn(await program(server), Mode);
  expect(mode.all()).toMatchObject([{ value: "new", isStored: true }]);
});
