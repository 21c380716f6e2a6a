/** Python's formats against TypeScript's codecs, through `plexo serve`. */
import { randomUUID } from "node:crypto";
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { bytesCodec, Neuron, Plexus, Question, stringCodec } from "plexo";
import { cborCodec } from "plexo/cbor";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { PodpingHiveTransaction } from "../../../examples/podping/types.ts";
import { TestShell } from "../../support/cli/shell.ts";
import { startServe } from "../../support/console/running-serve.ts";
import { blockWith } from "../../support/manual.ts";
import { mosquittoAclOf, natsAuthorizationOf } from "../../support/permissions.ts";
import { startMosquitto } from "../mqtt/broker.ts";
import { startServer } from "../nats/server.ts";
import { openPython } from "./peer.ts";

const jpeg = new Uint8Array(readFileSync("examples/camera/bottle.jpg"));
const newMesh = () => `mesh://formats-${randomUUID().slice(0, 8)}?interface=127.0.0.1`;
const header = `
import json, queue, sys, time
from typing import Annotated
from pydantic import BaseModel
from plexo_connect import *
client = connect_blocking(sys.argv[1], token=sys.argv[2] or None)
`;

async function openSite(url = newMesh(), flags: string[] = [], options = {}) {
  const python = await openPython();
  const serve = await startServe([url, "--store", python.path("store"), ...flags], options);
  const plexus = await Plexus.open(url);
  const incidents: string[] = [];
  plexus.on("incident", ({ message }) => void incidents.push(message));
  onTestFinished(() => plexus.close());
  const start = (code: string) => python.start("-c", header + code, serve.socketUrl, serve.token);
  return { ...python, url, serve, plexus, incidents, start };
}

/** Python returns a message and a request unchanged, which TypeScript must find equal to its own. */
async function expectEcho(site, code: string, neuron: Neuron, value: unknown) {
  const { plexus, incidents } = site;
  const { namespace, codec } = neuron;
  const [Back, Ask] = ["Back", "Ask"].map((name) => new Neuron(name, namespace, codec));
  const { output } = site.start(`${code}
def like(name): return Neuron(name, ${JSON.stringify(namespace.path)}, Type.model, **options)
client.react(Type, lambda value: client.transmit(like("Back"), value)).ready()
client.answer(Question(like("Ask"), like("Back")), lambda value: value).ready()
print(Type.topic)
sys.stdin.read()`);
  const returned: unknown[] = [];
  await plexus.react(Back, (each) => void returned.push(each)).ready;
  await expect.poll(() => output).toEqual({ stdout: `${neuron.name}\n`, stderr: "" });
  await plexus.ready(neuron);
  await plexus.transmit(neuron, value);
  await expect.poll(() => [returned, incidents, output.stderr]).toEqual([[value], [], ""]);
  expect(await plexus.ask(new Question(Ask, Back), value)).toEqual(value);
}

const reading = z.object({
  tank: z.string(),
  celsius: z.number().meta({ unit: "°C" }),
  at: z.date(),
  jpeg: z.instanceof(Uint8Array),
});
const richModel = `
from datetime import datetime
class Reading(BaseModel):
    tank: str
    celsius: Annotated[float, Unit("°C")]
    at: datetime
    jpeg: bytes
`;
const richValue = { tank: "Bräu 🍺", celsius: 11, at: new Date(1_800_000_000_123), jpeg };
const msgpackRecipe = blockWith("docs/python.md", "import msgpack").replace(/^from brewery.*/m, "");

test.each([
  ["bytes", "model, options = bytes, {}", bytesCodec, jpeg],
  ["no bytes", "model, options = bytes, {}", bytesCodec, new Uint8Array(0)],
  ["text", 'model, options = str, {"codec": TextCodec()}', stringCodec, "\uFEFFa\tb\n🍺"],
  [
    "bytes inside JSON",
    "class Frame(BaseModel):\n    jpeg: Bytes\nmodel, options = Frame, {}",
    jsonCodec(z.object({ jpeg: z.base64() })),
    { jpeg: Buffer.from(jpeg).toString("base64") },
  ],
  [
    "MessagePack, with the manual's codec",
    `${richModel}${msgpackRecipe}\nmodel, options = Reading, {"codec": MessagePack(Reading)}`,
    msgpackCodec(reading),
    richValue,
  ],
  [
    "CBOR",
    `${richModel}
import cbor2
class Cbor:
    name = "cbor"
    def encode(self, value): return cbor2.dumps(value.model_dump())
    def decode(self, data): return Reading.model_validate(cbor2.loads(data))
model, options = Reading, {"codec": Cbor()}`,
    cborCodec(reading),
    richValue,
  ],
])("%s", async (_name, code, codec, value) => {
  const declared = `${code}\nType = Neuron("Item", "dev.formats", model, **options)`;
  await expectEcho(await openSite(), declared, new Neuron("Item", "dev.formats", codec), value);
});

