import { create, toJson } from "@bufbuild/protobuf";
import { toStandardJsonSchema } from "@valibot/to-json-schema";
import { type } from "arktype";
import { type Codec, Namespace, Neuron, openGanglion, Plexus, type PlexusOptions } from "plexo";
import { avroCodec } from "plexo/avro";
import { capnpCodec } from "plexo/capnp";
import { cborCodec } from "plexo/cbor";
import { jsonCodec } from "plexo/json";
import { jsonSchemaCodec } from "plexo/json-schema";
import { msgpackCodec } from "plexo/msgpack";
import { Network } from "plexo/network";
import { PairGanglion } from "plexo/pair";
import { protobufCodec } from "plexo/protobuf";
import * as v from "valibot";
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from "vitest";
import { z } from "zod";
import { type Outcome, TestShell } from "../../support/cli/shell.ts";
import { paceClock } from "../../support/paced-clock.ts";
import { readingSchema } from "../../support/protobuf/shared-imports.ts";
import { SpecimenSchema } from "../../support/protobuf/specimen_pb.ts";
import { everything } from "../../support/protobuf/specimens.ts";

const brewery = new Namespace("dev.brewery");
const reading = z.object({ tank: z.string(), celsius: z.number() });
const good = '{"tank":"A","celsius":11.4}';
const quoted = '{"tank":"A","celsius":"11.4"}';
const done = { exitCode: 0, stdout: "", stderr: "" };
const open: Plexus[] = [];

beforeAll(async () => {
  // Loads what a look needs: its time is limited, and here both ends are one process.
  const plexus = new Plexus();
  await new Network(plexus).ready;
  await plexus.close();
});

// The command waits only 3 s for the subscribers' schemas.
beforeEach(() => paceClock());

afterAll(async () => {
  await Promise.all(open.map((plexus) => plexus.close()));
});

interface Office {
  readonly plexus: Plexus;
  readonly topic: string;
  readonly url: string;
  readonly got: unknown[];
}

async function openOffice(codec: Codec<unknown>, options: PlexusOptions = {}): Promise<Office> {
  const pair = new PairGanglion({ bind: { host: "127.0.0.1", port: 0 } });
  const plexus = new Plexus({ name: "office", ...options, ganglia: [pair] });
  open.push(plexus);
  plexus.on("incident", () => {});
  const neuron = new Neuron("Temperature", brewery, codec);
  const got: unknown[] = [];
  plexus.react(neuron, (value) => void got.push(value));
  await pair.opened;
  return { plexus, topic: neuron.name, url: `pair://127.0.0.1:${pair.address.port}`, got };
}

function send({ topic, url }: Office, args: readonly string[], input = ""): Promise<Outcome> {
  const shell = new TestShell();
  shell.stdin.end(input);
  return shell.run("send", topic, "--via", url, ...args);
}

/** Repeats a line until the command reports something: it learns of a late subscriber in its own time. */
async function firstReportOf(shell: TestShell, line: string): Promise<string> {
  let printed = "";
  shell.stderr.on("data", (chunk) => {
    printed += String(chunk);
  });
  await vi.waitUntil(() => shell.stdin.write(`${line}\n`) && printed !== "", 30_000);
  shell.stdin.end();
  return printed.slice(0, printed.indexOf("\n"));
}

function failure(message: string): Outcome {
  return { exitCode: 1, stdout: "", stderr: `plexo: ${message}\n` };
}

