import { expect, test } from "vitest";
import { z } from "zod";
import { jsonCodec } from "../codec/json.ts";
import { identityOf } from "../core/schema-identity.ts";
import { RecordedSchemas } from "./recorded-schemas.ts";

test("a message gets a schema that was recorded later, but only the one with its id", async () => {
  const { id, schema } = identityOf(jsonCodec(z.number()));
  const source = { topic: "dev.Heat.json", sender: "tank", timeMs: 0 };
  const message = { ...source, kind: "message", payload: new Uint8Array(0) };
  const batches = [
    [{ ...message, schemaId: id }],
    [{ ...message, schemaId: "0123456789abcdef" }],
    [{ ...source, kind: "type", schema }],
  ];
  const schemas = [];
  for await (const [event] of new RecordedSchemas().complete(batches)) schemas.push(event.schema);
  expect(schema).toBeDefined();
  expect(schemas).toEqual([schema, undefined, schema]);
});
