/** The OpenAPI document. The release step `clients` tries it with real generators. */
import { Ajv2020 } from "ajv/dist/2020.js";
import { expect, test } from "vitest";
import { generateOpenApi } from "../../../src/server/http/openapi.ts";
import { variedTypes } from "../../support/varied-types.ts";
import { Bubble, openSite, Pour } from "./site.ts";

const types = [...variedTypes.map(({ neuron }) => neuron), Bubble, Pour];
const to = (name: string) => ({ $ref: `#/components/schemas/${name}` });

async function openDocument() {
  const site = await openSite({ types });
  const { json: document } = await site.call("/openapi.json");
  const ajv = new Ajv2020({ strict: false, validateFormats: false }).addSchema(document, "api");
  const fits = (name: string, value: unknown) => ajv.validate(`api${to(name).$ref}`, value);
  return { site, document, fits };
}

function documentOf(schemas: Record<string, unknown>) {
  const announced = Object.entries(schemas).map(([topic, schema]) => {
    const text = typeof schema === "string" ? schema : JSON.stringify(schema);
    return { topic, senders: [], listeners: [{ schema: { notation: "json-schema", text } }] };
  });
  return generateOpenApi(announced);
}

test("the state of each type fits its schema, and other values do not", async () => {
  const { site, fits } = await openDocument();
  for (const { name, neuron, json } of variedTypes) {
    const { status } = await site.call(`/topics/${neuron.name}`, { body: json });
    const { entries } = (await site.call(`/state/${neuron.name}`)).json;
    const verdicts = [fits(`${name}Entry`, entries[0]), fits(name, [true])];
    expect({ name, status, verdicts }).toEqual({ name, status: 202, verdicts: [true, false] });
  }
  expect(fits("Position", { at: [1, 2, 3] })).toBe(false);
  expect(fits("Series", { points: ["a", "b"] })).toBe(false);
  expect(fits("Order", { serial: 1, levels: [] })).toBe(false);
  expect(fits("Specimen", { radius: 1, side: {} })).toBe(false);
  const edges = [-(2n ** 63n) - 1n, -(2n ** 63n), 2n ** 63n - 2n, 2n ** 63n];
  expect(edges.map((each) => fits("Specimen", { wide: `${each}` }))).toEqual([
    false,
    true,
    true,
    false,
  ]);
});

test("events fit their schemas", async () => {
  const { site, fits } = await openDocument();
  const streams = {
    Level: await site.events("dev.Level.json"),
    Bubble: await site.events(Bubble.name),
    Pattern: await site.events("dev.>"),
  };
  await site.call("/topics/dev.Level.json", { body: "1" });
  await site.call(`/topics/${Bubble.name}`, { body: { count: 1 } });
  const receipt = await site.call("/state/dev.Level.json", { method: "DELETE" });
  expect(fits("Receipt", receipt.json)).toBe(true);
  for (const [name, stream] of Object.entries(streams)) {
    await expect.poll(() => stream.flat()).toContain(name === "Bubble" ? "message" : "withdrawn");
    expect(stream.filter(([event, data]) => !fits(`${name}Event`, { event, data }))).toEqual([]);
  }
  expect(fits("LevelEvent", { event: "entry", data: { key: "" } })).toBe(false);
});

test("schemas have the forms that generators need", async () => {
  const { document } = await openDocument();
  expect(document.components.schemas).toMatchObject({
    Sale: { properties: { price: { format: "double", description: "Unit: €" } } },
    Count: { properties: { total: { format: "int64" } } },
    Position: { properties: { at: { items: { format: "double" }, maxItems: 2 } } },
    Command: { discriminator: { propertyName: "kind", mapping: { open: to("CommandOpen").$ref } } },
    Move: { properties: { from: to("Place") } },
    StockPlaces: { additionalProperties: to("Place") },
    PumpState: { properties: { entries: {} } },
    Photo: { properties: { at: { format: "date-time" }, data: { format: "byte" } } },
    Cask: { properties: { next: { anyOf: [to("Cask"), { type: "null" }] } } },
    Order: { properties: { serial: { format: "uint64" } } },
  });
  expect(new URL(document.servers[0].url, "http://pi/plexo/openapi.json").pathname).toBe("/plexo/");
  const timeout = new RegExp(
    document.paths["/ask/dev.brewery.Pour.json"].post.parameters[0].schema.pattern,
  );
  expect(["0ms", "5s", "60min", "61min", "soon"].filter((each) => timeout.test(each))).toEqual([
    "5s",
    "60min",
  ]);
});

test("definitions of one name are shared only if all that they refer to is equal", async () => {
  const schemaOf = (type: string) => ({
    properties: { at: { $ref: "#/$defs/Place" } },
    $defs: { Place: { properties: { room: { $ref: "#/$defs/Room" } } }, Room: { type } },
  });
  const { components } = await documentOf({
    "a.A.json": schemaOf("string"),
    "a.B.json": schemaOf("integer"),
    "a.C.json": schemaOf("string"),
  });
  const places = ["A", "B", "C"].map((name) => components.schemas[name].properties.at);
  expect(places).toEqual(["Place", "Place2", "Place"].map(to));
});

test("an unusable schema or codec affects only its own type", async () => {
  const { components, paths } = await documentOf({
    "a.Broken.json": "{",
    "a.Deep.json": `${'{"items":'.repeat(500)}{}${"}".repeat(500)}`,
    "a.Elsewhere.json": { $ref: "other.json" },
    "a.Gärung.json": { type: "string" },
    "a.Raw.bytes": {},
  });
  const { Broken, Deep, Elsewhere, Garung } = components.schemas;
  for (const { description } of [Broken, Deep]) expect(description).toContain("cannot be read");
  expect([Elsewhere, Garung]).toEqual([{}, { type: "string" }]);
  expect(Object.keys(paths)).not.toContain("/topics/a.Raw.bytes");
});

test("a string topic requires a body, as the document says", async () => {
  const { call } = await openSite({ types });
  const post = (headers) => call("/topics/dev.Line.string_UTF-8", { method: "POST", headers });
  expect((await post({})).status).toBe(400);
  expect((await post({ "content-type": "text/plain" })).status).toBe(202);
});
