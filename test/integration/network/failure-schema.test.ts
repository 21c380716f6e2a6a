import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { encryptedCodec } from "../../../src/codec/encrypted.ts";
import { jsonCodec } from "../../../src/codec/json.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { Network } from "../../../src/inspect/network/index.ts";
import { untilChanged } from "../../../src/testing/ganglion/until-changed.ts";
import { openPair, openPlexus } from "../../support/joined.ts";

const brewery = new Namespace("dev.brewery");
const Stock = new Neuron("Stock", brewery, jsonCodec(z.object({ tank: z.string() })));
const Level = new Neuron("Level", brewery, jsonCodec(z.number()));
const failure = jsonCodec(z.object({ known: z.array(z.string()) }));

async function openOffice(options = {}) {
  const [near, far] = await openPair();
  const office = openPlexus({ ganglia: [near], ...options });
  const network = new Network(openPlexus({ ganglia: [far] }));
  onTestFinished(() => network.close());
  return { office, network, listener: () => network.type(Stock.name)?.listeners[0] };
}

test("an observer learns the failure schema, also of a handler that replaces another", async () => {
  const { office, network, listener } = await openOffice();
  const first = office.answer(new Question(Stock, Level), () => 1);
  await untilChanged(network, () => listener()?.schema !== undefined);
  expect(listener().failureSchema).toBeUndefined();
  first.unsubscribe();
  office.answer(new Question(Stock, Level, { failure }), () => 1);
  await untilChanged(network, () => listener()?.failureSchema !== undefined);
  expect(listener().failureSchema).toEqual({ notation: "json-schema", text: failure.schema.text });
  expect(Object.keys(listener().schema)).toEqual(["notation", "text"]);
});

const keys = [{ id: 1, key: new Uint8Array(32) }];

test.for([
  ["an encrypted reply", {}, new Neuron("Level", brewery, encryptedCodec(jsonCodec(), keys))],
  ["a plexus that withholds schemas", { visibility: "no-schemas" }, Level],
])("%s has no failure schema", async ([, options, reply]) => {
  const { office, network, listener } = await openOffice(options);
  office.answer(new Question(Stock, reply, { failure }), () => 1);
  await network.ready;
  await untilChanged(network, () => listener() !== undefined);
  expect(listener().failureSchema).toBeUndefined();
});
