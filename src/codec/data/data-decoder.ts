/** The decoding half of a codec whose payloads are plain data, such as JSON or CBOR. */
import { PayloadTap } from "../payload-tap.ts";
import type { Decoder, Schema } from "../schema.ts";

interface DataDecoder<T> {
  readonly decode: (bytes: Uint8Array) => T;
  /** Adds `dataIn` to the codec's schema. */
  readonly withData: (schema: Schema | undefined) => Schema | undefined;
}

export function dataDecoder<T>(
  read: Decoder["decode"],
  fromWire: (wire: unknown) => T,
): DataDecoder<T> {
  const tap = new PayloadTap((bytes) => fromWire(read(bytes)));
  const dataIn: Schema["dataIn"] = (outer, payload) => tap.unwrap(outer, payload).map(read);
  return { decode: tap.decode, withData: (schema) => schema && Object.assign(schema, { dataIn }) };
}
