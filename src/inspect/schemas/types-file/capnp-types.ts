/** Declares TypeScript types for a Cap'n Proto definition, matching the values of `capnpCodec`. */
import type { ElementType, Field, StructLayout } from "../../../codec/capnp/layout.ts";
import { arrayOf, type Declarations, type Member, type TypeUnion } from "./declarations.ts";
import { camelJoin, capitalize } from "./identifiers.ts";

export class CapnpTypes {
  readonly #declarations: Declarations;
  readonly #root: string;
  readonly #known = new Map<StructLayout, string>();

  /** @param root The name of the root struct, already taken from `Names`. */
  constructor(declarations: Declarations, root: string) {
    this.#declarations = declarations;
    this.#root = root;
  }

  declare(layout: StructLayout, comments: readonly string[]): void {
    this.#declarations.reserve(this.#root);
    this.#declareAs(this.#root, layout, comments);
  }

  #declareAs(name: string, layout: StructLayout, comments: readonly string[]): void {
    this.#known.set(layout, name);
    const members = layout.fields.map((field): Member => {
      const isStruct = field.kind === "pointer" && field.to.kind === "struct";
      const isOptional = isStruct || field.member !== undefined;
      return { name: field.name, type: this.#typeOf(field, name), isOptional };
    });
    const choices = layout.fields.filter(({ member }) => member !== undefined);
    const rule =
      choices.length === 0
        ? ""
        : `It has exactly one of ${choices.map((each) => each.name).join(", ")}.`;
    this.#declarations.object(name, { members }, [...comments, rule]);
  }

  #typeOf(field: Field, owner: string): TypeUnion {
    switch (field.kind) {
      case "void":
        return ["true"];
      case "group":
        return this.#structOf(field.layout, capitalize(camelJoin([owner, field.name])));
      case "pointer":
        return this.#elementOf(field.to);
      default:
        return this.#elementOf(field);
    }
  }

  #elementOf(type: ElementType | Extract<Field, { kind: "boolean" | "number" }>): TypeUnion {
    switch (type.kind) {
      case "boolean":
        return ["boolean"];
      case "number":
        return [type.number.name.endsWith("Int64") ? "bigint" : "number"];
      case "text":
        return ["string"];
      case "data":
        return ["Uint8Array"];
      case "list":
        return arrayOf(this.#declarations.depth.inner(() => this.#elementOf(type.of)));
      case "struct":
        return this.#structOf(type.layout, capitalize(camelJoin([this.#root, type.layout.name])));
    }
  }

  #structOf(layout: StructLayout, wanted: string): TypeUnion {
    const known = this.#known.get(layout);
    if (known !== undefined) return [known];
    const name = this.#declarations.name(wanted);
    this.#declarations.depth.inner(() => this.#declareAs(name, layout, []));
    return [name];
  }
}