describe("plexo send, with a JSON Schema", () => {
  const sample = z.object({ at: z.date(), raw: z.instanceof(Uint8Array), note: z.string() });
  test.each([msgpackCodec(sample), cborCodec(sample)])(
    "writes the dates and bytes of $name",
    async (codec) => {
      const office = await openOffice(codec);
      const at = "2026-01-02T03:04:05Z";
      expect(await send(office, [JSON.stringify({ at, raw: "AQI=", note: at })])).toEqual(done);
      await expect
        .poll(() => office.got)
        .toEqual([{ at: new Date(at), raw: Uint8Array.of(1, 2), note: at }]);
      expect(await send(office, ['{"at":"today","raw":"AQI=","note":""}'])).toEqual(
        failure(
          "message 1 does not fit the schema of office: /at must be a Date (in JSON, an RFC 3339 time)",
        ),
      );
    },
  );

  test.each([jsonCodec(reading), msgpackCodec(reading), cborCodec(reading)])(
    "ends with 1 and the field if the only subscriber refuses $name",
    async (codec) => {
      const office = await openOffice(codec);
      expect(await send(office, [good, '{"celsius":11.4}'])).toEqual(
        failure("message 2 does not fit the schema of office: /tank is required"),
      );
      expect(office.got).toEqual([JSON.parse(good)]);
    },
  );

  test.each([
    [
      "°F",
      /^plexo: warning: the subscribers read t of message 1 in different units: °. for \w+, °. for \w+\n$/,
    ],
    ["C", /^$/],
  ])("warns once if the subscribers have different units: °C and %s", async (unit, expected) => {
    const codecIn = (name: string) => jsonCodec(z.object({ t: z.number().meta({ unit: name }) }));
    const office = await openOffice(codecIn("°C"));
    const cellar = await openOffice(codecIn(unit), { name: "cellar" });
    const { exitCode, stderr } = await send(office, ["--via", cellar.url, '{"t":1}', '{"t":2}']);
    expect([exitCode, stderr]).toEqual([0, expect.stringMatching(expected)]);
  });

  test("goes on after refused lines, and counts those that it does not name", {
    tags: "long",
  }, async () => {
    const office = await openOffice(jsonCodec(reading));
    const { exitCode, stderr } = await send(
      office,
      [],
      `${good}\n${`${quoted}\n`.repeat(30)}${good}`,
    );
    const lines = stderr.trimEnd().split("\n");
    expect(lines[0]).toBe(
      "plexo: line 2 does not fit the schema of office: /celsius must be of type number",
    );
    expect(lines.slice(11)).toEqual(["plexo: more messages that do not fit a schema: 19"]);
    expect([exitCode, office.got.length]).toEqual([1, 2]);
    expect(await send(office, ["[]"])).toEqual(
      failure("message 1 does not fit the schema of office: the value must be of type object"),
    );
  });

  test.each([
    ["has no schema", jsonCodec(), {}],
    ["is hidden", jsonCodec(), { visibility: "hidden" }],
  ])("says nothing if the subscriber %s", async (_, codec, options) => {
    const office = await openOffice(codec, options);
    expect(await send(office, [quoted, quoted])).toEqual(done);
    expect(office.got).toHaveLength(2);
  });

  test("a rule that is not enforced does not hide another", async () => {
    const office = await openOffice(jsonCodec(reading.extend({ celsius: z.coerce.number() })));
    expect(await send(office, [quoted, '{"celsius":"1"}', "--quiet"])).toEqual(
      failure("message 2 does not fit the schema of office: /tank is required"),
    );
  });

  test("checks the pattern of every line, and reports in order", { tags: "long" }, async () => {
    const office = await openOffice(jsonCodec(z.string().regex(/^a\d+$/)));
    const lines = Array.from({ length: 3_000 }, (_, index) => `"a${index}"`);
    [lines[1_499], lines[1_500], lines[2_999]] = ['"b"', "7", '"c"'];
    const { exitCode, stderr } = await send(office, [], lines.join("\n"));
    expect(stderr.match(/line \d+/g)).toEqual(["line 1500", "line 1501", "line 3000"]);
    expect(exitCode).toBe(1);
  });

  test("warns if the subscriber does not validate", async () => {
    const office = await openOffice(jsonCodec(reading, { validate: "none" }));
    const stderr = "plexo: warning: office may refuse message 1: /celsius must be of type number\n";
    expect(await send(office, [quoted])).toEqual({ ...done, stderr });
    expect(office.got).toHaveLength(1);
  });

  test("gives up a pattern that takes exponential time", { tags: "long" }, async () => {
    const office = await openOffice(jsonCodec(z.string().regex(/^(a+)+$/), { validate: "none" }));
    const slow = `"${"a".repeat(60)}b"`;
    const { exitCode, stderr } = await send(office, [slow, slow]);
    expect(stderr).toMatch(/^plexo: warning: the schema of office cannot be used: .*1000 ms\n$/);
    expect([exitCode, office.got.length]).toEqual([0, 2]);
  });

  test("sends, with one warning, if the schema cannot be read", async () => {
    const schema = { notation: "json-schema", text: "{" };
    const office = await openOffice({ ...jsonCodec(), schema });
    const { exitCode, stderr } = await send(office, [good, good]);
    expect(stderr).toMatch(/^plexo: warning: the schema of office cannot be used: .*\n$/);
    expect([exitCode, office.got.length]).toEqual([0, 2]);
  });

  test.each([{ name: "logs" }, { visibility: "hidden" }])(
    "warns if another subscriber accepts the message: %j",
    async (options) => {
      const office = await openOffice(jsonSchemaCodec({ required: ["tank"] }));
      const other = await openOffice(jsonCodec(), options);
      const shell = new TestShell();
      const ended = shell.run("send", office.topic, "--via", office.url, "--via", other.url);
      // The first message waits for one receiver only.
      await vi.waitUntil(
        () => shell.stdin.write(`${good}\n`) && other.got.length * office.got.length > 0,
        30_000,
      );
      expect(await firstReportOf(shell, "{}")).toMatch(
        /^plexo: warning: line \d+ does not fit the schema of office, but may reach other subscribers: \/tank is required$/,
      );
      expect([(await ended).exitCode, other.got.at(-1)]).toEqual([0, {}]);
    },
  );

  test("sends a message that violates the schema, for a handler with another version", async () => {
    const office = await openOffice(jsonCodec(reading));
    const got: unknown[] = [];
    office.plexus.react(
      new Neuron("Temperature", brewery, jsonCodec()),
      (each) => void got.push(each),
    );
    expect((await send(office, [quoted])).stderr).toContain("/celsius must be of type number");
    await expect.poll(() => got).toEqual([JSON.parse(quoted)]);
  });

  test("follows a subscriber that restarts with another schema", async () => {
    const office = await openOffice(jsonCodec(reading));
    const shell = new TestShell();
    const ended = shell.run("send", office.topic, "--via", office.url, "--quiet");
    shell.stdin.write(`${good}\n`);
    await vi.waitUntil(() => office.got.length > 0, 30_000);
    await office.plexus.close();
    const successor = new Plexus({
      name: "successor",
      ganglia: [await openGanglion(`${office.url}?bind`)],
    });
    open.push(successor);
    successor.on("incident", () => {});
    successor.react(
      new Neuron("Temperature", brewery, jsonCodec(z.object({ kelvin: z.number() }))),
      () => {},
    );
    expect(await firstReportOf(shell, good)).toMatch(
      /^plexo: line \d+ does not fit the schema of successor: \/kelvin is required$/,
    );
    expect((await ended).exitCode).toBe(1);
  });

  test("--no-check reports nothing", async () => {
    expect(await send(await openOffice(jsonCodec(reading)), [quoted, "--no-check"])).toEqual(done);
  });
});

