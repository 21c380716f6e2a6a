/** Converts the schema of a codec into the form in which a plexus announces it. */

import type { Schema } from "../../codec/schema.ts";
import type { AnnouncedCodec } from "./common-codecs.ts";
import type { SchemaText } from "./description.ts";

/** A longer text is not sent. */
const textLengthMax = 64 * 1024;
/** A larger descriptor set is not sent. */
const descriptorBytesMax = 192 * 1024;

/** Undefined if the codec has no schema, has one that is too large, or is encrypted. */
export function announcedSchemaOf(codec: AnnouncedCodec | undefined): SchemaText | undefined {
  if (codec === undefined || codec.isSecret === true) return undefined;
  try {
    const schema: Partial<Schema> = codec.schema ?? {};
    const { notation, text } = schema;
    // A custom codec may have any values in these members.
    if (typeof notation !== "string" || typeof text !== "string") return undefined;
    const descriptors = descriptorsOf(schema);
    if (text.length <= textLengthMax) return { notation, text, ...descriptors };
    // plexo 0.2 requires the member `text`.
    return descriptors && { notation, text: "", ...descriptors };
  } catch {
    // Some schemas can validate values, but have no text.
    return undefined;
  }
}

/** In characters. */
export function lengthOf({ text, descriptorSet = "" }: SchemaText): number {
  return text.length + descriptorSet.length;
}

function descriptorsOf({
  typeName,
  descriptorSet: bytes,
}: Partial<Schema>): Pick<SchemaText, "typeName" | "descriptorSet"> | undefined {
  if (typeof typeName !== "string" || !ArrayBuffer.isView(bytes)) return undefined;
  if (bytes.length > descriptorBytesMax) return undefined;
  const descriptorSet = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return { typeName, descriptorSet };
}
