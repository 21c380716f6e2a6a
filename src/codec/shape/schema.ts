/**
 * Converts a shape to JSON Schema, to display it and to compare it with another version.
 *
 * Types that JSON lacks are objects with the keyword `instanceOf`, which names their class. Validators
 * ignore it. In a comparison, both sides must have the same.
 */

import { jsonSchemaDocument } from "../json-schema/document.ts";
import type { Schema } from "../schema.ts";
import type { Shape } from "../shape.ts";
import type { ScalarName } from "./scalar.ts";
import { type ClassShape, type EnumShape, type ShapeStructure, shapeOf } from "./structure.ts";

/**
 * The language whose class names appear in payloads. JavaScript payloads have plain objects for
 * instances, and strings for enums.
 */
type Language = "JavaScript" | "Python";

/** A part of a JSON Schema. */
type Part = Readonly<Record<string, unknown>> | true;

const safe = Number.MAX_SAFE_INTEGER;
const scalars: Readonly<Record<ScalarName, Part>> = {
  string: { type: "string" },
  uuid: { type: "string", format: "uuid" },
  number: { type: "number" },
  integer: { type: "integer", minimum: -safe, maximum: safe },
  float: { type: "number" },
  bigint: instance("BigInt"),
  boolean: { type: "boolean" },
  bytes: instance("Uint8Array"),
  date: instance("Date"),
  day: { type: "string", format: "date" },
  any: true,
};

/** Undefined for "any", which has no schema. */
export function schemaOfShape(shape: Shape, language: Language): Schema | undefined {
  return shape === "any" ? undefined : jsonSchemaDocument(new Description(language).of(shape));
}

class Description {
  readonly #language: Language;
  /** Classes go into `$defs`, because they may be recursive. */
  readonly #classes: Record<string, Part> = {};
  readonly #references = new Map<ClassShape, Part>();

  constructor(language: Language) {
    this.#language = language;
  }

  of(shape: Shape): object {
    const part = this.#part(shape);
    const $schema = "https://json-schema.org/draft/2020-12/schema";
    return { $schema, ...(part === true ? {} : part), $defs: this.#classes };
  }

  #part(shape: Shape): Part {
    return typeof shape === "string" ? scalars[shape] : this.#composite(shape.making);
  }

  #composite(structure: ShapeStructure): Part {
    switch (structure.kind) {
      case "class":
        return this.#references.get(structure) ?? this.#class(structure);
      case "enum": {
        const name = { enum: [...structure.members.keys()] };
        const className = this.#nameOf(structure);
        return className === undefined ? name : instance(className, { properties: { name } });
      }
      case "list":
        return { type: "array", items: this.#part(structure.element) };
      case "tuple": {
        const prefixItems = structure.elements.map((element) => this.#part(element));
        return { type: "array", prefixItems, items: false, minItems: prefixItems.length };
      }
      case "set":
        return instance("Set", { additionalProperties: this.#part(structure.element) });
      case "map":
        return instance("Map", {
          propertyNames: this.#part(structure.key),
          additionalProperties: this.#part(structure.value),
        });
      case "record":
        return instance("Object", { additionalProperties: this.#part(structure.value) });
      case "or": {
        const absent = structure.absent === null ? { type: "null" } : instance("undefined");
        return { anyOf: [this.#part(structure.shape), absent] };
      }
    }
  }

  #class(structure: ClassShape): Part {
    const { name, fields } = structure;
    const isTaken = Object.hasOwn(this.#classes, name);
    const key = isTaken ? `${name}-${this.#references.size}` : name;
    const reference = { $ref: `#/$defs/${encodeURIComponent(key)}` };
    // Stored before the fields are read, because they may contain the class itself.
    this.#references.set(structure, reference);
    this.#classes[key] = true;
    const properties: Record<string, Part> = {};
    const required: string[] = [];
    for (const [field, given] of fields) {
      const shape = shapeOf(given);
      const held = withoutAbsence(shape);
      properties[field] = this.#part(held);
      if (held === shape) required.push(field);
    }
    this.#classes[key] = instance(this.#nameOf(structure) ?? "Object", { properties, required });
    return reference;
  }

  #nameOf({ python }: ClassShape | EnumShape): string | undefined {
    return this.#language === "Python" ? python : undefined;
  }
}

/** Unwraps `optional(shape)`. */
function withoutAbsence(shape: Shape): Shape {
  if (typeof shape === "string" || shape.making.kind !== "or") return shape;
  return shape.making.absent === undefined ? shape.making.shape : shape;
}

function instance(name: string, keywords: object = {}): Part {
  return { type: "object", instanceOf: name, ...keywords };
}