const ofZod = (n) => jsonCodec(z.object({ id: z.string(), n }));
const ofValibot = (n) => jsonCodec(toStandardJsonSchema(v.object({ id: v.string(), n })));
const ofArktype = (n) => jsonCodec(type({ id: "string", n }));
const toNumber = [v.transform(Number), v.number()] as const;

describe("plexo send agrees with the subscriber's validator", () => {
  /** The schema, a value of `n`, what the command reports, and whether the handler gets the message. */
  test.each([
    ["zod, strict", ofZod(z.number()), "7", "error", false],
    ["zod, coercion", ofZod(z.coerce.number()), "7", "warning", true],
    ["zod, failed coercion", ofZod(z.coerce.number()), "x", "warning", false],
    ["zod, preprocess", ofZod(z.preprocess(Number, z.number())), "7", "warning", true],
    ["zod, catch", ofZod(z.number().catch(0)), "x", "warning", true],
    ["zod, catch of a missing field", ofZod(z.number().catch(0)), undefined, "warning", true],
    ["zod, missing field", ofZod(z.number()), undefined, "error", false],
    ["zod, trim", ofZod(z.string().trim().max(1)), " a ", "warning", true],
    ["zod, refinement", ofZod(z.number().refine((n) => n > 0)), 7, "nothing", true],
    ["zod, no flag", ofZod(z.string().regex(/^a$/)), "A", "error", false],
    ["zod, flag i", ofZod(z.string().regex(/^a$/i)), "A", "nothing", true],
    ["zod, flag m", ofZod(z.string().regex(/^a$/m)), "b\na", "nothing", true],
    ["zod, flag s", ofZod(z.string().regex(/^a.$/s)), "a\n", "nothing", true],
    ["zod, another flag", ofZod(z.string().regex(/^a$/m)), "A", "nothing", false],
    ["zod, needless flag", ofZod(z.string().regex(/^a$/i)), "a", "nothing", true],
    ["zod, useless flag", ofZod(z.string().regex(/^a$/i)), "b", "error", false],
    ["valibot, strict", ofValibot(v.number()), "7", "error", false],
    ["valibot, coercion", ofValibot(v.pipe(v.unknown(), ...toNumber)), "7", "nothing", true],
    ["valibot, parsing", ofValibot(v.pipe(v.string(), ...toNumber)), "7", "nothing", true],
    ["valibot, fallback", ofValibot(v.fallback(v.number(), 0)), "x", "warning", true],
    [
      "valibot, fallback of a missing field",
      ofValibot(v.fallback(v.number(), 0)),
      undefined,
      "warning",
      true,
    ],
    [
      "valibot, trim",
      ofValibot(v.pipe(v.string(), v.trim(), v.maxLength(1))),
      " a ",
      "warning",
      true,
    ],
    ["valibot, no flag", ofValibot(v.pipe(v.string(), v.regex(/^a$/))), "A", "error", false],
    ["valibot, flag i", ofValibot(v.pipe(v.string(), v.regex(/^a$/i))), "A", "nothing", true],
    ["arktype, strict", ofArktype("number"), "7", "error", false],
    ["arktype, parsing", ofArktype("string.numeric.parse"), "7", "nothing", true],
    ["arktype, failed parsing", ofArktype("string.numeric.parse"), "x", "error", false],
    ["arktype, trim", ofArktype("string.trim |> string <= 1"), " a ", "nothing", true],
    ["arktype, default", ofArktype("number = 0"), undefined, "nothing", true],
    ["arktype, no flag", ofArktype(/^a$/), "A", "error", false],
    ["arktype, flag i", ofArktype(/^a$/i), "A", "nothing", true],
  ])("%s", async (_, codec, n, report, isHandled) => {
    const office = await openOffice(codec);
    const outcome = await send(office, [JSON.stringify({ id: "A", n })]);
    await expect.poll(() => office.got.length + office.plexus.stats().decodeErrors).toBe(1);
    expect(office.got.length > 0).toBe(isHandled);
    const expected = {
      nothing: /^$/,
      warning: /^plexo: warning: office may refuse message 1: .*\/n .*\n$/,
      error: /^plexo: message 1 does not fit the schema of office: \/n .*\n$/,
    }[report];
    expect(outcome.stderr).toMatch(expected);
    expect(outcome.exitCode).toBe(report === "error" ? 1 : 0);
  });
});

