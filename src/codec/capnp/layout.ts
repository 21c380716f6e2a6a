/** The positions of a struct's fields in a message. */
import type { CapnpStructSize } from "../../protocol/capnp/writer.ts";
import type { NumberPosition } from "./find-offset.ts";
import type { NumberKind } from "./number.ts";

export interface StructLayout {
  /** The name in the schema. A group has the name of its enclosing struct. */
  readonly name: string;
  readonly size: CapnpStructSize;
  /** The position of the union's discriminant, if the struct has a union. */
  readonly union: NumberPosition | undefined;
  readonly fields: readonly Field[];
}

export type Field = {
  readonly name: string;
  /** The discriminant value, if the field is a union member. */
  readonly member: number | undefined;
  /** For an enum or a list of one: the names of its values in their order, if they are known. */
  enumerants?: readonly string[];
} & FieldType;

export type FieldType =
  | { readonly kind: "void" }
  | { readonly kind: "boolean"; readonly bitIndex: number; readonly defaultValue: boolean }
  | ({ readonly kind: "number" } & NumberPosition)
  | { readonly kind: "group"; readonly layout: StructLayout }
  | {
      readonly kind: "pointer";
      readonly index: number;
      readonly to: PointerType;
      /** A message whose root has the default at this pointer, if the schema has a default. */
      readonly defaults: Uint8Array | undefined;
    };

export type PointerType =
  | { readonly kind: "text" }
  | { readonly kind: "data" }
  | { readonly kind: "struct"; readonly layout: StructLayout }
  | { readonly kind: "list"; readonly of: ElementType };

export type ElementType =
  | PointerType
  | { readonly kind: "boolean" }
  | { readonly kind: "number"; readonly number: NumberKind };
