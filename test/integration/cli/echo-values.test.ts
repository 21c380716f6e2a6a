import { Buffer } from "node:buffer";
import { create } from "@bufbuild/protobuf";
import { Namespace, Neuron, Plexus, type PlexusOptions } from "plexo";
import { avroCodec } from "plexo/avro";
import { capnpCodec } from "plexo/capnp";
import { cborCodec } from "plexo/cbor";
import { compressedCodec } from "plexo/compressed";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { Network } from "plexo/network";
import { protobufCodec } from "plexo/protobuf";
import { PubSubGanglion } from "plexo/pubsub";
import { afterEach, beforeAll, expect, test } from "vitest";
import { Place } from "../../support/capnp/specimen.capnp.ts";
import { linesOf, TestShell } from "../../support/cli/shell.ts";
import { ignoreSchemasInMessages } from "../../support/missing-schemas.ts";
import { readingSchema } from "../../support/protobuf/shared-imports.ts";
import { Colour, SpecimenSchema } from "../../support/protobuf/specimen_pb.ts";

const brewery = new Namespace("dev.brewery");
const open: Plexus[] = [];

beforeAll(async () => {
  // Loads what a look needs: echo waits a second for a schema, and here both ends are one process.
  const plexus = new Plexus();
  await new Network(plexus).ready;
  await plexus.close();
});

afterEach(async () => {
  await Promise.all(open.splice(0).map((plexus) => plexus.close()));
});

/** A plexus that publishes, and the URL that subscribes to it. */
async function openSender(options: PlexusOptions = {}): Promise<{ sender: Plexus; peer: string }> {
  const publisher = new PubSubGanglion({ bind: { host: "127.0.0.1", port: 0 } });
  const sender = new Plexus({ ...options, ganglia: [publisher] });
  open.push(sender);
  await publisher.opened;
  return { sender, peer: `127.0.0.1:${publisher.address.port}` };
}

async function transmit(sender: Plexus, neuron: Neuron, ...values: unknown[]): Promise<void> {
  await sender.ready(neuron, { receivers: 1, watchers: true });
  for (const value of values) await sender.transmit(neuron, value);
}

const record = {
  type: "record",
  name: "Reading",
  fields: [
    { name: "count", type: "long" },
    { name: "raw", type: "bytes" },
  ],
};

test.each([
  [
    protobufCodec(SpecimenSchema),
    create(SpecimenSchema, {
      text: "A",
      colour: Colour.AMBER,
      wideCount: 2n ** 62n,
      at: { nanos: 5 },
    }),
    expect.stringMatching(/"text":"A".*"wideCount":"4611686018427387904".*"colour":"COLOUR_AMBER"/),
  ],
  // The second has too long a text to announce.
  ...[readingSchema(), readingSchema(5_000)].map((type) => [
    protobufCodec(type),
    create(type, {
      cellar: { tank: { name: "A" } },
      id: "7",
      detail: { typeUrl: "example.org/c.Unknown", value: Uint8Array.of(1, 2, 3) },
    }),
    expect.stringContaining(
      '"value":{"cellar":{"tank":{"name":"A"}},"ID":"7","marks":[],' +
        '"detail":{"value":"AQID","@type":"example.org/c.Unknown"}}',
    ),
  ]),
  [
    capnpCodec(Place, { enums: {} }),
    { name: "hall", at: { x: 1, y: -2 }, visits: 3 },
    expect.stringContaining('"value":{"name":"hall","at":{"x":1,"y":-2},"visits":3}'),
  ],
  [
    avroCodec(record, { int64: "bigint" }),
    { count: 2n ** 62n, raw: Uint8Array.of(1, 2, 3) },
    expect.stringContaining('"value":{"count":4611686018427387904,"raw":"AQID"}'),
  ],
  [
    msgpackCodec(),
    { at: new Date(0), count: 2n ** 62n },
    expect.stringContaining(
      '"value":{"at":"1970-01-01T00:00:00.000Z","count":4611686018427387904}',
    ),
  ],
  [cborCodec(), { ok: true }, expect.stringContaining('"value":{"ok":true}')],
  // The first is too short to be compressed.
  ...["clear", "clear ".repeat(200)].map((remark) => [
    compressedCodec(jsonCodec(), "gzip"),
    { remark },
    expect.stringContaining(`"value":{"remark":"${remark}"}`),
  ]),
  [compressedCodec(avroCodec("long")), 7, expect.stringContaining('"value":7}')],
])("echo prints the values of $name", async (codec, value, line) => {
  const { sender, peer } = await openSender();
  const args = ["echo", "dev.>", "--via", `pubsub://?peers=${peer}`, "-n", "2"];
  const ended = new TestShell().run(...args);
  await transmit(sender, new Neuron("Reading", brewery, codec), value, value);
  const { stdout, stderr } = await ended;
  expect(stderr).toBe("");
  expect(stdout.trimEnd().split("\n")).toEqual([line, line]);
});

test("echo reads a schema that has a text and no descriptors", async () => {
  const { sender, peer } = await openSender();
  const codec = protobufCodec(readingSchema());
  const schema = { ...codec.schema, typeName: undefined, descriptorSet: undefined };
  const ended = new TestShell().run("echo", "dev.>", "--via", `pubsub://?peers=${peer}`, "-n", "1");
  const value = create(readingSchema(), { tank: { name: "A" } });
  await transmit(sender, new Neuron("Reading", brewery, { ...codec, schema }), value);
  expect(linesOf((await ended).stdout)).toMatchObject([{ value: { tank: { name: "A" } } }]);
});

