/** Wraps a Protobuf definition as the `Schema` of a codec. */
import type { DescMessage } from "@bufbuild/protobuf";
import type { PayloadTap } from "../payload-tap.ts";
import type { Schema } from "../schema.ts";
import { Comparison, type ComparisonResult, type WasRemoved } from "./compatibility.ts";
import { descriptorSetOf } from "./descriptor-set.ts";
import { messageInSet } from "./linking.ts";
import { readDefinition } from "./proto-parser.ts";
import { definitionOf } from "./proto-printer.ts";

export function schemaOfMessage(type: DescMessage, tap: PayloadTap): Schema {
  const text = definitionOf(type);
  return {
    ...definitionSchema(text),
    typeName: type.typeName,
    descriptorSet: descriptorSetOf(type),
    obstacleFinderFor(writer, outer) {
      const { rules } = compare(text, writer);
      return (payload) => tap.unwrap(outer, payload).flatMap((bytes) => rules.obstaclesIn(bytes));
    },
  };
}

/** @param text As `definitionOf` writes it. */
export function definitionSchema(text: string): Schema {
  return { notation: "protobuf", text, obstaclesFrom: (writer) => compare(text, writer).obstacles };
}

/** Parses the writer's text, because the schema may come from another copy of plexo. */
function compare(readerText: string, writer: Schema): ComparisonResult {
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
  return new Comparison(readDefinition(readerText), readDefinition(writerText), wasRemoved).run();
}

/** The message and all that its fields lead to, by their full names. */
function messagesIn(root: DescMessage): ReadonlyMap<string, DescMessage> {
  const found = new Map([[root.typeName, root]]);
  for (const { fields } of found.values()) {
    for (const { message } of fields) if (message) found.set(message.typeName, message);
  }
  return found;
}
