import { copyFile, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Codec, Namespace, Neuron, Plexus, Question, stringCodec } from "plexo";
import { avroCodec } from "plexo/avro";
import { jsonCodec } from "plexo/json";
import { messageSchema, protobufCodec } from "plexo/protobuf";
import { PubSubGanglion } from "plexo/pubsub";
import * as v from "valibot";
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { TestShell } from "../../support/cli/shell.ts";
import { SpecimenSchema } from "../../support/protobuf/specimen_pb.ts";

const brewery = new Namespace("dev.brewery");
const topic = "dev.brewery.Reading.json";
let folder: string;
let lock: string;
let moduleCount = 0;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "plexo-check-"));
  lock = join(folder, "plexo.lock.json");
});
afterEach(() => rm(folder, { recursive: true }));

/** Runs the command on a module that exports `types`. No packages are installed in its folder. */
async function check(types: readonly unknown[], ...flags: string[]) {
  const path = join(folder, `${++moduleCount}.mjs`);
  await writeFile(
    path,
    types.map((_, at) => `export const t${at} = checkedTypes[${at}];`).join(""),
  );
  Reflect.set(globalThis, "checkedTypes", types);
  try {
    return await new TestShell().run("check", path, "--lock", lock, ...flags);
  } finally {
    Reflect.deleteProperty(globalThis, "checkedTypes");
  }
}

async function record(types: readonly unknown[], ...flags: string[]) {
  expect(await check(types, "--update", ...flags)).toMatchObject({ exitCode: 0, stderr: "" });
}

const fields = {
  tank: z.string(),
  room: z.string(),
  level: z.number().meta({ unit: "l" }),
  target: z.number().default(12),
  note: z.string().optional(),
};
const json = (shape) => jsonCodec(z.object(shape));
const neuron = (codec: Codec<unknown>, keep?, name = "Reading") =>
  new Neuron(name, brewery, codec, { keep });
const reading = (changed = {}, keep: unknown = "tank") => {
  const shape = Object.entries({ ...fields, ...changed }).filter(([, type]) => type);
  return neuron(json(Object.fromEntries(shape)), keep);
};
const proto = (body: string, others = "") => {
  const text = `// a.Reading\nsyntax = "proto3";\npackage a;\nmessage Reading {\n${body}\n}\n${others}`;
  return neuron(protobufCodec(messageSchema(text)));
};
const avro = (...more) =>
  neuron(
    avroCodec({
      type: "record",
      name: "Reading",
      fields: [{ name: "tank", type: "string" }, ...more],
    }),
  );
const count = ({ asked = {}, answered = {}, failure = {}, reply = "Level", key } = {}) =>
  new Question(
    neuron(json({ tank: z.string(), ...asked }), undefined, "Stock"),
    neuron(json({ bottles: z.number(), ...answered }), undefined, reply),
    { failure: json({ code: z.number(), ...failure }), key },
  );
const Door = neuron(json({ isOpen: z.boolean() }), true, "Door");
const plain = (keep?) => neuron(jsonCodec(v.object({ tank: v.string() })), keep, "Plain");
const noOrder = "no order is safe";
const required = { id: z.string() };