test("podping's Cap'n Proto", async () => {
  const code = `
import capnp
Transaction = capnp.load(${JSON.stringify(resolve("examples/podping/podping.capnp"))}).PodpingHiveTransaction
class Capnp:
    name = "capnp"
    def encode(self, value): return Transaction.new_message(**value).to_bytes()
    def decode(self, data):
        with Transaction.from_bytes(data) as reader: return reader.to_dict()
options = {"codec": Capnp()}
Type = Neuron("PodpingHiveTransaction", "org.podcastindex.podping.hivewriter", dict, **options)`;
  const podping = {
    medium: 1,
    reason: 2,
    iris: ["https://a.example/ü"],
    timestampNs: 2n ** 63n,
    sessionId: 7n,
  };
  const value = { podpings: [podping], hiveTxId: "abc", hiveBlockNum: 9n };
  await expectEcho(await openSite(), code, PodpingHiveTransaction, value);
});

test("another unit is refused in MessagePack", async () => {
  const { plexus, incidents, start } = await openSite();
  const seen: unknown[] = [];
  await plexus.react(
    new Neuron("Item", "dev.formats", msgpackCodec(reading)),
    (each) => void seen.push(each),
  ).ready;
  await start(`${richModel.replace("°C", "°F")}${msgpackRecipe}
value = Reading(tank="A", celsius=68, at="2027-01-01T00:00:00Z", jpeg=b"")
client.transmit(Neuron("Item", "dev.formats", Reading, codec=MessagePack(Reading)), value)
client.flush()`).ended();
  await expect.poll(() => incidents.join()).toContain("°F");
  expect(seen).toEqual([]);
});

const plant = `syntax = "proto3";
package dev.formats;
import "google/protobuf/timestamp.proto";
import "google/protobuf/wrappers.proto";
enum Mode { OFF = 0; HEAT = 1; }
message Probe { double celsius = 1; }
message Tank {
  uint64 serial_id = 1;
  Mode mode = 2;
  google.protobuf.StringValue label = 3;
  map<string, Probe> probes = 4;
  google.protobuf.Timestamp at = 5;
}
${Array.from({ length: 400 }, (_, count) => `message Unrelated${count} { string ${"x".repeat(600)} = 1; }`).join("\n")}
`;
const tankIn = (codec, members) => ({ ...codec.decode(new Uint8Array(0)), ...members });

test.each([
  ["serial_id", "serialId", 2n ** 64n - 1n, "2**64 - 1"],
  ["mode", "mode", 1, "pb.HEAT"],
  ["label", "label", "A", "{'value': 'A'}"],
])(
  "%s is the key of Protocol Buffers' states, settings and requests",
  async (name, field, key, inPython) => {
    const { compile, plexus, serve, start, incidents } = await openSite();
    const codec = (await compile("plant", plant))("dev.formats.Tank");
    const typeOf = (typeName, options?) => new Neuron(typeName, "dev.formats", codec, options);
    const [Level, Limit] = [
      typeOf("Level", { keep: field }),
      typeOf("Limit", { keep: field, durable: true }),
    ];
    const [Mine, Yours] = ["Mine", "Yours"].map(
      (each) => new Question(typeOf(each), typeOf("Reply"), { key: field }),
    );
    const tank = tankIn(codec, { [field]: key });
    await plexus.answer(Mine, (request) => request, { keys: [`${key}`] }).ready;
    await plexus.transmit(typeOf("Given", { keep: field }), tank);
    const { output } = start(`
import plant_pb2 as pb
def type_of(name, **options): return Neuron(name, "dev.formats", pb.Tank, **options)
def question_of(name): return Question(type_of(name), type_of("Reply"), key="${name}")
tank = pb.Tank(${name}=${inPython})
given = client.state(type_of("Given", keep="${name}"))
next(each for each in given.changes() if each)
assert given.fresh("${key}") == tank
client.transmit(type_of("Level", keep="${name}"), tank)
client.transmit(type_of("Limit", keep="${name}", durable=True), tank)
assert client.ask(question_of("Mine"), tank) == tank
client.answer(question_of("Yours"), lambda request: request, keys=["${key}"]).ready()
print("ready")
sys.stdin.read()`);
    await expect.poll(() => output).toEqual({ stdout: "ready\n", stderr: "" });
    for (const type of [Level, Limit]) {
      const state = plexus.state(type);
      await expect.poll(() => state.fresh(`${key}`)).toEqual(tank);
      await expect
        .poll(() => serve.json(`/state/${type.name}`))
        .toMatchObject({ entries: [{ key: `${key}` }] });
    }
    expect(await plexus.ask(Yours, tank)).toEqual(tank);
    expect(incidents).toEqual([]);
  },
);

