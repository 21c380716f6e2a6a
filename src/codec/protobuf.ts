/**
 * "plexo/protobuf": a Protocol Buffers codec for messages that protoc-gen-es has generated from a
 * schema. The topic ends in `protobuf`. Needs the package `@bufbuild/protobuf`.
 *
 * It writes the binary encoding of the message, without a length or a name in front. Values that do
 * not fit are refused, rather than changed: text where a number belongs, an integer out of range,
 * an unknown case of a `oneof`. A `float` is rounded to its 32 bits.
 */
import type { DescMessage, Message, MessageShape } from "@bufbuild/protobuf";
import type { GenMessage } from "@bufbuild/protobuf/codegenv2";
import { wrongArgument } from "../checks/arguments.ts";
import { checkOptions, type OptionTable } from "../checks/options.ts";
import { reasonOf } from "../text/failure-reason.ts";
import type { Codec } from "./codec.ts";
import { depthMaxOf } from "./data/depth.ts";
import { validationError } from "./data/validation-error.ts";
import { ValuePath } from "./data/value-path.ts";
import { schemaOfMessage } from "./protobuf/definition-schema.ts";
import { messageDescriptor } from "./protobuf/descriptor-from-proto.ts";
import { protobuf } from "./protobuf/library.ts";
import { type MessageDescriptors, messageInSet } from "./protobuf/linking.ts";
import { ValueCheck } from "./protobuf/value-check.ts";

export type { MessageDescriptors };

/** Options of `protobufCodec`. */
export interface ProtobufOptions {
  /**
   * How deep messages may be nested, on encode and decode. Default: 100, as in other
   * implementations; at most 500. A `Struct` uses two levels for each of its own.
   */
  readonly depthMax?: number | undefined;
  /**
   * Keeps fields that only a newer schema knows in `$unknown`, and writes them when the message is
   * sent on. Default: true.
   */
  readonly keepUnknown?: boolean | undefined;
}

const optionTable: OptionTable<ProtobufOptions> = {
  depthMax: "a number",
  keepUnknown: "a boolean",
};
const depthMaxDefault = 100;
const depthMaxLimit = 500;

/**
 * Creates a codec for the message that `type` describes, such as `ReadingSchema`. `T` is the
 * message's type.
 *
 * @throws {UsageError} if `type` is not a message schema, an option is out of range, or the package
 *   is not installed.
 */
export function protobufCodec<const Type extends DescMessage>(
  type: Type,
  options: ProtobufOptions = {},
): Codec<MessageShape<Type>> {
  checkOptions("protobufCodec", options, optionTable);
  const { keepUnknown = true } = options;
  const depthMax = depthMaxOf({ depthMax: options.depthMax ?? depthMaxDefault }, depthMaxLimit);
  const { fromBinary, toBinary } = protobuf();
  // The type promises `kind`, but the caller may have passed another library's schema.
  if ((type as DescMessage | undefined)?.kind !== "message") {
    throw wrongArgument("the type given to protobufCodec", type, "the schema of a message");
  }
  return {
    name: "protobuf",

    encode(value) {
      const place = new ValuePath(depthMax);
      try {
        new ValueCheck(place).message(type, value);
        return toBinary(type, value, { writeUnknownFields: keepUnknown });
      } catch (cause) {
        throw place.error("value", cause);
      }
    },

    decode(bytes) {
      try {
        // A copy, because fields of bytes are views into the buffer that is read.
        return fromBinary(type, Uint8Array.from(bytes), {
          readUnknownFields: keepUnknown,
          recursionLimit: depthMax,
        });
      } catch (cause) {
        throw validationError({ subject: "payload", pointer: "", reason: reasonOf(cause), cause });
      }
    },

    get schema() {
      return schemaOfMessage(type);
    },
  };
}

/**
 * The schema of a message without generated code. `T` is your type argument.
 *
 * @param definition A `FileDescriptorSet` with the name of the message, or `Schema.text` of a
 *   `protobufCodec`. The text lacks options such as `json_name` and `packed`.
 * @throws {UsageError} if it is neither, or the package is not installed.
 */
export function messageSchema<T extends Message = Message>(
  definition: string | MessageDescriptors,
): GenMessage<T> {
  const isSet = typeof definition === "object" && (definition as unknown) !== null;
  // "as": the definition determines the message, and the caller its TypeScript type.
  return (
    isSet ? messageInSet(definition) : messageDescriptor(definition as string)
  ) as GenMessage<T>;
}
