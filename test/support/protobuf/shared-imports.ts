/** A message whose file imports A and then B, where B imports A, as those of OpenTelemetry do. */
import { create, createFileRegistry, type DescMessage } from "@bufbuild/protobuf";
import {
  FieldOptions_JSType,
  type FileDescriptorSet,
  FileDescriptorSetSchema,
  file_google_protobuf_any,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
} from "@bufbuild/protobuf/wkt";

function field(name: string, number: number, type: Type | string, more: object = {}): object {
  const typed = typeof type === "string" ? { type: Type.MESSAGE, typeName: type } : { type };
  return { name, jsonName: name, number, label: Label.OPTIONAL, ...typed, ...more };
}

/** In the order of protoc. `Reading` also has options that the text of a schema lacks. */
export function sharedImports(unusedCount = 1): FileDescriptorSet {
  const unused = Array.from({ length: unusedCount }, (_, index) => ({ name: `Unused${index}` }));
  return create(FileDescriptorSetSchema, {
    file: [
      file_google_protobuf_any.proto,
      {
        name: "common.proto",
        package: "a",
        syntax: "proto3",
        messageType: [{ name: "Tank", field: [field("name", 1, Type.STRING)] }, ...unused],
      },
      {
        name: "resource.proto",
        package: "a",
        syntax: "proto3",
        dependency: ["common.proto"],
        messageType: [{ name: "Cellar", field: [field("tank", 1, ".a.Tank")] }],
      },
      {
        name: "reading.proto",
        package: "b",
        dependency: ["common.proto", "resource.proto", "google/protobuf/any.proto"],
        messageType: [
          {
            name: "Reading",
            field: [
              field("tank", 1, ".a.Tank"),
              field("cellar", 2, ".a.Cellar"),
              field("id", 3, Type.INT64, {
                jsonName: "ID",
                options: { jstype: FieldOptions_JSType.JS_STRING },
              }),
              field("marks", 4, Type.INT32, { label: Label.REPEATED, options: { packed: true } }),
              field("detail", 5, ".google.protobuf.Any"),
            ],
            extensionRange: [{ start: 100, end: 200 }],
          },
        ],
        extension: [field("note", 100, Type.STRING, { extendee: ".b.Reading" })],
      },
    ],
  });
}

export function readingSchema(unusedCount?: number): DescMessage {
  return createFileRegistry(sharedImports(unusedCount)).getMessage("b.Reading") as DescMessage;
}
