/** The promises of a mesh about bursts, stalls, starts, names, keys and bad input, on loopback. */
// @module-tag long
import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { stringCodec } from "../../../src/codec/string.ts";
import type { Incident } from "../../../src/core/incident.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { MeshGanglion, type MeshOptions } from "../../../src/ganglion/mesh/index.ts";
import { BeaconSocket } from "../../../src/io/mesh/beacon-socket.ts";
import { encodeBeacon } from "../../../src/protocol/mesh/beacon.ts";
import { turn, until } from "../../../src/testing/until.ts";
import { BuiltPackage } from "../../support/built-package.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { openPlexus } from "../../support/joined.ts";
import { ownMesh } from "../../support/mesh-world.ts";
import { namespace } from "../../support/neurons.ts";
import { has } from "../../support/platform.ts";

const host = "127.0.0.1";
const Text = new Neuron("Text", namespace, stringCodec);
const Mode = new Neuron("Mode", namespace, stringCodec, { keep: true });

let built: BuiltPackage;
beforeAll(() => {
  built = new BuiltPackage();
});
afterAll(() => built.remove());

async function open(options: MeshOptions) {
  const mesh = new MeshGanglion(options);
  onTestFinished(() => mesh.close({ lingerMs: 0 }));
  const incidents: Incident[] = [];
  mesh.on("incident", (each) => void incidents.push(each));
  await mesh.opened;
  return { mesh, incidents, seed: { host, port: mesh.port } };
}

/** A member that notes the texts that it receives. */
async function reader(options: MeshOptions, work?: () => Promise<void> | undefined) {
  const member = await open(options);
  const got: string[] = [];
  member.mesh.react(Text, (text) => {
    got.push(text.trimEnd());
    return work?.();
  });
  return { ...member, got };
}

function program(name: string, act: string, more = ""): ChildProcess {
  const file = fileURLToPath(new URL("mesh-member.js", import.meta.url));
  const url = `mesh://${name}?interface=${host}&port=0${more}`;
  const child = spawn(process.execPath, [file, built.file("index.js"), url, act], {
    stdio: "inherit",
  });
  endWithUs(child);
  onTestFinished(() => void child.kill("SIGKILL"));
  return child;
}

const numbers = (count: number) => Array.from({ length: count }, (_, index) => String(index));

async function burst(mesh: MeshGanglion, count: number, byteCount: number): Promise<void> {
  for (const each of numbers(count)) await mesh.transmit(Text, each.padEnd(byteCount));
}

test("awaited bursts lose nothing, while both reactants are slow for longer than any timeout", async () => {
  const options = { ...ownMesh(), stallMs: 1_500, sendTimeoutMs: 2_000 };
  let fastFromMs = Number.POSITIVE_INFINITY;
  const work = () => (performance.now() < fastFromMs ? sleep(20) : undefined);
  const both = await Promise.all([reader(options, work), reader(options, work)]);
  await Promise.all(both.map(({ mesh }) => mesh.ready(Text)));
  fastFromMs = performance.now() + 3_000;
  await Promise.all(both.map(({ mesh }) => burst(mesh, 20_000, 1_000)));
  await Promise.all(both.map(({ mesh }) => mesh.flush()));
  for (const { got, incidents } of both) {
    expect(incidents.filter(({ kind }) => kind !== "slow-subscriber")).toEqual([]);
    await until("all have arrived", () => got.length === 20_000);
    expect(got).toEqual(numbers(20_000));
  }
});

test.skipIf(!has["POSIX signals"])(
  "a stopped peer delays the others once, and its drops are counted",
  async () => {
    const options = ownMesh();
    const child = program(options.name, "stay");
    const { got } = await reader(options);
    const { mesh, incidents } = await open({ ...options, stallMs: 1_000 });
    await mesh.ready(Text, { receivers: 2 });
    child.kill("SIGSTOP");
    const stoppedMs = performance.now();
    const waitsMs: number[] = [];
    let lastWholeMs = stoppedMs;
    for (const each of numbers(3_000)) {
      const startMs = performance.now();
      const hasDropped = mesh.stats().dropped["queue-full"] !== undefined;
      await mesh.transmit(Text, each.padEnd(10_000));
      waitsMs.push(performance.now() - startMs);
      if (!hasDropped) lastWholeMs = performance.now();
    }
    // Several waits can make up `stallMs`.
    expect(lastWholeMs - stoppedMs).toBeGreaterThan(900);
    // The heartbeat and `sendTimeoutMs` would end the wait after 10 s.
    expect(Math.max(...waitsMs)).toBeLessThan(9_000);
    await until("the other has all", () => got.length === 3_000);
    expect(got).toEqual(numbers(3_000));
    expect(mesh.stats().dropped["queue-full"]).toBeGreaterThan(0);
    expect(incidents.map(({ reason }) => reason)).toContain("queue-full");
  },
);

