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
import type { Codec } from "./codec.ts";
import { setProtobufLoader } from "./protobuf/library.ts";
import type { MessageDescriptors } from "./protobuf/linking.ts";
import { messageCodec, messageSchemaOf, type ProtobufOptions } from "./protobuf/message-codec.ts";
import { requireProtobuf } from "./protobuf/require-library.ts";

export type { MessageDescriptors, ProtobufOptions };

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
  setProtobufLoader(requireProtobuf);
  return messageCodec(type, options);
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
  setProtobufLoader(requireProtobuf);
  return messageSchemaOf<T>(definition);
}