test.each([
  [
    "a unit",
    [reading()],
    [reading({ level: z.number().meta({ unit: "hl" }) })],
    /\/level: .*hl.*\n +a schema mismatch/,
    noOrder,
  ],
  [
    "a default",
    [reading()],
    [reading({ target: z.number().default(4) })],
    /\/target: .*12/,
    noOrder,
  ],
  ["a key", [reading()], [reading({}, "room")], /tank.*room/, noOrder],
  [
    "a key function",
    [reading({}, (it) => it.tank)],
    [reading({}, (it) => it.room + it.tank)],
    /room/,
    noOrder,
  ],
  [
    "a nested key",
    [reading({}, (it) => it.at.id)],
    [reading({}, (it) => it.at.site.trim())],
    /at\.id.*at\.site\b(?!\.)/,
    noOrder,
  ],
  [
    "a unit that moves into an array",
    [reading({ level: z.array(z.number()).meta({ unit: "l" }) })],
    [reading({ level: z.array(z.number().meta({ unit: "hl" })) })],
    /"l" for the old version and "hl" for the new version/,
    noOrder,
  ],
  [
    "a type in an exported object",
    [{ all: [reading()] }, Door],
    [{ all: [reading({}, "room")] }, Door],
    /tank.*room/,
    noOrder,
  ],
  ["the key of a type without a schema", [plain("tank")], [plain(true)], /tank/, noOrder],
  [
    "a rename",
    [reading()],
    [reading({ note: undefined, remark: fields.note })],
    /note.*remark/,
    noOrder,
  ],
  ["a removed topic", [reading(), Door], [reading()], /Door.json: the topic was removed/, noOrder],
  ["a new required field", [reading()], [reading(required)], /\/id: /, "update publishers first"],
  [
    "a removed required field",
    [reading(required)],
    [reading()],
    /\/id: /,
    "update subscribers first",
  ],
  ["a renumbering", [proto("double level = 1;")], [proto("double level = 2;")], /level/, noOrder],
  [
    "a field that moves into an object",
    [reading()],
    [reading({ note: undefined, more: z.object({ note: z.string() }).optional() })],
    /note .* more\.note instead: probably moved\n +a doubtful change/,
    noOrder,
  ],
  [
    "a field that is moved and renamed",
    [reading({ discountCents: z.int().optional() })],
    [reading({ discount: z.object({ amount: z.int() }).optional() })],
    /discountCents .* discount\.amount instead: probably moved/,
    noOrder,
  ],
  [
    "a renumbered enum",
    [reading({ mode: z.enum({ Heat: 1, Cool: 2 }) })],
    [reading({ mode: z.enum({ Cool: 1, Heat: 2 }) })],
    /\/mode: Heat is number 1 for the old version and 2 for the new version/,
    noOrder,
  ],
  [
    "a removed number, which old subscribers read as 0",
    [proto("string tank = 1;\ndouble celsius = 2;")],
    [proto("string tank = 1;")],
    /\/celsius: .* the old version gets 0/,
    "update subscribers first",
  ],
  ["a removed schema", [reading()], [neuron(jsonCodec(), "tank")], /schema was removed/, noOrder],
  [
    "a request",
    [count()],
    [count({ asked: required })],
    /Stock.json at \/id/,
    "update requesters first",
  ],
  [
    "a reply",
    [count()],
    [count({ answered: required })],
    /Level.json at \/id/,
    "update responders first",
  ],
  [
    "a failure",
    [count()],
    [count({ failure: required })],
    /failure at \/id/,
    "update responders first",
  ],
  [
    "the key of a request",
    [count({ key: "tank" })],
    [count()],
    /key of its requests changes from tank to none/,
    noOrder,
  ],
  [
    "the type of a reply",
    [count()],
    [count({ reply: "Amount" }), count().answered],
    /reply changes/,
    noOrder,
  ],
])("finds %s, and records it only with --accept", async (_, older, newer, finding, order) => {
  await record(older);
  const before = await readFile(lock, "utf8");
  const { exitCode, stdout } = await check(newer);
  expect(stdout).toMatch(finding);
  expect(stdout).toContain(`→ ${order}`);
  expect(exitCode).toBe(1);
  expect((await check(newer, "--update")).exitCode).toBe(1);
  expect(await readFile(lock, "utf8")).toBe(before);

  await record(newer, ...stdout.slice(stdout.lastIndexOf("--accept")).trim().split(" "));
  expect((await check(newer, "--frozen")).exitCode).toBe(0);
  expect(await readFile(lock, "utf8")).toContain('"isRetired": true');
});

