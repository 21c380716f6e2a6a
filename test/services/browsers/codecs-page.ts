/** Codecs with a value for each. The test runs this module in Node and in a page, and compares. */
import { bytesCodec, type Codec, stringCodec } from "plexo";
import { capnpCodec } from "plexo/capnp";
import { cborCodec } from "plexo/cbor";
import { compressedCodec } from "plexo/compressed";
import { encryptedCodec } from "plexo/encrypted";
import { jsonCodec } from "plexo/json";
import { jsonSchemaCodec } from "plexo/json-schema";
import { msgpackCodec } from "plexo/msgpack";
import { pickleCodec } from "plexo/pickle";
import { messageSchema, protobufCodec } from "plexo/protobuf";
import { Specimen } from "../../support/capnp/specimen.capnp.ts";
import { everything as capnpValue } from "../../support/capnp/specimens.ts";
import { SpecimenSchema } from "../../support/protobuf/specimen_pb.ts";
import { everything as protobufValue } from "../../support/protobuf/specimens.ts";

const plain = { tank: "Å 🍺", celsius: [11.4, -3], isOpen: true, note: null };
const binary = { ...plain, at: new Date(5_001), raw: Uint8Array.of(0, 255), count: 2n ** 60n };
const schema = { type: "object", required: ["tank"] };
const $schema = "https://json-schema.org/draft/2020-12/schema";
const key = { id: 7, key: new Uint8Array(32).fill(3) };
const protobuf = protobufCodec(SpecimenSchema);

export const samples: Readonly<Record<string, readonly [codec: Codec<unknown>, value: unknown]>> = {
  string: [stringCodec, plain.tank],
  bytes: [bytesCodec, binary.raw],
  json: [jsonCodec(), plain],
  "json-schema 07": [jsonSchemaCodec(schema), plain],
  "json-schema 2020-12": [jsonSchemaCodec({ $schema, ...schema }), plain],
  msgpack: [msgpackCodec(), binary],
  cbor: [cborCodec(), binary],
  pickle: [pickleCodec(), { ...binary, set: new Set([1]), map: new Map([[1, "a"]]) }],
  protobuf: [protobuf, protobufValue],
  capnp: [capnpCodec(Specimen, { enums: {} }), capnpValue],
  encrypted: [encryptedCodec(jsonCodec(), [key]), plain],
  gzip: [compressedCodec(jsonCodec(), "gzip"), Array.from({ length: 9_000 }, (_, at) => at ** 2)],
};

/** Decodes each payload, and encodes the value again. Bytes travel to and from a page as arrays. */
export function echo(payloads: Readonly<Record<string, number[]>>): Record<string, number[]> {
  const echoes = Object.entries(samples).map(([name, [codec]]) => {
    const value = codec.decode(Uint8Array.from(payloads[name] ?? []));
    return [name, [...codec.encode(value)]] as const;
  });
  return Object.fromEntries(echoes);
}

export function schemaTexts(): string[] {
  const texts = Object.values(samples).map(([codec]) => codec.schema?.text ?? "");
  return [...texts, messageSchema(protobuf.schema?.text ?? "").typeName];
}
