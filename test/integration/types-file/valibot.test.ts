/** Valibot's converter throws for much that its schemas allow, and leaves out the rest. */
import { toStandardJsonSchema } from "@valibot/to-json-schema";
import * as v from "valibot";
import { test } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import { msgpackCodec } from "../../../src/codec/msgpack.ts";
import { expectCases } from "./cases.ts";

const object = (entries) => toStandardJsonSchema(v.object(entries));
const text = (...actions) => jsonCodec(object({ a: v.pipe(v.string(), ...actions) }));
const binary = { at: new Date(5_000), big: 5n, bytes: Uint8Array.of(1) };

test("a written neuron accepts what valibot accepts, and keeps the types strict", {
  tags: "long",
}, async () => {
  await expectCases({
    Checked: {
      codec: text(v.check((a) => a !== "")),
      valid: [{ a: "a" }],
      mistyped: [{ a: 1 }, { a: "a", b: 1 }],
    },
    NoFlags: { codec: text(v.regex(/^a$/)), refused: [{ a: "A" }] },
    AnyCase: { codec: text(v.regex(/^a$/i)), valid: [{ a: "A" }], refused: [{ a: 1 }] },
    Units: { codec: text(v.minLength(2)), valid: [{ a: "🍺" }], refused: [{ a: "a" }] },
    Trimmed: { codec: text(v.trim(), v.maxLength(1)), tolerated: [{ a: " a " }] },
    Fallback: {
      codec: jsonCodec(
        object({
          a: v.fallback(v.number(), 0),
          b: v.fallback(v.pipe(v.number(), v.minValue(1)), 1),
        }),
      ),
      tolerated: [{}, { a: "", b: 0 }],
      mistyped: [{ a: "", b: 1 }],
    },
    Binary: {
      codec: msgpackCodec(
        object({ at: v.date(), big: v.bigint(), bytes: v.instance(Uint8Array) }),
        {
          int64: "bigint",
        },
      ),
      valid: [binary],
      mistyped: Object.keys(binary).map((name) => ({ ...binary, [name]: 1 })),
    },
  });
});
