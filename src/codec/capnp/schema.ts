/** Prints the structs of a codec in Cap'n Proto's schema syntax. */

import { UsageError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { incomparable } from "../changes.ts";
import { ValuePath } from "../data/value-path.ts";
import type { PayloadTap } from "../payload-tap.ts";
import type { Decoder, Obstacle, ObstacleFinder, Schema } from "../schema.ts";
import { Comparison } from "./compatibility.ts";
import { defaultOf } from "./field-default.ts";
import type { ElementType, Field, FieldType, StructLayout } from "./layout.ts";
import { readLayoutToCompare } from "./layout-reader.ts";
import { leavesOf } from "./leaf-fields.ts";
import { numberKinds } from "./number.ts";
import { nameOfType } from "./type-name.ts";
import { depthMaxLimit, ValueReader } from "./value-reader.ts";

/**
 * A generated class does not have the ordinals of its fields, so each is listed with its position in
 * messages.
 */
export class CapnpSchema implements Schema {
  readonly notation = "capnp";
  readonly root: StructLayout;
  readonly #tap: PayloadTap | undefined;

  /** @param tap Undefined for a schema without a codec. */
  constructor(root: StructLayout, tap?: PayloadTap) {
    this.#tap = tap;
    this.root = root;
  }

  get text(): string {
    const structs = [...structsIn(this.root)];
    return [...structs, ...structs.flatMap(enumsAsStructs)].map(textOfStruct).join("\n\n");
  }

  obstaclesFrom(writer: Schema): readonly Obstacle[] {
    try {
      // A schema without `root` was received as text from another program.
      const { root = readLayoutToCompare(writer.text) } = writer as Partial<CapnpSchema> & Schema;
      return new Comparison().structs(this.root, root);
    } catch (cause) {
      return [incomparable(reasonOf(cause))];
    }
  }

  obstacleFinderFor(writer: Schema, outer: Decoder): ObstacleFinder {
    const root = readLayoutToCompare(writer.text);
    const comparison = new Comparison();
    comparison.structs(this.root, root);
    const { rules } = comparison;
    return (payload) =>
      (this.#tap?.unwrap(outer, payload) ?? [payload]).flatMap((bytes) =>
        rules.obstaclesIn(bytes, (observe) => {
          new ValueReader(bytes, new ValuePath(depthMaxLimit), observe).root(root);
        }),
      );
  }
}

/** A schema for comparisons only. @throws {UsageError} if the text cannot be parsed. */
export function capnpSchemaIn(text: string): Schema {
  try {
    return new CapnpSchema(readLayoutToCompare(text));
  } catch (cause) {
    throw new UsageError(`this is not a Cap'n Proto schema: ${reasonOf(cause)}`, { cause });
  }
}

/** The struct and all structs that its fields refer to, each once. */
function structsIn(layout: StructLayout, known = new Set<StructLayout>()): Set<StructLayout> {
  known.add(layout);
  for (const struct of layout.fields.flatMap(structsOf)) {
    if (!known.has(struct)) structsIn(struct, known);
  }
  return known;
}

function structsOf(field: FieldType): readonly StructLayout[] {
  if (field.kind === "group") return field.layout.fields.flatMap(structsOf);
  let type: ElementType | undefined = field.kind === "pointer" ? field.to : undefined;
  while (type?.kind === "list") type = type.of;
  return type?.kind === "struct" ? [type.layout] : [];
}

/**
 * Describes each enum field as a union of `Void`, which has the same encoding. This text is part of
 * stored schemas and of their ids, so it must not change.
 */
function enumsAsStructs(layout: StructLayout): readonly StructLayout[] {
  return leavesOf(layout).flatMap(({ path, field: { enumerants } }): StructLayout[] => {
    if (enumerants === undefined) return [];
    const name = [layout.name, ...path].join(".");
    const union = { number: numberKinds.uint16, start: 0 };
    const fields = enumerants.map((each, member): Field => ({ name: each, member, kind: "void" }));
    return [{ name, size: { dataWordCount: 1, pointerCount: 0 }, union, fields }];
  });
}

function textOfStruct(layout: StructLayout): string {
  const { dataWordCount, pointerCount } = layout.size;
  const head = `struct ${layout.name} {  # ${dataWordCount} words, ${pointerCount} pointers`;
  return `${head}\n${linesOf(layout, "  ").join("\n")}\n}`;
}

function linesOf({ fields, union }: StructLayout, indent: string): readonly string[] {
  const lines = fields.filter(({ member }) => member === undefined).flatMap(lineOf(indent));
  if (union === undefined) return lines;
  // Sorted by discriminant value.
  const members = fields
    .filter(({ member }) => member !== undefined)
    .sort((one, other) => Number(one.member) - Number(other.member))
    .flatMap(lineOf(`${indent}  `));
  return [
    ...lines,
    `${indent}union {  # chosen from bit ${union.start * 8}`,
    ...members,
    `${indent}}`,
  ];
}

function lineOf(indent: string): (field: Field) => readonly string[] {
  return (field) => {
    if (field.kind !== "group") {
      return [`${indent}${field.name} :${nameOfType(field)}${endOf(field)}`];
    }
    const lines = linesOf(field.layout, `${indent}  `);
    return [`${indent}${field.name} :group {`, ...lines, `${indent}}`];
  };
}

function endOf(field: Exclude<Field, { kind: "group" }>): string {
  if (field.kind === "void") return ";";
  if (field.kind === "pointer") {
    return `;  # pointer ${field.index}${field.defaults === undefined ? "" : ", with a default"}`;
  }
  const value = defaultOf(field);
  const place = field.kind === "number" ? `from bit ${field.start * 8}` : `bit ${field.bitIndex}`;
  const isZero = value === false || value === 0n || Object.is(value, 0);
  return `${isZero ? "" : ` = ${Object.is(value, -0) ? "-0" : String(value)}`};  # ${place}`;
}
