import { toStandardJsonSchema } from "@valibot/to-json-schema";
import * as v from "valibot";
import { expect, onTestFinished, test, vi } from "vitest";
import * as z from "zod";
import { jsonCodec } from "../json.ts";
import { hints } from "./hints.ts";

const documentOf = (schema) => JSON.parse(jsonCodec(schema).schema.text);
const id = (): string => crypto.randomUUID();
const zod = (a: z.ZodType): z.ZodType => z.object({ a });

test.each([
  ["a random id", zod(z.string().default(id))],
  ["the time", zod(z.number().default(Date.now))],
  ["a later time", zod(z.string().default(() => new Date(Date.now() + 9e6).toISOString()))],
  ["an object", zod(z.object({ id: z.string() }).default(() => ({ id: id() })))],
  ["a described prefault", zod(z.string().prefault(id).describe("an id"))],
  ["a fallback", zod(z.string().catch(id))],
  ["valibot", toStandardJsonSchema(v.object({ a: v.optional(v.string(), id) }))],
])("a hint replaces a computed default: %s", (_, schema) => {
  const { a } = documentOf(schema).properties;
  expect(a).not.toHaveProperty("default");
  expect(a.$comment).toContain(hints.computed);
});

test("a field may be named default", () => {
  expect(documentOf(z.object({ default: z.string().default(id) })).properties).toEqual({
    default: { type: "string", $comment: hints.computed },
  });
});

test("constant defaults keep the library's text, also if the clock is simulated", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const schema = z.object({
    id: z.string().default(id()),
    all: z.array(z.int()).default(() => []),
  });
  const exported = z.toJSONSchema(schema, { io: "input" });
  expect(jsonCodec(schema).schema.text).toBe(JSON.stringify(exported, undefined, 2));
});
