/** Writes the schema of a message as a `google.protobuf.FileDescriptorSet`. */
import type { DescEnum, DescExtension, DescField, DescFile, DescMessage } from "@bufbuild/protobuf";
import type { FileDescriptorProto } from "@bufbuild/protobuf/wkt";
import { protobuf } from "./library.ts";

/** What a file declares at its top level. */
type Declaration = DescMessage | DescEnum | DescExtension;

/**
 * Encodes the declarations that `type` needs, well-known types included, with each file after its
 * imports. Services, unrelated types and files that only define options are left out: in large APIs
 * they are most of the bytes.
 */
export function descriptorSetOf(type: DescMessage): Uint8Array {
  const { create, FileDescriptorSetSchema, toBinary } = protobuf();
  const files = [...importsFirst(type.file, new Set())];
  const needed = neededBy(type, files);
  const file = files.flatMap((each) => reduced(each, needed) ?? []);
  return toBinary(FileDescriptorSetSchema, create(FileDescriptorSetSchema, { file }));
}

function importsFirst(file: DescFile, files: Set<DescFile>): Set<DescFile> {
  if (files.has(file)) return files;
  for (const dependency of file.dependencies) importsFirst(dependency, files);
  return files.add(file);
}

function neededBy(type: DescMessage, files: readonly DescFile[]): ReadonlySet<Declaration> {
  // Extensions of Google's types are custom options.
  const extensions = files
    .flatMap((file) => file.extensions)
    .filter(({ extendee }) => !extendee.typeName.startsWith("google.protobuf."));
  const needed = new Set([topLevelOf(type)]);
  // The loop also visits the declarations that it adds.
  for (const declaration of needed) {
    for (const each of usedBy(declaration)) needed.add(topLevelOf(each));
    for (const each of extensions) if (topLevelOf(each.extendee) === declaration) needed.add(each);
  }
  return needed;
}

function topLevelOf(type: Declaration): Declaration {
  return type.parent === undefined ? type : topLevelOf(type.parent);
}

/** The types that a declaration, or one nested in it, refers to. */
function usedBy(type: Declaration): readonly Declaration[] {
  if (type.kind === "enum") return [];
  if (type.kind === "extension") return [type.extendee, ...typeOf(type)];
  const nested = [...type.nestedMessages, ...type.nestedExtensions];
  return [...type.fields.flatMap(typeOf), ...nested.flatMap(usedBy)];
}

function typeOf(field: DescField | DescExtension): readonly Declaration[] {
  const type = field.message ?? field.enum;
  return type === undefined ? [] : [type];
}

/** @returns Undefined if the file declares nothing that is needed. */
function reduced(
  file: DescFile,
  needed: ReadonlySet<Declaration>,
): FileDescriptorProto | undefined {
  const isNeeded = (each: Declaration): boolean => needed.has(each);
  const messages = file.messages.filter(isNeeded);
  const enums = file.enums.filter(isNeeded);
  const extensions = file.extensions.filter(isNeeded);
  const declarations = [...messages, ...enums, ...extensions];
  if (declarations.length === 0) return undefined;
  // Each file is imported directly, so that none is needed only for its `import public`.
  const imports = new Set(declarations.flatMap(usedBy).map((each) => each.file.proto.name));
  const { name, package: packageName, syntax, edition, options } = file.proto;
  imports.delete(name);
  const { create, FileDescriptorProtoSchema } = protobuf();
  return create(FileDescriptorProtoSchema, {
    name,
    ...(packageName !== "" && { package: packageName }),
    ...(syntax !== "" && { syntax }),
    ...(syntax === "editions" && { edition }),
    // The other options of a file are for code generators.
    ...(options?.features !== undefined && { options: { features: options.features } }),
    dependency: [...imports],
    messageType: messages.map(({ proto }) => proto),
    enumType: enums.map(({ proto }) => proto),
    extension: extensions.map(({ proto }) => proto),
  });
}