test("types uses descriptors, and says why it cannot read a schema", async () => {
  const { sender, peer } = await openSender();
  const codec = protobufCodec(readingSchema());
  const schema = { ...codec.schema, typeName: "b.Other" };
  sender.react(new Neuron("Reading", brewery, codec), () => {});
  sender.react(new Neuron("Broken", brewery, { ...codec, schema }), () => {});
  const { exitCode, stdout, stderr } = await new TestShell().run(
    "types",
    "--via",
    `pubsub://${peer}`,
  );
  expect(stdout).toMatch(/id\?: string .*detail\?: common\.Any .*typeName: "b\.Reading"/s);
  expect(stderr).toBe(
    "plexo: dev.brewery.Broken.protobuf is not typed, because its schema cannot be read: " +
      "the FileDescriptorSet has no message b.Other\n",
  );
  expect(exitCode).toBe(0);
});

test("messages behind one whose schema is looked up keep their order", async () => {
  const { sender, peer } = await openSender();
  const Reading = new Neuron("Reading", brewery, avroCodec("long"));
  const Note = new Neuron("Note", brewery, jsonCodec());
  const via = ["--via", `pubsub://?peers=${peer}`];
  const ended = new TestShell().run("echo", "dev.>", ...via, "-n", "6");
  for (const value of [0, 2, 4]) {
    await transmit(sender, Reading, value);
    await transmit(sender, Note, value + 1);
  }
  expect(linesOf((await ended).stdout).map(({ value }) => value)).toEqual([0, 1, 2, 3, 4, 5]);
});

test("each sender's messages are read by its own schema", async () => {
  const [one, other] = [await openSender(), await openSender()];
  const args = ["--via", `pubsub://?peers=${one.peer},${other.peer}`, "-n", "2"];
  const ended = new TestShell().run("echo", "dev.>", ...args);
  // On the wire both are the same.
  for (const [{ sender }, name] of [
    [one, "celsius"],
    [other, "kelvin"],
  ] as const) {
    const text = `struct Reading {  # 1 words, 0 pointers\n  ${name} :Int32;  # from bit 0\n}`;
    await transmit(sender, new Neuron("Reading", brewery, capnpCodec(text)), { [name]: 11 });
  }
  const values = linesOf((await ended).stdout).map(({ value }) => value);
  expect(values).toHaveLength(2);
  expect(values).toEqual(expect.arrayContaining([{ celsius: 11 }, { kelvin: 11 }]));
});

test("what a sender with two schemas sends is read by the one that encoded it", async () => {
  const { sender, peer } = await openSender();
  const [older, newer] = ["celsius", "kelvin"].map((name) => {
    const text = `struct Reading {  # 1 words, 0 pointers\n  ${name} :Int32;  # from bit 0\n}`;
    return new Neuron("Reading", brewery, capnpCodec(text));
  }) as [Neuron, Neuron];
  sender.react(older, () => {});
  const args = ["--via", `pubsub://?peers=${peer}`, "-n", "1"];
  const ended = new TestShell().run("echo", newer.name, ...args);
  await transmit(sender, newer, { kelvin: 284 });
  const { stdout, stderr } = await ended;
  expect(linesOf(stdout)).toMatchObject([{ value: { kelvin: 284 } }]);
  expect(stderr).not.toContain("printed as bytes");
});

test("without a schema the bytes are printed, and the reason once for each topic", async () => {
  ignoreSchemasInMessages();
  const { sender, peer } = await openSender({ visibility: "no-schemas" });
  const args = ["--via", `pubsub://?peers=${peer}`, "-n", "2"];
  const Reading = new Neuron("Reading", brewery, protobufCodec(SpecimenSchema));
  const value = create(SpecimenSchema, { text: "A" });
  const ended = new TestShell().run("echo", Reading.name, ...args);
  await transmit(sender, Reading, value, value);
  const { stdout, stderr } = await ended;
  expect(linesOf(stdout).map(({ hex }) => hex)).toEqual(["0a0141", "0a0141"]);
  expect(stderr).toMatch(/^plexo: dev\.brewery\.Reading\.protobuf is printed as bytes: .*\n$/);
});

test("what does not fit the schema is printed as bytes, with the reason", async () => {
  const { sender, peer } = await openSender();
  const args = ["--via", `pubsub://?peers=${peer}`, "-n", "2"];
  const Reading = new Neuron("Reading", brewery, protobufCodec(SpecimenSchema));
  const ended = new TestShell().run("echo", Reading.name, ...args);
  await transmit(sender, Reading, create(SpecimenSchema, { text: "A" }));
  await sender.transmitRaw(Reading, Buffer.from("0aff", "hex"));
  const [first, second] = linesOf((await ended).stdout);
  expect(first).toMatchObject({ value: { text: "A" } });
  expect(second).toMatchObject({ error: expect.any(String), hex: "0aff" });
});

test("what is kept is read, too", async () => {
  const { sender, peer } = await openSender();
  const Door = new Neuron("Door", brewery, avroCodec<{ name: string }>(door), {
    keep: ({ name }) => name,
  });
  await sender.transmit(Door, { name: "front" });
  const via = ["--via", `pubsub://?peers=${peer}`];
  const { stdout } = await new TestShell().run("echo", "--kept", Door.name, ...via, "-n", "1");
  expect(linesOf(stdout)).toMatchObject([{ value: { name: "front" } }]);
});

const door = { type: "record", name: "Door", fields: [{ name: "name", type: "string" }] };
