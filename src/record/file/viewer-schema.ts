/**
 * The schemas that MCAP viewers get. The true schema of a type is in its `type` event.
 *
 * Source: Lichtblick's packages/mcap-support. It rejects a whole channel unless the root of its JSON
 * Schema is an object, and each field has one of the types boolean, string, number, integer, object or
 * array, and no array holds arrays. It passes on the fields of a message that the schema leaves out.
 *
 * The simplified schema therefore resolves references, drops `null`, merges unions of objects, and
 * omits mixed-type fields, nested arrays and recursion.
 */

import { lookUp } from "../../codec/json-schema/subschema.ts";
import { codecNameOf } from "../../core/topic.ts";
import type { TypeEvent } from "../../inspect/monitor/events.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { bytesOfBase64 } from "../../util/text/base64.ts";
import { bytesOfJson } from "./bytes.ts";
import type { Json } from "./event-json.ts";

export interface ViewerSchema {
  readonly name: string;
  readonly encoding: string;
  readonly data: Uint8Array;
}

interface Simple {
  readonly type: string;
  readonly properties?: Readonly<Record<string, Simple>>;
  readonly items?: Simple;
}

const depthMax = 24;
/** References can make a short schema expand without end. */
const stepsMax = 20_000;

/** The codec's name is MCAP's name too, for `json`, `protobuf`, `cbor`, `msgpack` and `avro`. */
export function messageEncodingOf(topic: string): string {
  return codecNameOf(topic);
}

/** Undefined if MCAP has no form for this schema and codec. */
export function viewerSchemaOf(
  topic: string,
  schema: TypeEvent["schema"],
): ViewerSchema | undefined {
  const codec = codecNameOf(topic);
  if (codec === "protobuf" && schema?.typeName !== undefined) {
    const data = bytesOfBase64(schema.descriptorSet ?? "");
    return data?.length ? { name: schema.typeName, encoding: "protobuf", data } : undefined;
  }
  if (codec !== "json" || schema?.notation !== "json-schema") return undefined;
  let root: unknown;
  try {
    root = JSON.parse(schema.text);
  } catch {
    return undefined;
  }
  const simple = new Simplifier(root).simplify(root, []);
  if (simple?.type !== "object") return undefined;
  // A viewer names nested types by appending their field to this name.
  return { name: topic, encoding: "jsonschema", data: bytesOfJson(simple) };
}

class Simplifier {
  readonly #root: unknown;
  #stepCount = 0;

  constructor(root: unknown) {
    this.#root = root;
  }

  /** Undefined if no single type describes the values, or if the schema refers to itself. */
  simplify(schema: unknown, outer: readonly unknown[]): Simple | undefined {
    if (!isObject(schema) || outer.includes(schema)) return undefined;
    if (outer.length > depthMax || ++this.#stepCount > stepsMax) return undefined;
    const path = [...outer, schema];
    const branches = ["anyOf", "oneOf", "allOf"].flatMap((name) => listOf(schema[name]));
    if ("$ref" in schema) branches.push(lookUp(this.#root, schema["$ref"]));
    return merge([
      ...typesOf(schema).map((type) => this.#ofType(type, schema, path)),
      ...branches.map((branch) => this.simplify(branch, path)),
    ]);
  }

  #ofType(type: unknown, schema: Json, path: readonly unknown[]): Simple | undefined {
    if (type === "boolean" || type === "string") return { type };
    // A viewer takes an integer for 32 bits.
    if (type === "number" || type === "integer") return { type: "number" };
    if (type === "array") {
      const all = [schema["prefixItems"] ?? [], schema["items"] ?? []].flat();
      const items = merge(all.map((item) => this.simplify(item, path)));
      return items === undefined || items.type === "array" ? undefined : { type, items };
    }
    if (type !== "object") return undefined;
    const fields = isObject(schema["properties"]) ? Object.entries(schema["properties"]) : [];
    return objectOf(fields.map(([name, field]) => [name, this.simplify(field, path)]));
  }
}

function typesOf(schema: Json): unknown[] {
  if (schema["type"] !== undefined) return [...new Set([schema["type"]].flat())];
  if (schema["properties"] !== undefined) return ["object"];
  const values = "const" in schema ? [schema["const"]] : listOf(schema["enum"]);
  return [...new Set(values.map((value) => typeof value))].filter((type) => type !== "object");
}

/** Alternatives of one type become that type; objects get the fields of all. */
function merge(given: readonly (Simple | undefined)[]): Simple | undefined {
  const all = given.filter((each) => each !== undefined);
  const [first] = all;
  if (first === undefined || all.some(({ type }) => type !== first.type)) return undefined;
  if (all.length === 1) return first;
  if (first.type === "array") {
    const items = merge(all.map((each) => each.items));
    return items && { type: "array", items };
  }
  if (first.type !== "object") return first;
  const fields = new Map<string, Simple[]>();
  for (const [name, field] of all.flatMap(({ properties = {} }) => Object.entries(properties))) {
    const known = fields.get(name);
    if (known === undefined) fields.set(name, [field]);
    else known.push(field);
  }
  return objectOf([...fields].map(([name, alternatives]) => [name, merge(alternatives)]));
}

function objectOf(fields: readonly (readonly [string, Simple | undefined])[]): Simple {
  const known = fields.filter((field): field is [string, Simple] => field[1] !== undefined);
  return { type: "object", properties: Object.fromEntries(known) };
}

function listOf(value: unknown): unknown[] {
  return Array.isArray(value) ? value : [];
}