test("a killed program's state is stale by its connection, without a timeout", async () => {
  const options = ownMesh();
  const child = program(options.name, "stay");
  const state = openPlexus({ ganglia: [new MeshGanglion(options)] }).state(Mode);
  await until("the value is fresh", () => state.entry()?.isStale === false);
  child.kill("SIGKILL");
  await once(child, "exit");
  await until("it is stale", () => state.entry()?.isStale === true);
  expect(state.entry()?.stale?.reason).toBe("connection-lost");
});

test("a program that transmits and closes reaches all members, and exits like an unreferenced one", async () => {
  const options = ownMesh();
  const members = await Promise.all([1, 2, 3].map(() => reader(options)));
  const exits = ["send", "unref"].map((act) => once(program(options.name, act), "exit"));
  expect((await Promise.all(exits)).map(([code]) => code)).toEqual([0, 0]);
  expect(members.map(({ got }) => got)).toEqual([["hello"], ["hello"], ["hello"]]);
});

test("a silent seed does not use up the time to close", async () => {
  const options = ownMesh();
  const silent = createServer((socket) => socket.on("error", () => {}).resume()).listen(0, host);
  onTestFinished(() => void silent.close());
  await once(silent, "listening");
  const { port } = silent.address() as { port: number };
  const { got } = await reader(options);
  const { mesh, incidents } = await open({ ...options, peers: [{ host, port }] });
  await mesh.transmit(Text, "hello");
  await mesh.close({ lingerMs: 2_000 });
  expect([got, incidents]).toEqual([["hello"], []]);
});

test("other names and keys exchange nothing, and a key gives one incident", async () => {
  const options = { ...ownMesh(), groupKey: randomBytes(32) };
  const home = await reader(options);
  const strangerWith = (other: MeshOptions) => reader({ ...options, peers: [home.seed], ...other });
  const named = await strangerWith({ name: ownMesh().name });
  const keyed = await strangerWith({ groupKey: randomBytes(32) });
  const plain = await strangerWith({ groupKey: undefined });
  const friend = await strangerWith({});
  for (const { mesh } of [named, keyed, plain]) await mesh.transmit(Text, "stranger");
  await Promise.all([named, keyed, plain].map(({ mesh }) => mesh.flush()));
  for (const { mesh } of [home, friend]) await mesh.transmit(Text, "friend");
  await Promise.all([home, friend].map(({ mesh }) => mesh.flush()));
  const all = [home, friend, named, keyed, plain];
  expect(all.map(({ got }) => got)).toEqual([["friend"], ["friend"], [], [], []]);
  const refusalsOf = ({ incidents }: typeof home) =>
    incidents.filter(({ kind }) => kind !== "dropped").map(({ message }) => message);
  expect(home.mesh.name).toBe(`mesh://${options.name}`);
  expect(refusalsOf(named)).toEqual([]);
  expect(refusalsOf(plain)).toEqual([
    expect.stringContaining("has a key, and this program has none"),
  ]);
  expect(refusalsOf(keyed).sort()).toEqual([
    expect.stringContaining("has another key"),
    expect.stringContaining("has no key"),
  ]);
});

test("PLEXO_KEY names the key, and a missing file is an error", async () => {
  const folder = mkdtempSync(join(tmpdir(), "plexo-mesh-"));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  const [options, groupKey, path] = [ownMesh(), randomBytes(32), join(folder, "key")];
  vi.stubEnv("PLEXO_KEY", path);
  await expect(open(options)).rejects.toThrow(path);
  writeFileSync(path, groupKey.toString("hex"), { mode: 0o600 });
  const { got } = await reader({ ...options, groupKey });
  const { mesh } = await open(options);
  await mesh.ready(Text);
  await mesh.transmit(Text, "hello");
  await mesh.flush();
  expect(got).toEqual(["hello"]);
});

