import { expect, test } from "vitest";
import * as z from "zod";
import {
  jsonSchemaOf,
  keptByTank,
  openHistory,
} from "../../../../../test/support/console/events.ts";

const marked = { problem: true };
const text = z.string().optional().meta(marked);

/** @param problems The further fields of a tank's report, as JSON Schemas or zod's. */
function openTank(problems: object, kept = keptByTank) {
  const { describe, send, status, queries } = openHistory();
  const entries = Object.entries(problems).map(([name, field]) => [
    name,
    field instanceof z.ZodType ? z.toJSONSchema(field) : field,
  ]);
  const properties = { tank: { type: "string" }, ...Object.fromEntries(entries) };
  const source = { topic: "dev.Tank.json", key: "A" };
  describe(0, { ...source, kept, schema: jsonSchemaOf({ type: "object", properties }) });
  const overview = () => queries.overview({ search: "", limit: 24, selected: [] });
  let ms = 0;
  return {
    send,
    overview,
    report: (fields: object) => send(ms++, { tank: "A", ...fields }, source),
    expire: () => status(ms++, "expired", source),
    rows: async () => (await overview()).cards[0].rows.map(({ name, warning }) => [name, warning]),
  };
}

test.each([
  ["an optional text", text],
  ["a marked text that may be null", z.string().meta(marked).nullable()],
  ["an enumeration", z.enum(["no probe"]).nullish().meta(marked)],
  ["Pydantic's optional text", { anyOf: [{ type: "string" }, { type: "null" }], ...marked }],
])("%s is a problem while it has a text", async (_, reason) => {
  const { report, rows, overview } = openTank({ reason });
  for (const calm of [undefined, null, "", " "]) {
    report({ celsius: 9, reason: "no probe" });
    expect(await rows()).toEqual([[expect.any(String), "no probe"]]);
    expect(await overview()).toMatchObject({ problemCount: 1 });
    report({ celsius: 9, reason: calm });
    expect(await rows()).toEqual([[expect.any(String), undefined]]);
    expect(await overview()).toMatchObject({ problemCount: 0 });
  }
});

test("every marked text counts, in one line of limited length", async () => {
  const { report, rows } = openTank({ probe: text, chiller: text });
  report({ celsius: 9, chiller: "no\nreply" });
  expect(await rows()).toEqual([[expect.any(String), "no reply"]]);
  report({ celsius: 9, probe: "nan", chiller: "x".repeat(500) });
  expect(await rows()).toEqual([[expect.any(String), expect.stringMatching(/^nan; x{115}…$/)]]);
});

test.each([
  ["an unmarked enumeration", z.enum(["none", "dry"]), "none"],
  ["a marked number", z.number().meta(marked), 3],
  ["a marked flag", z.boolean().meta(marked), true],
])("%s stays an ordinary row", async (_, schema, problem) => {
  const { report, overview } = openTank({ problem: schema });
  report({ celsius: 9, problem });
  const { cards, problemCount } = await overview();
  expect(cards[0].rows.map(({ field }) => field)).toContain("problem");
  expect(problemCount).toBe(0);
});

test("a report without readings shows its problem, until it is stale", async () => {
  const { report, expire, rows, overview } = openTank({ reason: text });
  report({ reason: "no probe", entities: { cooling: "switch/a" } });
  expect(await rows()).toContainEqual(["Tank", "no probe"]);
  expire();
  expect(await rows()).toContainEqual(["Tank", undefined]);
  expect(await overview()).toMatchObject({ problemCount: 1 });
});

test("a problem appears once while its report has never had a reading", async () => {
  const { report, overview } = openTank({ celsius: z.number().nullable(), reason: text });
  report({ celsius: null, reason: "no probe" });
  const { cards } = await overview();
  expect(cards[0].rows).toMatchObject([{ text: "no value", warning: "no probe" }]);
});

test("the rows of a report with entities come first, under the names of their fields", async () => {
  const { report, send, rows } = openTank({ reason: text });
  send(0, { tank: "A", celsius: 8 }, { topic: "dev.SetPoint.json", key: "A" });
  report({ temperature: 9, entities: { cooling: "switch/a" } });
  const names = (await rows()).map(([name]) => name);
  expect(names).toEqual(["Cooling", "Temperature", "Set point"]);
});

test("a healthy card has no Remove for a stored list of devices", async () => {
  const { report, send, overview } = openTank({}, { ...keptByTank, isDurable: true });
  const probe = { topic: "plexo.devices.Reading.json", key: "sensor/a" };
  send(0, { device: "Probe", name: "Heat", value: 9.3 }, probe);
  report({ entities: { heat: "sensor/a" } });
  expect((await overview()).cards[0]).toMatchObject({ title: "Tank A", removal: undefined });
});
