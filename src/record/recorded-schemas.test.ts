import { describe, expect, test } from "vitest";
import { described, message } from "../../test/support/exports.ts";
import { RecordedSchemas } from "./recorded-schemas.ts";

const inUnit = (unit, more = {}) =>
  described(0, { notation: "json-schema", text: JSON.stringify({ type: "number", unit }) }, more);
const withoutSchema = (more = {}) => described(0, undefined, more);
const several = () => withoutSchema({ hasSeveralSchemas: true });
const reading = message(0, 31);

describe.for([
  ["in one batch", (events) => [events]],
  ["in many batches", (events) => events.map((event) => [event])],
])("after a sender's schema is missing, %s", ([, batchesOf]) => {
  async function unitsOf(events) {
    const units = [];
    for await (const batch of new RecordedSchemas().complete(batchesOf(events))) {
      const messages = batch.filter(({ kind }) => kind === "message");
      units.push(...messages.map(({ schema }) => schema && JSON.parse(schema.text).unit));
    }
    return units;
  }

  test.for([
    ["the schema comes back", ["bar"], [inUnit("bar")]],
    ["it comes back later", ["bar", "bar"], [withoutSchema(), reading, inUnit("bar")]],
    ["it comes back and goes", ["bar", undefined], [inUnit("bar"), withoutSchema(), reading]],
    ["nothing follows", [undefined], []],
    ["another schema follows", [undefined], [inUnit("psi"), inUnit("bar")]],
    ["several schemas follow", [undefined], [several(), inUnit("bar")]],
    ["only another sender has it", [undefined], [inUnit("bar", { sender: "other" })]],
  ] as const)("if %s, its readings have the units %j", async ([, units, later]) => {
    expect(await unitsOf([inUnit("bar"), withoutSchema(), reading, ...later])).toEqual(units);
  });
});

test("a retraction holds back only a limited part of a recording", async () => {
  const large = message(0, "x".repeat(2 ** 20));
  let readCount = 0;
  function* batches() {
    yield [inUnit("bar"), withoutSchema()];
    while (++readCount < 100) yield [large];
  }
  await new RecordedSchemas().complete(batches()).next();
  expect(readCount).toBe(8);
});
