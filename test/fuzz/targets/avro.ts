import { avroCodec } from "../../../src/codec/avro.ts";
import { avroSubject, specimenSchema } from "../../support/conformance/subjects/avro.ts";
import { codecTarget } from "../codec-target.ts";
import { asciiTokens, type FuzzTarget, hexTokens } from "../target.ts";

const { fields } = specimenSchema as { readonly fields: readonly object[] };
/** An older version, with fields that the reader skips. */
const olderSchema = {
  ...(specimenSchema as object),
  fields: [
    { name: "dropped", type: { type: "array", items: "int" }, default: [] },
    { name: "droppedToo", type: { type: "map", values: "null" }, default: {} },
    ...fields,
  ],
};
const olderHead = avroCodec(olderSchema).encode(avroSubject.samples[0]).subarray(0, 10);

/** A record with a field of each kind. */
export const avro: FuzzTarget = codecTarget(avroCodec(specimenSchema, { writers: [olderSchema] }), [
  olderHead,
  ...asciiTokens("a", "__proto__"),
  ...hexTokens(
    "c301a078840b628d5321",
    "00",
    "01",
    "02",
    "0261",
    "feffffff0f",
    "ffffffffffffffffff01",
  ),
  // Blocks of elements, with and without their size.
  ...hexTokens("0202", "01040200", "0202610200"),
]);
