/** What the gateway can know of a client that has no plexo. */
import { Neuron, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import * as z from "zod";
import { Bubble, brewery, openSite, Pour, reading, Temperature } from "./site.ts";

const neuronOf = (schema, options = {}) => new Neuron("Heat", brewery, jsonCodec(schema), options);
const topic = "dev.brewery.Heat.json";

/** Posts with the default header of a client that was generated for the type `before`. */
async function postAsGenerated(before, now, path: string, body: unknown) {
  const document = (await (await openSite({ types: [before] })).call("/openapi.json")).json;
  const { name, schema } = document.paths[path].post.parameters.at(-1);
  const site = await openSite({ types: [now] });
  return site.call(path, { body: JSON.stringify(body), headers: { [name]: schema.default } });
}

test.for([
  ["the value", (number) => number, 68],
  ["a~1b/c", (c) => z.object({ "a/b": z.object({ c }).nullable() }), { "a/b": { c: 68 } }],
  ["0/c", (c) => z.array(z.object({ c })), [{ c: 68 }]],
  ["1", (number) => z.tuple([z.string(), number]), ["A", 68]],
  ["0", (number) => z.record(z.string(), number), { A: 68 }],
] as const)(
  "a generated client with another unit in %s is refused",
  async ([name, shape, body]) => {
    const typeIn = (unit) => neuronOf(shape(z.number().meta({ unit })));
    const post = (unit) => postAsGenerated(typeIn(unit), typeIn("°C"), `/topics/${topic}`, body);
    expect(await post("°F")).toMatchObject({
      status: 409,
      text: expect.stringContaining(`sends ${name} in °F`),
    });
    expect((await post("celsius")).status).toBe(202);
  },
);

test("a generated client's request in another unit is refused", async () => {
  const [before, now] = ["°F", "°C"].map((unit) => new Question(neuronOf(reading(unit)), Bubble));
  const response = await postAsGenerated(before, now, `/ask/${topic}`, { tank: "A", degrees: 68 });
  expect(response.status).toBe(409);
});

test("a post without its key field has the field's default as its key", async () => {
  const { call, program, untilListed } = await openSite();
  const state = program.state(
    neuronOf(z.object({ tank: z.string().default("A") }), { keep: "tank" }),
  );
  await untilListed(topic);
  expect((await call(`/topics/${topic}`, { body: {} })).json).toMatchObject({ key: "A" });
  await expect.poll(() => state.entry("A")?.value).toEqual({ tank: "A" });
});

test("posts and requests continue the client's trace", async () => {
  const { call, program, untilListed } = await openSite();
  const headers = { traceparent: `00-${"a".repeat(32)}-${"b".repeat(16)}-01`, baggage: "tenant=7" };
  const traces = [];
  for (const type of [Bubble, Temperature])
    program.react(type, (_, { trace }) => void traces.push(trace));
  program.answer(Pour, (_, { trace }) => ({ left: traces.push(trace) }));
  await untilListed(Bubble.name, Temperature.name, Pour.asked.name);
  await call(`/ask/${Pour.asked.name}`, { body: { litres: 1 }, headers });
  await call(`/topics/${Temperature.name}`, { body: { tank: "A", degrees: 11 }, headers });
  await call(`/topics/${Bubble.name}`, { body: { count: 1 }, headers });
  await call(`/topics/${Bubble.name}`, { body: { count: 2 } });
  await expect.poll(() => traces).toEqual([headers, headers, headers, undefined]);
});
