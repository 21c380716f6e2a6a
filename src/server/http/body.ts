/** Reads the value of a request: JSON, or a form whose strings a schema converts. */

import { Buffer } from "node:buffer";
import type { IncomingMessage } from "node:http";
import type { SchemaField } from "../../codec/json-schema/fields.ts";
import { readUtf8 } from "../../codec/utf8.ts";
import { payloadFormatOf } from "../../inspect/schemas/payload-format.ts";
import { parseBoundedJson } from "../../util/bounded-json.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { CodecError } from "../../util/errors.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import type { Posted } from "../catalog/served-type.ts";
import { Problem } from "./problem.ts";

const numberPattern = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(e[+-]?\d+)?$/;
/** Schema checks and codecs are recursive. */
const depthMax = 1_000;

/** @throws {Problem} (rejects) */
export function readBody(request: IncomingMessage, bytesMax: number): Promise<Buffer> {
  const { "content-length": length, "content-encoding": encoding = "identity" } = request.headers;
  const tooLarge = (): Problem =>
    new Problem(
      413,
      "too-large",
      `the body has more than ${bytesMax} bytes (messageBytesMax, or --message-max of plexo serve)`,
    );
  return new Promise((resolve, reject) => {
    if (Number(length) > bytesMax) throw tooLarge();
    if (encoding !== "identity") throw new Problem(415, "unsupported", "the body is compressed");
    if (request.readableEnded)
      throw new Error("a body parser has read the request before the gateway");
    const chunks: Buffer[] = [];
    let size = 0;
    request.on("data", (chunk: Buffer) => {
      size += chunk.length;
      if (size <= bytesMax) chunks.push(chunk);
      else if (size - chunk.length <= bytesMax) reject(tooLarge());
    });
    request.on("end", () => resolve(Buffer.concat(chunks)));
    const cut = (): void => reject(new Problem(400, "malformed", "the body is incomplete"));
    if (request.on("error", cut).destroyed) cut();
  });
}

/** @throws {Problem} */
export function parseBody(
  body: Buffer,
  type: string,
  fields: SchemaField | undefined,
  topic: string,
): Posted {
  const isForm = /^application\/x-www-form-urlencoded/i.test(type);
  if (!isForm && !/^(?:$|text\/plain|application\/(?:[\w.-]+\+)?json)/i.test(type))
    throw new Problem(
      415,
      "unsupported",
      "send JSON, or a form as application/x-www-form-urlencoded",
    );
  try {
    const json = readUtf8(body, "omit");
    const hasBody = json !== "" || type !== "";
    if (hasBody && !/json/i.test(type) && isStringTopic(topic) && !isJsonString(json))
      return { json: JSON.stringify(json), value: json };
    // `curl -d` and many devices declare JSON as a form.
    if (isForm && /^[^[{"=][^=]*=/.test(json.trimStart())) return parseForm(formOf(json), fields);
    return postedOf(json);
  } catch (cause) {
    if (cause instanceof Problem) throw cause;
    throw new Problem(400, "malformed", `the body is not JSON in UTF-8: ${reasonOf(cause)}`);
  }
}

/** A string that does not fit its field stays a string, so that the schema check names it. */
export function parseForm(form: URLSearchParams, fields: SchemaField | undefined): Posted {
  const textsByName = new Map<string, string[]>();
  for (const [name, text] of form)
    (textsByName.get(name) ?? textsByName.set(name, []).get(name))?.push(text);
  const members = [...textsByName].flatMap(([name, texts]) => {
    const field = fields?.at([name]);
    const isArray = texts.length > 1 || typesOf(field).has("array");
    const item = isArray ? field?.at(["0"]) : field;
    const values = texts.map((text) => jsonOf(text, item));
    const json = isArray ? `[${values.filter(Boolean).join()}]` : values[0];
    return json === undefined ? [] : `${JSON.stringify(name)}:${json}`;
  });
  const json = `{${members.join()}}`;
  return postedOf(json);
}

/** @throws {Problem} if it is not UTF-8, whose letters `URLSearchParams` would replace. */
export function formOf(text: string): URLSearchParams {
  try {
    for (const run of text.match(/(?:%[89a-f][\da-f])+/gi) ?? []) decodeURIComponent(run);
  } catch {
    throw new Problem(400, "malformed", "the form or query is not in UTF-8");
  }
  return new URLSearchParams(text);
}

/** A device may repeat its token in a field of that name, which must not be published. */
export function withoutToken(posted: Posted, token: string | undefined): Posted {
  const { value } = posted;
  if (token === undefined || !isObject(value) || value["token"] !== token) return posted;
  const others = membersIn(posted.json).filter((each) => !("token" in JSON.parse(`{${each}}`)));
  return postedOf(`{${others.join()}}`);
}

/** Splits the text of a valid JSON object, because parsing would round its large integers. */
function membersIn(json: string): string[] {
  const members: string[] = [];
  let start = json.indexOf("{") + 1;
  let depth = 0;
  for (const { 0: mark, index } of json.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{},]/g)) {
    if (depth === 1 && (mark === "," || mark === "}")) {
      members.push(json.slice(start, index));
      start = index + 1;
    }
    if (mark === "{" || mark === "[") depth += 1;
    if (mark === "}" || mark === "]") depth -= 1;
  }
  return members;
}

function isStringTopic(topic: string): boolean {
  return payloadFormatOf(topic).codecName.startsWith("string_");
}

/** `fetch` declares a JSON text as text/plain, unless its caller sets the type. */
function isJsonString(text: string): boolean {
  try {
    return typeof parseBoundedJson(text) === "string";
  } catch {
    return false;
  }
}

/** @throws {SyntaxError | Problem} */
function postedOf(json: string): Posted {
  let value: unknown;
  try {
    value = parseBoundedJson(json);
  } catch (cause) {
    throw cause instanceof CodecError ? new Problem(413, "too-large", cause.message) : cause;
  }
  checkLimits(value, "the number", 0);
  return { json, value };
}

/** @throws {Problem} */
function checkLimits(value: unknown, name: string | number, depth: number): void {
  if (value === Infinity || value === -Infinity)
    throw new Problem(400, "malformed", `${name} is too large for a number`);
  if (typeof value !== "object" || value === null) return;
  if (depth >= depthMax)
    throw new Problem(400, "malformed", `the body is nested more than ${depthMax} levels deep`);
  const keys = Array.isArray(value) ? value.keys() : Object.keys(value);
  for (const key of keys) checkLimits(Reflect.get(value, key), key, depth + 1);
}

function typesOf(field: SchemaField | undefined): ReadonlySet<unknown> {
  return new Set(field?.variants.flatMap(({ type }) => type ?? []));
}

/** Undefined for an empty field that cannot be text: it is missing, and never 0. */
function jsonOf(text: string, field: SchemaField | undefined): string | undefined {
  const types = typesOf(field);
  if (types.size === 0 || types.has("string")) return JSON.stringify(text);
  const word = text.trim().toLowerCase();
  if (word === "" || word === "null") return types.has("null") ? "null" : undefined;
  const number = (types.has("number") || types.has("integer")) && numberPattern.exec(word);
  if (number) {
    const [, sign, digits = "", fraction, exponent = ""] = number;
    const whole = digits.replace(/^0+/, "") || "0";
    return `${sign === "-" ? "-" : ""}${whole}${fraction ? `.${fraction}` : ""}${exponent}`;
  }
  if (types.has("boolean") && /^(?:true|on|1)$/.test(word)) return "true";
  if (types.has("boolean") && /^(?:false|off|0)$/.test(word)) return "false";
  return JSON.stringify(text);
}
