/** Describes the gateway's routes for the types of a network, in OpenAPI 3.1. */
import type { SchemaText } from "../../plexus/network/description.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { version } from "../../util/version.ts";
import type { NetworkType } from "../network/network.ts";
import { namesOf } from "../schemas/types-file/topic-names.ts";
import { widestOf } from "../schemas/widest-schema.ts";
import { entryOf, problemOf, receipt, referenceTo, stateOf } from "./openapi-schemas.ts";

/** Options of `generateOpenApi`. */
export interface OpenApiOptions {
  /** Whether the document asks for a bearer token. Default: false. */
  readonly needsToken?: boolean | undefined;
  /** Leaves out the operations for which it returns false. */
  readonly may?: ((action: "send" | "receive", topic: string) => boolean) | undefined;
}

/**
 * Returns the OpenAPI 3.1 document of an HTTP gateway that serves these types, as `/openapi.json` does.
 * @throws {UsageError} (rejects) if an option is invalid.
 */
export async function generateOpenApi(
  types: readonly NetworkType[],
  options: OpenApiOptions = {},
): Promise<object> {
  checkOptions("generateOpenApi", options, { needsToken: "a boolean", may: "a function" });
  const { needsToken = false, may = () => true } = options;
  const responders = types.flatMap(({ listeners }) => listeners.filter((each) => each.answerTopic));
  const replyTopics = new Set(responders.map(({ answerTopic }) => answerTopic));
  const served = types
    .filter(({ topic }) => !replyTopics.has(topic) && (may("send", topic) || may("receive", topic)))
    .toSorted((one, other) => (one.topic < other.topic ? -1 : 1));
  const topics = served.flatMap(({ topic, listeners }) => [
    topic,
    ...listeners.flatMap(({ answerTopic }) => (may("send", topic) && answerTopic) || []),
  ]);
  const document = new Document([...new Set(topics)]);
  for (const type of served) await document.add(type, may);
  const bearer = { securitySchemes: { token: { type: "http", scheme: "bearer" } } };
  return {
    openapi: "3.1.0",
    info: { title: "plexo", version, description: "The types of a plexo network, over HTTP." },
    ...(needsToken && { security: [{ token: [] }] }),
    paths: Object.fromEntries(document.paths),
    components: { schemas: Object.fromEntries(document.schemas), ...(needsToken && bearer) },
  };
}

class Document {
  readonly paths = new Map<string, object>();
  readonly schemas = new Map<string, unknown>();
  /** By topic. */
  readonly #names: ReadonlyMap<string, string>;
  /** The names of schemas and operations. Generators ignore case and punctuation. */
  readonly #taken = new Set<string>();
  readonly #problem: object;
  readonly #receipt: object;

  constructor(topics: readonly string[]) {
    const parts = topics.map((topic) => {
      const [codec = "", type = "", ...namespace] = topic.split(".").reverse();
      return { codec, type, namespace: namespace.reverse() };
    });
    const names = namesOf(parts);
    this.#names = new Map(topics.map((topic, index) => [topic, this.#take(names[index] ?? "")]));
    this.#problem = this.#define("Problem", problemOf({}));
    this.#receipt = this.#define("Receipt", receipt);
  }

  async add(type: NetworkType, may: NonNullable<OpenApiOptions["may"]>): Promise<void> {
    const { topic, senders, listeners } = type;
    const uses = [...senders, ...listeners];
    const name = this.#names.get(topic) ?? "";
    // The gateway checks a posted value by the subscribers' schemas, so these decide a conflict.
    const schemas = uses.flatMap(({ schema }) => schema ?? []);
    const ofReaders = listeners.flatMap(({ schema }) => schema ?? []);
    const hasConflict = ofReaders.length > 0 && (await widestOf(schemas))?.obstacle !== undefined;
    const value = await this.#addSchema(name, hasConflict ? ofReaders : schemas);
    const body = { required: true, content: { "application/json": { schema: value } } };
    const responders = listeners.filter(({ answerTopic }) => answerTopic);
    const kept = uses.flatMap((each) => each.kept || []);
    const hasKeys = kept.some((each) => each.hasKeys);
    const add = (method: string, path: string, verb: string, operation: object): void => {
      // Only the topic decides the id, so that it stays the same when other types appear.
      const operationId = this.#take(`${verb}_${topic.replace(/\.json$/, "")}`);
      const fullPath = path.replace("TOPIC", () => encodeURIComponent(topic));
      this.paths.set(fullPath, { [method]: { operationId, ...operation } });
    };
    if (may("send", topic) && responders.length > 0) {
      const replyName = this.#names.get(responders[0]?.answerTopic ?? "") ?? "";
      const reply = await this.#addSchema(
        replyName,
        responders.map((each) => each.answerSchema),
      );
      const failures = responders.flatMap(({ failureSchema }) => failureSchema ?? []);
      const data = failures[0] && (await this.#addSchema(this.#take(`${name}Failure`), failures));
      const problem = data && this.#define(`${name}Problem`, problemOf(data));
      add("post", "/ask/TOPIC", "ask", {
        summary: `Send a request of ${topic}`,
        parameters: [parameter("timeout", "query", "A duration, such as 5s")],
        requestBody: body,
        responses: this.#responses(200, "The reply", reply, problem),
      });
    } else if (may("send", topic)) {
      const needsKey = hasKeys && !kept.some(({ keyField }) => keyField);
      add("post", "/topics/TOPIC", "publish", {
        summary: `Publish a value of ${topic}`,
        ...(needsKey && { parameters: [parameter("key", "query", "The key to keep it under")] }),
        requestBody: body,
        responses: this.#responses(202, "It has left the gateway", this.#receipt),
      });
    }
    if (!may("receive", topic)) return;
    if (kept.length > 0) {
      const entry = this.#define(`${name}Entry`, entryOf(value));
      const state = this.#define(`${name}State`, stateOf(entry));
      add("get", "/state/TOPIC", "state", {
        summary: `Read the kept values of ${topic}`,
        responses: this.#responses(200, "An entry for each key", state),
      });
      if (hasKeys) {
        add("get", "/state/TOPIC/{key}", "entry", {
          summary: `Read one kept value of ${topic}`,
          parameters: [{ ...parameter("key", "path", "Its key"), required: true }],
          responses: this.#responses(200, "The entry", entry),
        });
      }
    }
    add("get", "/events/TOPIC", "events", {
      summary: `Subscribe to ${topic}`,
      responses: this.#responses(200, "Server-sent events without an end", undefined),
    });
  }

