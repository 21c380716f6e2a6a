/** "plexo/json-schema" for browsers. */
import { Ajv } from "ajv";
import { Ajv2020 } from "ajv/dist/2020.js";
import type { Codec } from "../codec.ts";
import { type AjvOptions, makeAjvCodec } from "../json/ajv-codec.ts";

export function jsonSchemaCodec(schema: object, options: AjvOptions = {}): Codec<unknown> {
  return makeAjvCodec(schema, options, (module) => ({ default: module === "ajv" ? Ajv : Ajv2020 }));
}