test.runIf(process.platform === "linux")(
  "a seed is judged by the address that the system reads, also in octal",
  async () => {
    const options = { ...ownMesh(), open: true, discovery: false };
    const { got, seed } = await reader(options);
    const { mesh } = await open({ ...options, peers: [{ ...seed, host: "0177.0.0.1" }] });
    await mesh.transmit(Text, "hello");
    await mesh.flush();
    expect(got).toEqual(["hello"]);
  },
);

test("a port that is in use gives a clear error", async () => {
  const { port } = (await open(ownMesh())).mesh;
  await expect(open({ ...ownMesh(), port })).rejects.toThrow(
    new RegExp(`${port}.*(in use|listens)`),
  );
});

/** Sends zeros in place of a beacon. Ten are too few to be refused. */
function badClient(port: number | undefined, byteCount = 10) {
  const socket = connect({ host, port: port ?? 0 }).on("error", () => {});
  socket.resume().write(new Uint8Array(byteCount));
  const closed = new Promise((resolve) => socket.on("close", resolve));
  const greeted = new Promise((resolve) => socket.once("data", resolve));
  return { closed, accepted: Promise.race([greeted, closed]) };
}

test("unfinished handshakes are bounded, and keep no member out", async () => {
  const options = { ...ownMesh(), discovery: false };
  const { mesh, got, seed } = await reader({ ...options, handshakeTimeoutMs: 600_000 });
  await Promise.all(numbers(200).map(() => badClient(seed.port).accepted));
  expect(mesh.stats().dropped.malformed).toBe(200 - 128);
  const friend = await open({ ...options, peers: [seed] });
  await friend.mesh.ready(Text);
  await friend.mesh.transmit(Text, "hello");
  await friend.mesh.flush();
  expect(got).toEqual(["hello"]);
});

test("a bad handshake counts once, also if it times out while a new one needs its slot", async () => {
  const handshakeTimeoutMs = 500;
  const options = { ...ownMesh(), discovery: false, handshakeTimeoutMs };
  const { mesh, incidents, seed } = await open(options);
  const clients = numbers(200).map((_, index) => badClient(seed.port, index < 20 ? 100 : 10));
  await Promise.all(clients.map(({ accepted }) => accepted));
  await setImmediate();
  clients.push(badClient(seed.port));
  await new Promise((resolve) => process.nextTick(resolve));
  // After this pause, the timeouts and the last connection are due in the same tick.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, handshakeTimeoutMs + 50);
  await Promise.all(clients.map(({ closed }) => closed));
  expect(mesh.stats().dropped.malformed).toBe(clients.length);
  expect(incidents.length).toBeLessThanOrEqual(20);
});

test("malformed and flooding beacons are bounded and counted", async () => {
  const options = ownMesh();
  // The flood goes to the member's own port, because other tests share the beacon port.
  let ownPort = 0;
  let foreignCount = 0;
  const listener = new BeaconSocket();
  const sender = createSocket("udp4");
  onTestFinished(() => listener.close().then(() => void sender.close()));
  await listener.open(true, (bytes, from) => {
    if (Buffer.from(bytes).includes(options.name)) ownPort = from.port;
    else foreignCount++;
  });
  const { mesh, incidents } = await open(options);
  await until("it has sent a beacon", () => ownPort > 0);
  let replyCount = 0;
  await once(sender.on("message", () => replyCount++).bind(0, host), "listening");
  const send = async (bytes: Uint8Array, count: number) => {
    sender.send(bytes, ownPort, host);
    if (count % 10 === 0) await turn();
  };
  const malformed = () => mesh.stats().dropped.malformed ?? 0;
  for (let count = 1; count <= 100; count++) await send(randomBytes(count), count);
  await until("all are counted", () => malformed() === 100);
  const query = { kind: "query", name: options.name, port: 0, tag: 0, ports: [] } as const;
  for (let count = 1; count <= 2_000; count++)
    await send(encodeBeacon({ ...query, id: randomBytes(8).toString("hex") }, undefined), count);
  await until("each is answered or counted", () => replyCount + malformed() >= 2_100);
  // The member also counts the queries of other tests that arrive during the flood.
  await until("none is counted twice", () => replyCount + malformed() <= 2_100 + foreignCount);
  expect(replyCount).toBeLessThan(2_000);
  expect(incidents.length).toBeLessThanOrEqual(20);
});