  #responses(status: number, description: string, schema?: object, problem?: object): object {
    const stream = { "text/event-stream": { schema: { type: "string" } } };
    return {
      [status]: { description, content: schema ? { "application/json": { schema } } : stream },
      default: {
        description: "An error",
        content: { "application/problem+json": { schema: problem ?? this.#problem } },
      },
    };
  }

  /** Makes components of a schema and of its definitions, the only targets that generators follow. */
  async #addSchema(name: string, versions: readonly (SchemaText | undefined)[]): Promise<object> {
    const { schema } = (await widestOf(versions.flatMap((each) => each ?? []))) ?? {};
    if (this.schemas.has(name)) return referenceTo(name);
    const { $defs, definitions, $schema, ...rest } = parse(schema);
    const dialect = typeof $schema === "string" && !$schema.includes("2020-12") && { $schema };
    const parts = new Map<string, readonly [string, unknown]>([
      ["#", [name, { ...dialect, ...rest, $id: undefined, title: undefined }]],
    ]);
    for (const [keyword, members] of Object.entries({ $defs, definitions })) {
      for (const [key, part] of Object.entries(isObject(members) ? members : {})) {
        const pointer = `#/${keyword}/${key.replaceAll("~", "~0").replaceAll("/", "~1")}`;
        parts.set(pointer, [this.#take(`${name}_${key}`), part]);
      }
    }
    const rewrite = (key: string, value: unknown): unknown => {
      if (key !== "$ref" || typeof value !== "string" || !/^#(?:\/|$)/.test(value)) return value;
      const start = value.split("/", 3).join("/");
      const pointer = parts.has(start) ? start : "#";
      return referenceTo(parts.get(pointer)?.[0] ?? name).$ref + value.slice(pointer.length);
    };
    for (const [each, part] of parts.values())
      this.schemas.set(each, JSON.parse(JSON.stringify(part, rewrite)));
    return referenceTo(name);
  }

  #define(wanted: string, schema: object): object {
    const name = this.#take(wanted);
    this.schemas.set(name, schema);
    return referenceTo(name);
  }

  #take(wanted: string): string {
    const base = wanted.replace(/[^\w.-]/g, "_");
    for (let count = 1; ; count += 1) {
      const name = count === 1 ? base : `${base}${count}`;
      const folded = name.replace(/[_.-]/g, "").toLowerCase();
      if (this.#taken.size < this.#taken.add(folded).size) return name;
    }
  }
}

/** Any JSON value fits a type without a JSON Schema. */
function parse(schema: SchemaText | undefined): Readonly<Record<string, unknown>> {
  if (schema === undefined) return { description: "The type has no schema." };
  if (schema.notation !== "json-schema")
    return {
      description: `The JSON form of a value whose ${schema.notation} schema is in /topics.`,
    };
  try {
    // Writing it once proves that it is not too deep for that.
    const json: unknown = JSON.parse(JSON.stringify(JSON.parse(schema.text)));
    if (isObject(json)) return json;
  } catch {
    // A peer can announce any text.
  }
  return { description: "The type's schema cannot be read." };
}

function parameter(name: string, place: "query" | "path", description: string): object {
  return { name, in: place, description, schema: { type: "string" } };
}