test.each([
  ["an optional field", reading(), reading({ ph: z.number().optional() })],
  [
    "a label and a first unit",
    reading(),
    reading({ target: fields.target.meta({ unit: "°C", label: "Target" }) }),
  ],
  ["a description", reading(), reading({ tank: z.string().describe("its name") })],
  [
    "a new value of an enum with a fallback",
    reading({ phase: z.enum(["idle", "other"]).catch("other") }),
    reading({ phase: z.enum(["idle", "other", "cooling"]).catch("other") }),
  ],
  [
    "a new value of an enum that falls back to null",
    reading({ phase: z.enum(["idle", "hot"]).nullable().catch(null) }),
    reading({ phase: z.enum(["idle", "hot", "cooling"]).nullable().catch(null) }),
  ],
  ["another spelling of a unit", reading(), reading({ level: z.number().meta({ unit: "L" }) })],
  ["a first schema", neuron(jsonCodec(), "tank"), reading()],
  ["a first keep", reading({}, false), reading()],
  ["a Protobuf field", proto("double level = 1;"), proto("double level = 1;\nstring tank = 2;")],
  [
    "a Protobuf enum that moves out of its message",
    proto("enum Kind {\nALE = 0;\n}\na.Reading.Kind kind = 1;"),
    proto("a.Kind kind = 1;", "enum Kind {\nALE = 0;\n}"),
  ],
  [
    "an empty Protobuf message that is replaced by one with a field",
    proto("a.Nothing spill = 1;", "message Nothing {\n}"),
    proto("a.Spill spill = 1;", "message Spill {\nstring tank = 1;\n}"),
  ],
])("passes %s, but --frozen wants it recorded", async (_, older, newer) => {
  await record([older]);
  expect(await check([newer])).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining("not recorded"),
  });
  expect((await check([newer], "--frozen")).exitCode).toBe(1);
  await record([newer]);
  expect((await check([newer], "--frozen")).stdout).toBe("No breaking changes in 1 topic\n");
});

test("compares a recorded Protobuf schema with every kind of field", async () => {
  await record([neuron(protobufCodec(SpecimenSchema))]);
  expect((await check([neuron(protobufCodec(SpecimenSchema), true)])).exitCode).toBe(0);
});

test.each([
  ["JSON", reading(), reading({ note: undefined }), reading({ note: z.boolean().optional() })],
  [
    "Avro",
    avro(),
    avro({ name: "room", type: "string", default: "" }),
    avro({ name: "room", type: "string" }),
  ],
])(
  "names the version that a chain in %s breaks, and retires only that",
  async (_, first, second, third) => {
    await record([second]);
    await record([third]);
    await rm(lock);
    await record([first]);
    await record([second]);
    const { exitCode, stdout } = await check([third]);
    expect([exitCode, stdout]).toEqual([1, expect.stringContaining("affects version 1\n")]);
    await record([third], "--accept", third.name);
    const { types } = JSON.parse(await readFile(lock, "utf8"));
    expect(types.map(({ isRetired }) => isRetired)).toEqual([true, undefined, undefined]);
  },
);

test("passes a new Avro field with a default, and says what a reader without the sender's schema needs", async () => {
  await record([avro()]);
  expect(await check([avro({ name: "room", type: "string", default: "" })])).toMatchObject({
    exitCode: 0,
    stdout: expect.stringMatching(/cannot get the sender's schema .* option writers/),
  });
});

test("--need with --update records the order for the affected versions only", async () => {
  const [wider, door] = [
    reading({ room: fields.room.optional() }),
    (shape) => neuron(json(shape), true, "Door"),
  ];
  await record([reading(), Door]);
  await record([wider, Door], "--need", "backward");
  expect(await check([wider, Door], "--frozen")).toMatchObject({
    exitCode: 0,
    stdout: "No breaking changes in 2 topics\n",
  });
  expect((await check([wider, door({ isOpen: z.boolean().optional() })])).exitCode).toBe(1);
  const { stdout } = await check([reading({ room: fields.room.optional(), ...required }), Door]);
  expect(stdout).toContain("affects version 2, version 1\n");
});

test("a pattern with further alternatives needs subscribers first, and is not printed", async () => {
  await record([reading({ at: z.iso.datetime() })]);
  const newer = [reading({ at: z.iso.datetime({ offset: true }) })];
  expect((await check(newer, "--need", "forward")).exitCode).toBe(1);
  const { exitCode, stdout } = await check(newer, "--need", "backward");
  expect(stdout).toContain("/at: in doubt, the old version has a pattern that does not bind");
  expect(stdout).toContain("→ update subscribers first");
  expect(exitCode).toBe(0);
});

test("--need backward passes a union that reads the old shape", async () => {
  const v1 = z.object({ tank: z.string(), celsius: z.number() });
  const v2 = z.object({ tank: z.string(), kelvin: z.number() });
  const upgrade = ({ tank, celsius }) => ({ tank, kelvin: celsius + 273.15 });
  const union = [neuron(jsonCodec(z.union([v2, v1.transform(upgrade)])))];
  await record([neuron(jsonCodec(v1))]);
  expect((await check(union, "--need", "forward")).exitCode).toBe(1);
  expect(await check(union, "--need", "backward")).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining("update subscribers first"),
  });
});