test("a nested field of another wire type is refused, also from a sender without a schema", async () => {
  const { compile, plexus, start } = await openSite();
  await compile("plant", plant);
  const codec = (await compile("other", plant.replace("double", "float")))("dev.formats.Tank");
  const { output } = start(`
import plant_pb2 as pb
client.react(Neuron("Tank", "dev.formats", pb.Tank), print).ready()
print("ready")
sys.stdin.read()`);
  await expect.poll(() => output.stdout).toBe("ready\n");
  const probes = { top: { $typeName: "dev.formats.Probe", celsius: 11 } };
  await plexus.transmitRaw("dev.formats.Tank.protobuf", codec.encode(tankIn(codec, { probes })));
  await expect.poll(() => output.stderr).toContain("payload refused at /probes/top/celsius");
  expect(output.stdout).toBe("ready\n");
});

test("Python refuses another Python program's renumbered field", async () => {
  const { compile, start } = await openSite();
  await compile("plant", plant);
  await compile("other", plant.replace("celsius = 1", "celsius = 2"));
  const { output } = start(`
import plant_pb2 as pb
client.react(Neuron("Tank", "dev.formats", pb.Tank), print).ready()
print("ready")
sys.stdin.read()`);
  await expect.poll(() => output.stdout).toBe("ready\n");
  await start(`
import other_pb2 as pb
client.transmit(Neuron("Tank", "dev.formats", pb.Tank), pb.Tank(probes={"top": {"celsius": 11}}))
client.flush()`).ended();
  await expect.poll(() => output.stderr).toMatch(/schema-mismatch.*celsius/);
  expect(output.stdout).toBe("ready\n");
});

test("the command reads Protocol Buffers from write_types, and from a running program", async () => {
  const { compile, path, start, url } = await openSite();
  const plexo = (...args) => new TestShell().run(...args);
  const write = async (proto: string) => {
    await compile("plant", proto);
    const program = start(`
import plant_pb2 as pb
from plexo_connect.shared_types import write_types
Tank = Neuron("Tank", "dev.formats", pb.Tank, keep="serial_id")
write_types("types.json", Tank, Neuron("Frame", "dev.formats", bytes), Neuron("Note", "dev.formats", str, codec=TextCodec()))
client.transmit(Tank, pb.Tank(serial_id=7))
client.flush()
print("sent")
sys.stdin.read()`);
    await expect.poll(() => program.output.stdout).toBe("sent\n");
  };
  const check = (...flags) =>
    plexo("check", path("types.json"), "--lock", path("lock.json"), ...flags);
  await write(plant);
  for (const source of [
    ["--types", path("types.json")],
    ["--via", url],
  ]) {
    const { stdout, stderr } = await plexo("types", ...source);
    expect([stdout, stderr]).toEqual([
      expect.stringMatching(/serialId: bigint.*protobufCodec.*keep: "serialId"/s),
      "",
    ]);
  }
  expect(await check("--update")).toMatchObject({ exitCode: 0 });
  await write(plant.replace("celsius = 1;", "celsius = 1; string note = 2;"));
  expect(await check()).toMatchObject({ exitCode: 0 });
  await write(plant.replace("celsius = 1;", "celsius = 2;"));
  expect(await check()).toMatchObject({ exitCode: 1, stdout: expect.stringContaining("celsius") });
});

test("a job in Protocol Buffers is stored, through a private server", async () => {
  const [python, nats] = [await openPython(), await startServer({ jetstream: true })];
  const url = `nats://${nats.address}?stream=PLANT`;
  const codec = (await python.compile("plant", plant))("dev.formats.Tank");
  const code = `
import plant_pb2 as pb
for _ in range(2):
    client.transmit(Neuron("Fill", "dev.formats", pb.Tank), pb.Tank(serial_id=7), confirm=True, idempotency_key="7")
client.transmit(Neuron("Fill", "dev.formats", pb.Tank), pb.Tank(serial_id=8), confirm=True)
client.close()`;
  await python.start("-c", header + code, url, "").ended();
  const [worker, done] = [await Plexus.open(`${url}&service=filler`), []];
  onTestFinished(() => worker.close());
  worker.react(
    new Neuron("Fill", "dev.formats", codec),
    ({ serialId }) => void done.push(serialId),
  );
  await expect.poll(() => done).toEqual([7n, 8n]);
});

