import type { ElementType, FieldType } from "./layout.ts";

/** The name of a type in schema syntax. An enum appears as its integer type. */
export function nameOfType(type: FieldType | ElementType): string {
  switch (type.kind) {
    case "void":
      return "Void";
    case "boolean":
      return "Bool";
    case "number":
      return type.number.name;
    case "group":
      return "group";
    case "text":
      return "Text";
    case "data":
      return "Data";
    case "struct":
      return type.layout.name;
    case "list":
      return `List(${nameOfType(type.of)})`;
    case "pointer":
      return nameOfType(type.to);
  }
}
