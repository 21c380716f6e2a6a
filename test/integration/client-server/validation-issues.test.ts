/** A form can mark every wrong field from the error of `transmit` or `ask`. */
import { type } from "arktype";
import { Neuron, Plexus, Question } from "plexo";
import { connect } from "plexo/client";
import { jsonCodec } from "plexo/json";
import * as v from "valibot";
import { expect, onTestFinished, test } from "vitest";
import * as z from "zod";
import { brewery, Note, startServer } from "./wire.ts";

test.each([
  ["zod", z.object({ name: z.string(), pin: z.number() })],
  ["valibot", v.object({ name: v.string(), pin: v.number() })],
  ["arktype", type({ name: "string", pin: "number" })],
])("details.issues lists the issues of %s, and is not enumerable", async (_, schema) => {
  const { url } = await startServer();
  const client = connect(url);
  onTestFinished(() => client.close({ lingerMs: 0 }));
  const Form = new Neuron("Form", brewery, jsonCodec(schema));
  const Submit = new Question(Form, Note);
  const wrong = { name: 1, pin: "secret" };
  const plexus = await Plexus.open("pair://127.0.0.1:0?bind");
  onTestFinished(() => plexus.close({ lingerMs: 0 }));
  const errors = await Promise.all(
    [plexus.transmit(Form, wrong), client.transmit(Form, wrong), client.ask(Submit, wrong)].map(
      (call) => call.catch((error) => error),
    ),
  );
  for (const { details } of errors) {
    expect(details.issues.map(({ path }) => path[0].key ?? path[0])).toEqual(["name", "pin"]);
    expect(Object.keys(details)).toEqual(["topic"]);
  }
});

test("details.issues has the first 100 issues of a payload", async () => {
  const payload = jsonCodec().encode(Array.from({ length: 150 }, String));
  const decode = async () => jsonCodec(z.array(z.number())).decode(payload);
  const { details } = await decode().catch((error) => error);
  expect(details.issues.map(({ path }) => path[0])).toEqual([...Array(100).keys()]);
  expect(Object.keys(details)).toEqual(["subject", "pointer", "reason"]);
  expect(details.reason).toContain("and 149 more");
});
