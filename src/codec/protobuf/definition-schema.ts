/** Wraps a Protobuf definition as the `Schema` of a codec. */
import type { DescMessage } from "@bufbuild/protobuf";
import type { Obstacle, Schema } from "../schema.ts";
import { Comparison, type WasRemoved } from "./compatibility.ts";
import { descriptorSetOf } from "./descriptor-set.ts";
import { messageInSet } from "./linking.ts";
import { readDefinition } from "./proto-parser.ts";
import { definitionOf } from "./proto-printer.ts";

export function schemaOfMessage(type: DescMessage): Schema {
  return {
    ...definitionSchema(definitionOf(type)),
    typeName: type.typeName,
    descriptorSet: descriptorSetOf(type),
  };
}

/** @param text As `definitionOf` writes it. */
export function definitionSchema(text: string): Schema {
  return { notation: "protobuf", text, obstaclesFrom: (writer) => obstaclesOf(text, writer) };
}

/** Parses the writer's text, because the schema may come from another copy of plexo. */
function obstaclesOf(readerText: string, writer: Schema): readonly Obstacle[] {
  // A plexus announces only the descriptors if the text is too long.
  const writerText = writer.text === "" ? definitionOf(messageInSet(writer)) : writer.text;
  let messages: ReadonlyMap<string, DescMessage> | undefined;
  const wasRemoved: WasRemoved = (name, number) => {
    if (writer.isNewer === true || writer.descriptorSet === undefined)
      return writer.isNewer === true;
    // Only the descriptors have the reserved numbers.
    messages ??= messagesIn(messageInSet(writer));
    const ranges = messages.get(name)?.proto.reservedRange ?? [];
    return ranges.some(({ start, end }) => start <= number && number < end);
  };
  return new Comparison(
    readDefinition(readerText),
    readDefinition(writerText),
    wasRemoved,
  ).obstacles();
}

/** The message and all that its fields lead to, by their full names. */
function messagesIn(root: DescMessage): ReadonlyMap<string, DescMessage> {
  const found = new Map([[root.typeName, root]]);
  for (const { fields } of found.values()) {
    for (const { message } of fields) if (message) found.set(message.typeName, message);
  }
  return found;
}