test("refuses a question whose request and reply need opposite orders, whatever --need says", async () => {
  await record([count()]);
  const { exitCode, stdout } = await check(
    [count({ asked: required, answered: required })],
    "--need",
    "forward",
  );
  expect([exitCode, stdout]).toEqual([1, expect.stringContaining(noOrder)]);
});

test("--accept of one topic records nothing while another breaks", async () => {
  await record([reading(), Door]);
  const before = await readFile(lock, "utf8");
  expect((await check([reading(required)], "--update", "--accept", topic)).exitCode).toBe(1);
  expect(await readFile(lock, "utf8")).toBe(before);
});

test("lists a type without a schema as unchecked, and --frozen fails until that is accepted", async () => {
  const types = [plain(), Door, neuron(stringCodec, undefined, "Text")];
  await record(types);
  const { exitCode, stdout } = await check(types);
  expect(stdout).toMatch(/dev.brewery.Plain.json is unchecked.*\n.*toStandardJsonSchema/);
  expect(stdout).toContain("No breaking changes in 2 topics, but 1 topic could not be checked");
  expect(exitCode).toBe(0);
  expect((await check(types, "--frozen")).exitCode).toBe(1);
  await record(types, "--accept", plain().name);
  expect((await check(types, "--frozen")).exitCode).toBe(0);
});

test.each([
  [[5], ["--update"], 2, "exports no neurons or questions"],
  [[reading(), reading(required)], ["--update"], 2, "is exported with two definitions"],
  [[Door], ["--accept", topic], 2, "--accept needs --update"],
  [[Door], ["--update", "--accept", topic], 2, `has no topic ${topic}`],
  [[Door], [], 1, "does not exist; create it with --update"],
])("refuses wrong usage %#", async (types, flags, exitCode, message) => {
  expect(await check(types, ...flags)).toEqual({
    exitCode,
    stdout: "",
    stderr: expect.stringContaining(message),
  });
});

describe("the lock file", () => {
  const golden = "test/golden/lock-1.json";
  const types = [
    reading(),
    count(),
    count().asked,
    Door,
    plain(),
    proto("double level = 1;"),
    avro(),
  ];

  test("of format 1 is written sorted, and leaves no other file", async () => {
    await record([reading({ tank: z.number() }), ...types.slice(1)]);
    await record(types.toReversed(), "--accept", topic);
    await expect(await readFile(lock, "utf8")).toMatchFileSnapshot(`../../golden/lock-1.json`);
    expect((await readdir(folder)).filter((name) => !name.endsWith(".mjs"))).toEqual([
      "plexo.lock.json",
    ]);
  });

  test("of format 1 opens, also with CRLF and a BOM, and is rewritten only for a change", async () => {
    const text = `\uFEFF${(await readFile(golden, "utf8")).replaceAll("\n", "\r\n")}`;
    await writeFile(lock, text);
    expect(await check(types)).toMatchObject({
      exitCode: 0,
      stdout: expect.not.stringContaining("not recorded"),
    });
    await record(types);
    expect(await readFile(lock, "utf8")).toBe(text);
    await copyFile(golden, lock);
    const { stdout } = await check([
      reading({}, "room"),
      count({ failure: required }),
      Door,
      plain(),
      proto("string level = 1;"),
      avro({ name: "id", type: "int" }),
    ]);
    expect(stdout).toContain("Breaking changes in 4 topics");
  });

  test.each([
    ['{"format":2}', "it has format 2, and this plexo reads format 1; update plexo"],
    ["{\r\n<<<<<<< HEAD\r\n=======\r\n>>>>>>> other\r\n}", "merge conflict"],
    ['{"format":1,"types":[{"to', "damaged"],
    ["", "damaged"],
    ["null", "no lock file of plexo"],
    [
      '{"format":1,"types":[{"topic":"a.B.json","version":1,"schema":{}}]}',
      "entry 1 of types is malformed",
    ],
  ])("is refused, and stays unchanged: %j", async (text, message) => {
    await writeFile(lock, text);
    expect(await check([Door], "--update")).toEqual({
      exitCode: 1,
      stdout: "",
      stderr: expect.stringContaining(message),
    });
    expect(await readFile(lock, "utf8")).toBe(text);
  });
});

