/**
 * The entry point `plexo/schemas`: decodes, encodes, compares and generates types by the schemas that
 * programs announce, for tools that do not know the types at compile time.
 */

export { readFields, type SchemaField } from "../../codec/json-schema/fields.ts";
export type { ComparableSchema } from "../../codec/schema.ts";
export { idOfSchema } from "../../core/schema-identity.ts";
export {
  type AnnouncedType,
  type GenerateTypesOptions,
  generateTypes,
} from "./generate-types.ts";
export { loadSchema } from "./load-schema.ts";
export { loadTranscoder } from "./load-transcoder.ts";
export { type Decoder, type DecoderOptions, loadDecoder } from "./payload-decoder.ts";
export type { Transcoder } from "./transcoder.ts";
