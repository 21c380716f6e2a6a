/** Protobuf JSON: converts between payloads and ProtoJSON, which has enums by name and times as text. */
import type { DescFile, Registry } from "@bufbuild/protobuf";
import type { Any } from "@bufbuild/protobuf/wkt";
import { type Codec, CodecError } from "plexo";
import type { SchemaText } from "plexo/network";
import { reasonOf } from "../text/cause.ts";
import { definitionIn } from "../cli/announced.ts";

/** Each function throws a {CodecError} if its argument does not fit the schema. */
export interface ProtobufJson {
  readonly decode: Codec<unknown>["decode"];
  readonly print: (bytes: Uint8Array) => string;
  /** @param value Parsed JSON. */
  readonly encode: (value: unknown) => Uint8Array;
}

/** Added to the URL of an `Any` of an unknown type, so that the library prints its bytes. */
const asBytes = "/google.protobuf.BytesValue";

/** @throws {UsageError} (rejects) if the library is not installed, or the schema is invalid. */
export async function protobufJson(schema: SchemaText): Promise<ProtobufJson> {
  const { messageSchema, protobufCodec } = await import("plexo/protobuf");
  const type = messageSchema(definitionIn(schema));
  const codec = protobufCodec(type);
  const { create, createRegistry, fromJson, toBinary, toJson } = await import("@bufbuild/protobuf");
  const common = await import("@bufbuild/protobuf/wkt");
  const files = new Set<DescFile>([type.file]);
  for (const file of files) for (const each of file.dependencies) files.add(each);
  // "as": their names say what they are.
  const commonFiles = Object.entries(common).flatMap(([name, file]) =>
    name.startsWith("file_google_") ? [file as DescFile] : [],
  );
  // For extensions, and the contents of `Any`.
  const registry = createRegistry(...commonFiles, ...files);
  return {
    decode: (bytes) => codec.decode(bytes),
    print(bytes) {
      const message = codec.decode(bytes);
      const urls = new Set<unknown>();
      for (const any of unknownAnysIn(message, registry)) {
        const wrapper = create(common.BytesValueSchema, { value: any.value });
        any.value = toBinary(common.BytesValueSchema, wrapper);
        any.typeUrl += asBytes;
        urls.add(any.typeUrl);
      }
      const restore = (key: string, value: unknown): unknown =>
        key === "@type" && urls.has(value) ? String(value).slice(0, -asBytes.length) : value;
      try {
        const json = toJson(type, message, { alwaysEmitImplicit: true, registry });
        return JSON.stringify(json, urls.size > 0 ? restore : undefined);
      } catch (cause) {
        throw new CodecError(`no JSON can show it: ${reasonOf(cause)}`, { cause });
      }
    },
    encode(value) {
      try {
        // "as": the library checks it.
        return codec.encode(fromJson(type, value as never, { registry }));
      } catch (cause) {
        throw cause instanceof CodecError ? cause : new CodecError(reasonOf(cause), { cause });
      }
    },
  };
}

function* unknownAnysIn(value: unknown, registry: Registry): Generator<Any> {
  if (typeof value !== "object" || value === null || value instanceof Uint8Array) return;
  if (!isAny(value)) {
    for (const each of Object.values(value)) yield* unknownAnysIn(each, registry);
    return;
  }
  const name = value.typeUrl.slice(value.typeUrl.lastIndexOf("/") + 1);
  if (value.typeUrl !== "" && registry.getMessage(name) === undefined) yield value;
}

/** The keys of a map or a `Struct` may be the names of its members, too. */
function isAny(value: Partial<Any>): value is Any {
  const { $typeName, typeUrl } = value;
  const hasParts = typeof typeUrl === "string" && value.value instanceof Uint8Array;
  return $typeName === "google.protobuf.Any" && hasParts;
}
