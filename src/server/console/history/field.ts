/** A position in the values of a type, such as `cone.celsius`. Fields form a tree. */
import type { SchemaField } from "plexo/schemas";
import { limits } from "./limits.ts";

/** `state`: a string from a small set. `text`: any other string, which is not plotted. */
export type FieldKind = "number" | "boolean" | "state" | "text";

/** Strings that are prose or names, however few there are. */
const textName = /(?:name|text|message|note|unit|label|title|description|id|host|url)$/i;
const stateLabel = /^\p{L}[\p{L}_ -]{0,30}\d?$/u;

export class FieldNode {
  readonly names: readonly string[];
  readonly name: string;
  readonly path: string;
  readonly parent: FieldNode | undefined;
  readonly children: Map<string, FieldNode> = new Map();
  /** Of the first value seen here. Undefined if there were only objects, arrays and nulls. */
  kind: FieldKind | undefined;
  /** Its position in `Line.series`; -1 until it is plotted. */
  index = -1;
  /** The strings of a state, in the order of their first appearance, which gives their values. */
  readonly states: string[] = [];
  /** True while every value has been the key of its message. */
  isKey = true;
  /** True if its first value looks like milliseconds or seconds since 1970. */
  isTime = false;
  /** By the schema of the whole value. Undefined if the unit does not depend on the variant. */
  readonly #varying = new Map<SchemaField, SchemaField | undefined>();

  constructor(parent?: FieldNode, name = "") {
    this.parent = parent;
    this.name = name;
    this.names = parent === undefined ? [] : [...parent.names, name];
    this.path = this.names.join(".");
  }

  /** The unit in `whole`, for a field whose unit differs between the variants of a union. */
  variantUnitOf(hints: SchemaField | undefined, whole: unknown): string | undefined {
    if (hints === undefined) return undefined;
    if (!this.#varying.has(hints)) {
      const declared = hints.at(this.names);
      const varies = declared.unit === undefined && declared.units.length > 0;
      this.#varying.set(hints, varies ? declared : undefined);
    }
    return this.#varying.get(hints)?.unitIn(whole);
  }

  /**
   * Returns the number that stands for a string; undefined if the field is no enumeration.
   * @param declared The strings that a schema allows.
   */
  stateOf(label: string, declared: readonly string[] | undefined): number | undefined {
    const known = this.states.indexOf(label);
    if (known >= 0) return known;
    const isPlausible =
      this.states.length < limits.statesMax && stateLabel.test(label) && !textName.test(this.name);
    const isDeclared = declared?.includes(label) === true && this.states.length < 256;
    return isPlausible || isDeclared ? this.states.push(label) - 1 : undefined;
  }
}
