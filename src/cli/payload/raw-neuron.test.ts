import { Buffer } from "node:buffer";
import { expect, test } from "vitest";
import { Plexus } from "../../plexus.ts";
import { keptNeuronOf } from "./raw-neuron.ts";

test("of a topic, all that one sender keeps is followed, whatever its keys are", async () => {
  await using plexus = new Plexus();
  const state = plexus.state(keptNeuronOf("dev.home.Door.json"));
  const payloads = ['{"name":"front"}', '{"name":"back"}'];
  for (const each of payloads) await plexus.transmitRaw("dev.home.Door.json", Buffer.from(each));
  await state.ready;
  expect([...state.entries()].map(({ value }) => Buffer.from(value).toString())).toEqual(payloads);
});
