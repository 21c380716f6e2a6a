/** How often `plexo serve --log` decodes a binary message, and compares a description. */
import { writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { type Codec, Neuron, Plexus } from "plexo";
import { avroCodec } from "plexo/avro";
import { connect } from "plexo/client";
import { msgpackCodec } from "plexo/msgpack";
import { PairGanglion } from "plexo/pair";
import { messageSchema, protobufCodec } from "plexo/protobuf";
import { expect, onTestFinished, test } from "vitest";
import { makeFolder, startServe } from "../../support/console/running-serve.ts";
import { freePort } from "../../support/free-port.ts";
import { clientOf } from "../http/site.ts";
import { brewery } from "./wire.ts";

/** Runs in the server. `GET /NAME` counts the calls of functions with that name since the last request. */
const counterOf = (port: number) => `
  import { createServer } from "node:http";
  import { Session } from "node:inspector/promises";
  const session = new Session();
  session.connect();
  await session.post("Profiler.enable");
  await session.post("Profiler.startPreciseCoverage", { callCount: true });
  createServer(async ({ url }, response) => {
    const { result } = await session.post("Profiler.takePreciseCoverage");
    const all = result.flatMap(({ functions }) => functions);
    const named = all.filter(({ functionName }) => functionName === decodeURIComponent(url.slice(1)));
    response.end(String(named.reduce((sum, { ranges }) => sum + ranges[0].count, 0)));
  }).listen(${port}, "127.0.0.1").unref();`;

async function startSite() {
  const file = makeFolder();
  const counterPort = await freePort();
  writeFileSync(file("count.mjs"), counterOf(counterPort));
  const bind = { host: "127.0.0.1", port: await freePort() };
  const program = new Plexus({ ganglia: [new PairGanglion({ bind })], lingerMs: 0 });
  onTestFinished(() => program.close());
  const files = ["--log", file("log.mcap"), "--max-size", "1GB", "--store", file("store")];
  const { origin, socketUrl, token } = await startServe(
    [`pair://${bind.host}:${bind.port}`, ...files],
    { env: { NODE_OPTIONS: `--import=${pathToFileURL(file("count.mjs")).href}` } },
  );
  const headers = { authorization: `Bearer ${token}` };
  return {
    program,
    stream: await clientOf(origin).events("dev.brewery.%3E", { headers }),
    read: async (path: string) => (await fetch(origin + path, { headers })).text(),
    takeCount: async (name: string) =>
      (await fetch(`http://127.0.0.1:${counterPort}/${encodeURIComponent(name)}`)).json(),
    join: () => {
      const client = connect(socketUrl, { token });
      onTestFinished(() => client.close());
      return client;
    },
  };
}

const proto =
  '// a.Level\nsyntax = "proto3";\npackage a;\nmessage Level {\nstring tank = 1;\nint64 count = 2;\n}';
const fields = [
  { name: "tank", type: "string" },
  { name: "count", type: "long" },
] as const;
/** By a function that runs once in each decoding of these values. */
const codecs: Record<string, unknown> = {
  wide: msgpackCodec(undefined, { int64: "bigint" }),
  fromBinary: protobufCodec(messageSchema(proto)),
  AvroReader: avroCodec({ type: "record", name: "Level", fields }, { int64: "bigint" }),
};

test("a binary message is decoded once for the log, the console, HTTP and pages", async () => {
  const { program, stream, read, takeCount, join } = await startSite();
  const [page, device] = [join(), join()];
  let count = 2n ** 40n;
  for (const [decoder, given] of Object.entries(codecs)) {
    const codec = given as Codec<{ tank: string; count: bigint }>;
    const Kept = new Neuron("Kept", brewery, codec, { keep: "tank" });
    for (const type of [Kept, new Neuron("Plain", brewery, codec)]) {
      let shown: bigint | undefined;
      program.react(type, () => {});
      await page.react(type, (value) => void (shown = value.count)).ready;
      await expect.poll(() => read("/topics")).toContain(type.name);
      for (const [name, sender] of Object.entries({ program, device })) {
        const sendAndCount = async () => {
          const value = { tank: "A", count: ++count };
          await sender.transmit(type, {
            ...value,
            ...(codec.name === "protobuf" && { $typeName: "a.Level" }),
          });
          const member = new RegExp(`"count":"?${count}`);
          await expect.poll(() => shown).toBe(count);
          await expect.poll(() => JSON.stringify(stream)).toMatch(member);
          if (type === Kept) expect(await read(`/state/${type.name}`)).toMatch(member);
          return await takeCount(decoder);
        };
        // A part lags behind while it waits for the description of a new sender.
        await sendAndCount();
        await expect.poll(sendAndCount, { message: `${type.name} of a ${name}` }).toBe(1);
      }
    }
  }
});

test("/state and /metrics decode only the kept values that no reader has read", async () => {
  const { program, read, takeCount } = await startSite();
  const Level = new Neuron("Level", "dev.cellar", codecs.AvroReader, { keep: "tank" });
  // More than the server's cache of the last burst holds.
  for (let index = 0; index < 1_000; index++)
    await program.transmit(Level, { tank: `tank ${index}`, count: 1n });
  const state = () => read(`/state/${Level.name}`);
  await expect.poll(async () => JSON.parse(await state()).entries).toHaveLength(1_000);
  const readAndCount = async () => {
    await takeCount("AvroReader");
    await state();
    expect(await read("/metrics")).toContain("tank 999");
    return await takeCount("AvroReader");
  };
  // A snapshot may still replace the payloads.
  await expect.poll(readAndCount).toBe(0);
  await program.transmit(Level, { tank: "tank 0", count: 77n });
  await expect.poll(state).toMatch(/"count":"?77/);
});

test("a changed description is compared once for the log, the console and HTTP", async () => {
  const { program, read, takeCount } = await startSite();
  let index = 0;
  const changeCount = 5;
  // With one change, a call that is counted late could make a wrong count look right.
  const describeAndCount = async () => {
    for (let change = 0; change < changeCount; change++) {
      const type = new Neuron(`Type${index++}`, brewery, msgpackCodec());
      program.react(type, () => {});
      await expect.poll(() => read("/topics")).toContain(type.name);
    }
    // The monitor's method that calls `Types.compare`, which has no unique name.
    return await takeCount("#described");
  };
  await expect.poll(describeAndCount).toBe(changeCount);
});