test("--via names the running programs that would break", async () => {
  const ganglion = new PubSubGanglion({ bind: { host: "127.0.0.1", port: 0 } });
  const office = new Plexus({ name: "office", ganglia: [ganglion] });
  onTestFinished(() => office.close());
  await ganglion.opened;
  const via = ["--via", `pubsub://?peers=127.0.0.1:${ganglion.address.port}`];
  expect(await check([reading()], ...via)).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining("none was checked"),
  });

  office.react(reading(), () => {});
  office.answer(count(), () => ({ bottles: 1 }));
  // The office only reads this type, so a further field does not break it.
  expect((await check([reading(required), count()], ...via)).stdout).toBe(
    "No breaking changes in 3 topics\n",
  );
  const newer = [reading({ room: undefined }), count({ answered: required, failure: required })];
  const { exitCode, stdout } = await check(newer, ...via);
  expect(stdout).toMatch(
    /Reading.json at \/room: .*\n +affects program office.*\n +→ update subscribers first/,
  );
  expect(stdout).toMatch(
    /Level.json at \/id: .*\n +affects program office.*\n +→ update responders first/,
  );
  expect(stdout).toMatch(/Stock.json failure at \/id: .*\n +affects program office/);
  expect(exitCode).toBe(1);
  const inHectolitres = reading({ level: z.number().meta({ unit: "hl" }) });
  expect(await check([inHectolitres], "--need", "backward", ...via)).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining(noOrder),
  });
  expect((await check([reading({}, "room")], ...via)).stdout).toMatch(
    /tank.*\n +affects program office/,
  );
});

test("lists the refused types of one field in one finding", async () => {
  await record([reading()]);
  const { stdout } = await check([reading({ room: z.union([z.string(), z.number(), z.null()]) })]);
  expect(stdout.match(/\/room: .*/g)).toEqual([
    "/room: the old version takes string, not null or number",
  ]);
});

test("the hint about refinements makes no new version", async () => {
  await record([reading()]);
  const refined = reading({ room: z.string().refine((room) => room !== "") });
  expect(await check([refined], "--frozen")).toMatchObject({ exitCode: 0 });
});

test("a computed default passes, also if the lock file has one of its results", async () => {
  const computed = reading({ id: z.string().default(() => crypto.randomUUID()) });
  const constant = reading({ id: z.string().default("x7Kq") });
  await record([computed]);
  expect(await check([computed], "--frozen")).toMatchObject({ exitCode: 0 });
  expect(await check([constant], "--frozen")).toMatchObject({ exitCode: 1 });
  await rm(lock);
  await record([constant]);
  expect(await check([computed], "--frozen")).toMatchObject({ exitCode: 0 });
});

test("a lock file without the names of an enum passes, and records them with --update", async () => {
  const withModes = (modes: Record<string, number>) => [reading({ mode: z.enum(modes) })];
  await record([reading({ mode: z.literal([1, 2]) })]);
  expect(await check(withModes({ Heat: 1, Cool: 2 }))).toMatchObject({ exitCode: 0 });
  await record(withModes({ Heat: 1, Cool: 2 }));
  expect(await check(withModes({ Cool: 1, Heat: 2 }))).toMatchObject({ exitCode: 1 });
});
