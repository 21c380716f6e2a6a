import { expect, test } from "vitest";
import { keyOf } from "../../plexus/network/description.ts";
import { Variants } from "./variants.ts";

const topic = "dev.fleet.Reading.json";
const kept = { hasKeys: true, keyField: "id", isDurable: false, keyCount: 1 };

/** Three equal devices: a, b and c. */
function startFleet() {
  const entries = new Map<string, object>();
  const find = (key: string, node: string): object | undefined => entries.get(`${node} ${key}`);
  // "as": `all` is called only for the first device.
  const variants = new Variants({ all: (key: string) => [find(key, "a")], find } as never);
  const describe = (node: string, type = {}, schema = {}, isStale = false): boolean => {
    const use = { kind: "type", sentCount: 1, reactantCount: 0, kept, ...type };
    const schemas = { kind: "schema", notation: "json-schema", text: "{}", ...schema };
    entries.set(`${node} ${keyOf.type(topic)}`, { value: use, isStale, sender: node });
    entries.set(`${node} ${keyOf.schema(topic)}`, { value: schemas, isStale, sender: node });
    return variants.update(topic, [node]);
  };
  for (const node of "abc") describe(node);
  return { variants, describe, leave: (node: string) => describe(node, {}, {}, true) };
}

test("counters, and devices of a known variant, are no news", () => {
  const { variants, describe, leave } = startFleet();
  const counters = { sentCount: 9, kept: { ...kept, keyCount: 9 } };
  expect([describe("d"), describe("d", counters), leave("a")]).toEqual([false, false, false]);
  expect(variants.representativesOf(topic)).toEqual(["b", "c"]);
});

test.each([
  [{ sentCount: 0, kept: { ...kept, keyCount: 0 } }, {}],
  [{ reactantCount: 1 }, {}],
  [{ answerTopic: "dev.fleet.Reply.json" }, {}],
  [{ requestKeyField: "id" }, {}],
  [{ kept: false }, {}],
  [{ kept: { ...kept, hasKeys: false } }, {}],
  [{ kept: { ...kept, keyField: "tank" } }, {}],
  [{ kept: { ...kept, isDurable: true } }, {}],
  [{ kept: { ...kept, staleAfterMs: 5 } }, {}],
  [{ followers: [] }, {}],
  [{}, { text: "true" }],
  [{}, { isRaw: true }],
  [{}, { failure: { notation: "json-schema", text: "{}" } }],
])("a device with %j and %j is news when it joins, and when it leaves", (type, schema) => {
  const { variants, describe, leave } = startFleet();
  expect(describe("d", type, schema)).toBe(true);
  expect(variants.representativesOf(topic)).toEqual(["a", "b", "d"]);
  expect(leave("d")).toBe(true);
  expect(variants.representativesOf(topic)).toEqual(["a", "b"]);
});

test("another order of the variants is news, because the first schema encodes a post", () => {
  const { variants, describe, leave } = startFleet();
  describe("d", {}, { text: "true" });
  describe("e");
  expect(["a", "b", "c"].map(leave)).toEqual([false, false, true]);
  expect(variants.representativesOf(topic)).toEqual(["d", "e"]);
});