test("a server without the library says what to install", async () => {
  const { path } = await openPython();
  for (const name of ["dist", "package.json"]) cpSync(name, path(name), { recursive: true });
  mkdirSync(path("node_modules"));
  for (const name of readdirSync("node_modules").filter((each) => each !== "@bufbuild"))
    symlinkSync(resolve("node_modules", name), path(`node_modules/${name}`));
  const { compile, start } = await openSite(newMesh(), [], {
    main: path("dist/cli/main.js"),
    env: { NODE_PATH: "" },
  });
  await compile("plant", plant);
  const lines = await start(`
import plant_pb2 as pb
Tank = Neuron("Tank", "dev.formats", pb.Tank)
for use in (lambda: client.react(Tank, print).ready(), lambda: (client.transmit(Tank, pb.Tank()), client.flush())):
    try: use()
    except RefusedError as error: print(error)`).ended();
  expect(lines).toEqual(Array(2).fill(expect.stringContaining("npm install @bufbuild/protobuf")));
});

test("a message beyond the server's limit raises at once, unless the limit is raised", async () => {
  const code = `
client.ready()
try: client.transmit(Neuron("Frame", "dev.formats", bytes), bytes(3_000_000))
except RefusedError as error: print(error.code, error)
client.close()`;
  expect(await (await openSite()).start(code).ended()).toEqual([
    expect.stringMatching(/^limit .*dev.formats.Frame.bytes has 3000000 bytes.*--message-max/),
  ]);
  const small = await openSite();
  const { output } = small.start(`
client.react(Neuron("Frame", "dev.formats", bytes), len).ready()
print("ready")
sys.stdin.read()`);
  await expect.poll(() => output.stdout).toBe("ready\n");
  await small.plexus.ready("dev.formats.Frame.bytes");
  await small.plexus.transmitRaw("dev.formats.Frame.bytes", new Uint8Array(3_000_000));
  await expect.poll(() => output.stderr).toMatch(/3000000 bytes.*--message-max/);
  const [{ plexus, start, url }, sizes] = [await openSite(newMesh(), ["--message-max", "4MB"]), []];
  await plexus.react(
    new Neuron("Frame", "dev.formats", bytesCodec),
    ({ length }) => void sizes.push(length),
  ).ready;
  await start(code).ended();
  await (await openPython()).start("-c", header + code, url, "").ended();
  await expect.poll(() => sizes).toEqual([3_000_000, 3_000_000]);
});

test.each(["NATS", "MQTT"])("flush raises for each message that %s denies", async (name) => {
  const users = { sensor: { sends: ["dev.formats.Open.json"] } };
  const python = await openPython();
  writeFileSync(python.path("password"), "test", { mode: 0o600 });
  const broker =
    name === "NATS"
      ? `nats://${(await startServer({ configuration: natsAuthorizationOf(users, () => "test") })).address}`
      : (await startMosquitto({ users: { sensor: "test" }, acl: mosquittoAclOf(users) })).url;
  const code = `
for name in ("Open", "Shut", "Open", "Shut"):
    client.transmit(Neuron(name, "dev.formats", int), 1)
    try: print(client.flush())
    except RefusedError as error: print(error)`;
  const url = `${broker}?user=sensor&passwordFile=${python.path("password")}`;
  const serve = await startServe([url, "--store", python.path("store")]);
  await expect
    .poll(() => serve.json("/health"))
    .not.toMatchObject({ parts: [{ problem: expect.stringContaining("waiting") }] });
  const denied = expect.stringMatching(/denies messages of dev.formats.Shut.json.*permissions/);
  for (const login of [
    [url, ""],
    [serve.socketUrl, serve.token],
  ]) {
    const lines = await python.start("-c", header + code, ...login).ended();
    expect(lines).toEqual(["None", denied, "None", denied]);
  }
  const save = `
try: client.transmit(Neuron("Shut", "dev.formats", int, keep=True, durable=True), 1)
except RefusedError as error: print(error)`;
  const saver = python.start("-c", header + save, serve.socketUrl, serve.token);
  expect(await saver.ended()).toEqual([denied]);
});

test("a private server on a broker finds a running subscriber at its first message", async () => {
  const [python, url] = [await openPython(), `nats://${(await startServer()).address}`];
  const plexus = await Plexus.open(url);
  onTestFinished(() => plexus.close());
  const state = plexus.state(new Neuron("Level", "dev.formats", jsonCodec(), { keep: "tank" }));
  await state.ready;
  const code = `
Level = Neuron("Level", "dev.formats", dict, keep="tank")
client.ready()
time.sleep(1)  # Subscribers repeat their subscriptions when a server connects.
for tank in "AB": client.transmit(Level, {"tank": tank})
client.withdraw(Level, "A")
client.flush()
time.sleep(1)
client.close()`;
  await python.start("-c", header + code, url, "").ended();
  await expect
    .poll(() => [...state.entries()])
    .toMatchObject([{ key: "B", stale: { reason: "closed" } }]);
});
