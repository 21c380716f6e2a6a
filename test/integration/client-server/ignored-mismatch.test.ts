/** A program learns that its option `mismatch` cannot work, and the remedies make it work. */
import { toStandardJsonSchema } from "@valibot/to-json-schema";
import { type Codec, Neuron, type NeuronOptions, Plexus, stringCodec } from "plexo";
import { connect } from "plexo/client";
import { compressedCodec } from "plexo/compressed";
import { encryptedCodec } from "plexo/encrypted";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import * as v from "valibot";
import { describe, expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import * as mini from "zod/mini";
import { brewery, startServer } from "./wire.ts";

const inValibot = v.object({ value: v.pipe(v.number(), v.metadata({ unit: "°C" })) });
const inMini = mini.object({ value: mini.number().check(mini.meta({ unit: "°C" })) });
const inZod = (unit: string) => z.object({ value: z.number().meta({ unit }) });
const secret = (codec: Codec<unknown>) =>
  encryptedCodec(codec, [{ id: 1, key: new Uint8Array(32) }]);
const nozzleOf = (
  codec: Codec<unknown>,
  options: NeuronOptions<unknown> = { mismatch: "strict" },
) => new Neuron("Nozzle", brewery, codec, options);

async function openReader(readerKind: string) {
  const { plexus, url } = await startServer();
  const reader = readerKind === "client" ? connect(url) : plexus;
  onTestFinished(() => reader.close({ lingerMs: 0 }));
  const [notices, values] = [[], []];
  reader.on("incident", ({ kind, message }) => kind === "option-ignored" && notices.push(message));
  const subscribe = (neuron: Neuron) =>
    reader.react(neuron, (each) => void values.push(each)).ready;
  return { plexus, notices, values, subscribe };
}

describe.each(["plexus", "client"])("a %s", (kind) => {
  test.each([
    ["valibot", jsonCodec(inValibot), "toStandardJsonSchema"],
    ["zod/mini", jsonCodec(inMini), "instead of zod/mini"],
    ["an encrypted type", secret(jsonCodec(inZod("°C"))), "encrypted"],
    ["encrypted valibot", secret(jsonCodec(inValibot)), "encrypted"],
    ["MessagePack", msgpackCodec(inValibot), "toStandardJsonSchema"],
    ["compression", compressedCodec(jsonCodec(inValibot)), "toStandardJsonSchema"],
  ])("reports once that it compares no units with %s", async (_, codec, text) => {
    const { notices, subscribe } = await openReader(kind);
    await subscribe(nozzleOf(codec));
    await subscribe(nozzleOf(codec, { mismatch: "refuse" }));
    expect(notices).toEqual([expect.stringContaining(text)]);
    expect(notices[0]).toContain(nozzleOf(codec).name);
  });

  test.each([
    ["toStandardJsonSchema", toStandardJsonSchema(inValibot)],
    ["zod", inZod("°C")],
  ])("refuses °F after the remedy %s", async (_, schema) => {
    const { plexus, notices, values, subscribe } = await openReader(kind);
    await subscribe(nozzleOf(jsonCodec(schema)));
    const sender = new Plexus({ lingerMs: 0 });
    plexus.infuse(sender);
    await sender.transmit(nozzleOf(jsonCodec(inZod("°F"))), { value: 392 });
    await sender.transmit(nozzleOf(jsonCodec(inZod("°C"))), { value: 200 });
    await expect.poll(() => values).toEqual([{ value: 200 }]);
    expect(notices).toEqual([]);
  });

  test("reports nothing without a validator or the option", async () => {
    const { notices, subscribe } = await openReader(kind);
    const plain = [jsonCodec(), stringCodec, secret(jsonCodec()), jsonCodec(v.void())];
    const withOwnSchema = { ...jsonCodec(inValibot), schema: jsonCodec(inZod("°C")).schema };
    const withOwnValidator = { ...jsonCodec(), validator: () => true };
    for (const codec of [...plain, withOwnSchema, withOwnValidator])
      await subscribe(nozzleOf(codec));
    await subscribe(nozzleOf(jsonCodec(inValibot), {}));
    await subscribe(nozzleOf(jsonCodec(inValibot), { mismatch: "accept" }));
    expect(notices).toEqual([]);
  });
});

test("a plexus does not read a schema that refers to a later one", async () => {
  const { subscribe } = await openReader("plexus");
  const early = secret(jsonCodec(z.object({ part: z.lazy(() => part) })));
  const subscribed = subscribe(nozzleOf(early));
  const part = z.number();
  await subscribed;
  expect(early.decode(early.encode({ part: 1 }))).toEqual({ part: 1 });
});
