import { jsonCodec } from "plexo/json";
import { expect, test } from "vitest";
import { z } from "zod";
import { JsonCheck } from "../../../inspect/json-check.ts";
import { SubscriberModel } from "./subscriber-model.ts";

const idle = { node: "office", reactantCount: 1, deliveredCount: 0, waitingCount: 0 };
const called = { ...idle, deliveredCount: 1 };
const misfits = misfitsAt(z.number());

function misfitsAt(n: z.ZodType) {
  return new JsonCheck(jsonCodec(z.object({ n })).schema.text).misfitsOf({ n: "7" });
}

test.each([0, 30])("silence after %i earlier refusals is no refusal", (refusedCount) => {
  const subscriber = new SubscriberModel(idle, refusedCount);
  expect(subscriber.verdictBy(idle, refusedCount, 4_000, misfits)).toBeUndefined();
  expect(subscriber.verdictBy(idle, refusedCount, 5_000, misfits)).toBe("unknown");
});

test("a refusal beside a call counts if the schema is strict", () => {
  expect(new SubscriberModel(idle, 0).verdictBy(called, 1, 100, misfits)).toBe("refused");
});

test.each([
  ["coerces", z.coerce.number()],
  ["coerces what is not null", z.coerce.number().nullable()],
  ["converts", z.string().toLowerCase().min(2)],
])("if the subscriber %s, a refusal counts only without a call", (_, schema) => {
  const doubts = misfitsAt(schema);
  const subscriber = new SubscriberModel(idle, 0);
  expect(subscriber.verdictBy(idle, 1, 100, doubts)).toBeUndefined();
  expect(subscriber.verdictBy(called, 1, 500, doubts)).toBe("unknown");
  expect(subscriber.verdictBy(idle, 1, 2_000, doubts)).toBe("refused");
});
