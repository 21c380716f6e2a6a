/** A type as clients declare it. Clients with equal declarations share one object. */
import { messageSchema, protobufCodec } from "../../codec/protobuf.ts";
import type { SchemaText } from "../../codec/schema.ts";
import {
  descriptorSetLengthMax,
  identityOf,
  idOfSchema,
  schemaTextLengthMax,
} from "../../core/schema-identity.ts";
import { codecNameOf } from "../../core/topic.ts";
import { Refusal } from "../../protocol/client/check-header.ts";
import type { DeclaredSchema, TypeHeader } from "../../protocol/client/frames.ts";
import { because } from "../../util/text/failure-reason.ts";
import type { RelayedValue } from "../relayed-impulse.ts";

export type Declared = Omit<TypeHeader, "op" | "id">;

export interface DeclaredType extends Declared {
  /** Unique in the server. */
  readonly serial: number;
  readonly schemaId: string | undefined;
  readonly isJson: boolean;
}

/** Returns only the known members, in a fixed order. @throws {Refusal} */
export function declaredIn(header: TypeHeader): Declared {
  const { topic, keep, key, isDurable, historyMs, mismatch } = header;
  const staleAfterMs = header.staleAfterMs && Math.ceil(header.staleAfterMs);
  if (keep === undefined && (isDurable || staleAfterMs))
    throw new Refusal("invalid", "isDurable and staleAfterMs need keep", "keep");
  const schema = header.schema && schemaIn(header.schema);
  return { topic, keep, key, staleAfterMs, isDurable, historyMs, mismatch, schema };
}

/** @throws {Refusal} */
export function typeOf(declared: Declared, serial: number): DeclaredType {
  const { topic } = declared;
  const schema = declared.schema && completed(topic, declared.schema);
  const isJson = codecNameOf(topic) === "json";
  return { ...declared, schema, serial, schemaId: schema && idOfSchema(schema), isJson };
}

/** Gives a Protocol Buffers schema without a text the form that `protobufCodec` announces. @throws {Refusal} */
function completed(topic: string, schema: SchemaText): SchemaText | undefined {
  if (schema.notation !== "protobuf" || schema.text !== "") return schema;
  try {
    return identityOf(protobufCodec(messageSchema(schema))).schema;
  } catch (cause) {
    const text = because(`the server cannot read the schema of ${topic}`, cause);
    throw new Refusal("unavailable", text, "schema");
  }
}

/** @throws {Refusal} unless the type has `keep`. */
export function keepOf({ topic, keep }: Declared): true | string {
  if (keep !== undefined) return keep;
  throw new Refusal("invalid", `${topic} is declared without keep`, "type");
}

function schemaIn({ notation, text, typeName, descriptorSet }: DeclaredSchema): SchemaText {
  if (text.length > schemaTextLengthMax || (descriptorSet?.length ?? 0) > descriptorSetLengthMax)
    throw new Refusal("limit", "a schema can have 64 KiB, and its descriptors 192 KiB", "schema");
  const hasDescriptors = typeName !== undefined && descriptorSet !== undefined;
  return hasDescriptors ? { notation, text, typeName, descriptorSet } : { notation, text };
}

export interface Value extends RelayedValue {
  readonly type: DeclaredType;
  /** True for a kept value that a later change in the client's queue replaces. */
  readonly isDelayed?: boolean;
}
