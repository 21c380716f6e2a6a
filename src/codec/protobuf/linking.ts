/** Links file descriptors, in any order, and finds a message type in them. */
import type { DescFile, DescMessage } from "@bufbuild/protobuf";
import type { DescriptorProto, FileDescriptorProto } from "@bufbuild/protobuf/wkt";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { UsageError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { protobuf } from "./library.ts";

/** A message type as descriptors, such as the `schema` of a `protobufCodec`. */
export interface MessageDescriptors {
  /** The full name of the message, such as `dev.brewery.Reading`. */
  readonly typeName?: string | undefined;
  /**
   * An encoded `google.protobuf.FileDescriptorSet` that declares the message, as bytes or in base64.
   * `protoc --include_imports --descriptor_set_out` and `buf build` write one.
   */
  readonly descriptorSet?: Uint8Array | string | undefined;
}

/** @throws {UsageError} if the set is malformed or lacks the message, or the library is not installed. */
export function messageInSet({ typeName, descriptorSet }: MessageDescriptors): DescMessage {
  if (typeof typeName !== "string") throw wrongArgument("typeName", typeName, "a string");
  if (typeof descriptorSet !== "string" && !ArrayBuffer.isView(descriptorSet)) {
    throw wrongArgument("descriptorSet", descriptorSet, "a Uint8Array, or a string in base64");
  }
  const { FileDescriptorSetSchema, fromBinary } = protobuf();
  let type: DescMessage | undefined;
  try {
    const bytes =
      typeof descriptorSet === "string"
        ? Uint8Array.from(atob(descriptorSet), (character) => character.charCodeAt(0))
        : descriptorSet;
    type = linkedMessage(fromBinary(FileDescriptorSetSchema, bytes).file, typeName);
  } catch (cause) {
    throw new UsageError(`this is not a valid FileDescriptorSet: ${reasonOf(cause)}`, { cause });
  }
  if (type !== undefined) return type;
  throw new UsageError(`the FileDescriptorSet has no message ${typeName}`, {
    details: { typeName },
  });
}

/**
 * Links `files`, and the well-known files that they lack. It changes their descriptors.
 * @returns Undefined if no message has this name.
 * @throws {Error} if a file is invalid, or uses a type that no file declares.
 */
export function linkedMessage(
  files: readonly FileDescriptorProto[],
  typeName: string,
): DescMessage | undefined {
  const { create, createFileRegistry, createRegistry, FileDescriptorSetSchema } = protobuf();
  const common = wellKnownFiles();
  const byName = new Map([...common.map(({ proto }) => proto), ...files].map((f) => [f.name, f]));
  for (const file of files) {
    // A missing import matters only if one of its types is used, which the library reports.
    file.dependency = file.dependency.filter((name) => byName.has(name));
    file.messageType.forEach(addJsonNames);
  }
  // The library needs each file after its imports. Its own search for them gets that wrong if a file
  // imports A and then B, and B imports A (2.17).
  const ordered: FileDescriptorProto[] = [];
  const add = (name: string): void => {
    const file = byName.get(name);
    if (file === undefined) return;
    byName.delete(name);
    file.dependency.forEach(add);
    ordered.push(file);
  };
  for (const { name } of files) add(name);
  const registry = createFileRegistry(create(FileDescriptorSetSchema, { file: ordered }));
  return registry.getMessage(typeName) ?? createRegistry(...common).getMessage(typeName);
}

/** The files of Google's well-known types, which come with the library. */
export function wellKnownFiles(): readonly DescFile[] {
  const files = Object.entries(protobuf()).filter(([name]) => name.startsWith("file_google_"));
  // "as": exports with this prefix are file descriptors.
  return files.map(([, file]) => file as DescFile);
}

/** Adds the JSON names that some tools omit, as protoc would: `wide_count` becomes `wideCount`. */
function addJsonNames({ field: fields, nestedType }: DescriptorProto): void {
  for (const field of fields) {
    field.jsonName ||= field.name.replace(/_+(.?)/g, (_, next: string) => next.toUpperCase());
  }
  nestedType.forEach(addJsonNames);
}
