/** Converts between protobuf payloads and ProtoJSON, which has enums by name and times as text. */
import type { DescFile, DescMessage, Message, Registry } from "@bufbuild/protobuf";
import type { Any } from "@bufbuild/protobuf/wkt";
import type { Codec } from "../../codec/codec.ts";
import { protobuf } from "../../codec/protobuf/library.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { CodecError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { parseExactJson } from "./exact-json.ts";
import type { ProtobufFunctions } from "./load-binary-codecs.ts";
import { protobufDefinitionOf } from "./schema-text.ts";
import type { AnnouncedCodec, Transcoder } from "./transcoder.ts";

/** Added to the URL of an `Any` of an unknown type, so that the library prints its bytes. */
const asBytes = "/google.protobuf.BytesValue";

/** @throws {UsageError} if the library is not installed, or the schema is invalid. */
export function announcedProtobuf(
  { messageSchema, protobufCodec }: ProtobufFunctions,
  schema: SchemaText,
): AnnouncedCodec {
  const type = messageSchema(protobufDefinitionOf(schema));
  const codec = protobufCodec(type);
  return { codec, transcoder: protoJsonTranscoder(type, codec) };
}

function protoJsonTranscoder(type: DescMessage, codec: Codec<Message>): Transcoder {
  const library = protobuf();
  const { BytesValueSchema, create, createRegistry, fromJson, toBinary, toJson } = library;
  const files = new Set<DescFile>([type.file]);
  for (const file of files) for (const each of file.dependencies) files.add(each);
  // "as": the exports with this prefix are file descriptors.
  const wellKnownFiles = Object.entries(library).flatMap(([name, file]) =>
    name.startsWith("file_google_") ? [file as DescFile] : [],
  );
  // The library looks up extensions and the contents of `Any` here.
  const registry = createRegistry(...wellKnownFiles, ...files);
  const jsonOf = (message: Message): string => {
    const urls = new Set<unknown>();
    const originals = Array.from(
      unknownAnysIn(message, registry),
      (any) => [any, { ...any }] as const,
    );
    for (const [any] of originals) {
      const wrapper = create(BytesValueSchema, { value: any.value });
      any.value = toBinary(BytesValueSchema, wrapper);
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
    } finally {
      for (const [any, original] of originals) Object.assign(any, original);
    }
  };
  return {
    decode: (bytes) => codec.decode(bytes),
    toJson: (bytes) => jsonOf(codec.decode(bytes)),
    // "as": it comes from `decode`.
    jsonOf: (message) => jsonOf(message as Message),
    fromJson(json) {
      const value = parseExactJson(json, "; put it in quotes");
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

/** Checks the types of the fields too, because a map or a `Struct` can have the same keys. */
function isAny(value: Partial<Any>): value is Any {
  const { $typeName, typeUrl } = value;
  const hasParts = typeof typeUrl === "string" && value.value instanceof Uint8Array;
  return $typeName === "google.protobuf.Any" && hasParts;
}