const record = {
  type: "record",
  name: "Reading",
  fields: [
    { name: "counts", type: { type: "array", items: ["null", "string", "long"] } },
    { name: "raw", type: { type: "map", values: "bytes" } },
    { name: "level", type: ["int", "double"] },
  ],
};
const struct =
  "struct Reading {  # 2 words, 1 pointers\n  count :UInt64;  # from bit 0\n" +
  "  level :Float64;  # from bit 64\n  raw :Data;  # pointer 0\n}";
const raw = Uint8Array.of(1, 2, 3);

describe("plexo send, with a codec that needs a schema", () => {
  test.each([
    [
      protobufCodec(SpecimenSchema),
      JSON.stringify(toJson(SpecimenSchema, everything)),
      everything,
      '{"small":"x"}',
      /small/,
    ],
    [
      protobufCodec(readingSchema()),
      '{"ID":7}',
      create(readingSchema(), { id: "7" }),
      '{"tank":{"nmae":""}}',
      /nmae/,
    ],
    [
      avroCodec(record, { int64: "bigint" }),
      '{"counts":[null,"7",7,9007199254740993],"raw":{"a":"AQID"},"level":{"double":"NaN"}}',
      {
        counts: [null, "7", 7n, 9007199254740993n],
        raw: { a: raw },
        level: { double: Number.NaN },
      },
      '{"counts":[],"raw":{"a":"no base64"},"level":{"int":1}}',
      /\/raw\/a/,
    ],
    [
      capnpCodec(struct),
      '{"count":18446744073709551615,"level":1.5,"raw":"AQID"}',
      { count: 2n ** 64n - 1n, level: 1.5, raw },
      '{"count":-1,"level":1,"raw":""}',
      /\/count/,
    ],
  ])(
    "encodes $name, and names a field that does not fit",
    async (codec, json, value, bad, field) => {
      const office = await openOffice(codec);
      expect(await send(office, [json])).toEqual(done);
      const asArguments = await send(office, [json, bad]);
      expect(asArguments.stderr).toMatch(/^plexo: message 2 fits no announced schema: .*\n$/);
      expect(asArguments.stderr).toMatch(field);
      const asLines = await send(office, [], `${json}\n${bad}\n${json}\n`);
      expect(asLines.stderr).toMatch(/^plexo: line 2 fits no announced schema: /);
      expect([asArguments.exitCode, asLines.exitCode]).toEqual([1, 1]);
      expect(office.got).toEqual([value, value]);
    },
  );

  test("ends with 2 if no program announces a schema", async () => {
    const office = await openOffice(avroCodec("int"), { visibility: "no-schemas" });
    const { exitCode, stderr } = await send(office, ["1"]);
    expect(stderr).toContain("no program announces one");
    expect(exitCode).toBe(2);
  });
});
