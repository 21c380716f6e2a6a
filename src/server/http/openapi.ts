/** Describes the gateway's routes for the types of a network, in OpenAPI 3.1. */

import type { NetworkType } from "../../inspect/network/network.ts";
import { payloadFormatOf } from "../../inspect/schemas/payload-format.ts";
import { capitalize } from "../../inspect/schemas/types-file/identifiers.ts";
import { namesOf } from "../../inspect/schemas/types-file/topic-names.ts";
import { widestOf } from "../../inspect/schemas/widest-schema.ts";
import type { SchemaText } from "../../plexus/network/description.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { reasonOf } from "../../util/text/failure-reason.ts";
import { version } from "../../util/version.ts";
import { fallbackTopic } from "../catalog/fallbacks.ts";
import { digitsUpTo, jsonFormOf, text } from "../catalog/json-forms.ts";
import { unitsHeaderOf } from "./client-units.ts";
import { Components } from "./openapi-components.ts";
import {
  entryOf,
  eventOf,
  messageOf,
  notices,
  problemOf,
  receipt,
  referenceTo,
  stateOf,
  unionOf,
  withTopic,
} from "./openapi-schemas.ts";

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
  if (served.some(({ topic }) => may("receive", topic))) document.addPatterns();
  await document.addValues();
  const bearer = { securitySchemes: { token: { type: "http", scheme: "bearer" } } };
  return {
    openapi: "3.1.0",
    info: { title: "plexo", version, description: "The types of a plexo network, over HTTP." },
    // Relative to the document, so that the path prefix of a proxy is kept.
    servers: [{ url: "." }],
    ...(needsToken && { security: [{ token: [] }] }),
    paths: Object.fromEntries(document.paths),
    components: {
      schemas: Object.fromEntries(document.components.schemas),
      ...(needsToken && bearer),
    },
  };
}

const keyInPath = parameter("key", "path", "Its key", { minLength: 1 });
const keyInQuery = parameter("key", "query", "The key to keep it under");
const upTo = (max: bigint): string => `(${digitsUpTo(max - 1n)}(\\.[0-9]+)?|${max})`;
const durations = [
  `${upTo(3_600_000n)}ms`,
  `${upTo(3_600n)}s?`,
  `${upTo(60n)}m(in)?`,
  "1h",
  "0\\.0{0,2}[1-9][0-9]*(s|m|min|h)?",
];
const timeout = parameter("timeout", "query", "A duration from 1ms to 1h, such as 5s", {
  pattern: `^0*(${durations.join("|")})$`,
});
const lastEventId = parameter("Last-Event-ID", "header", "Resumes after the event with this id");

class Document {
  readonly paths = new Map<string, object>();
  readonly components = new Components();
  /** By topic. */
  readonly #names: ReadonlyMap<string, string>;
  /** The types that operations refer to, by name. */
  readonly #values = new Map<string, { topic: string; versions: readonly SchemaText[] }>();
  readonly #problem: object;
  readonly #receipt: object;
  readonly #notices: Readonly<Record<string, { readonly $ref: string }>>;

  constructor(topics: readonly string[]) {
    const { components } = this;
    const parts = topics.map((topic) => {
      const [codec = "", type = "", ...namespace] = topic.split(".").reverse();
      return { codec, type, namespace: namespace.reverse() };
    });
    const names = namesOf(parts);
    this.#names = new Map(
      topics.map((topic, index) => [topic, components.take(names[index] ?? "")]),
    );
    this.#problem = components.define("Problem", problemOf({}));
    this.#receipt = components.define("Receipt", receipt);
    this.#notices = this.#defineEvents("Stream", notices);
  }

  async add(type: NetworkType, may: NonNullable<OpenApiOptions["may"]>): Promise<void> {
    const { topic, senders, listeners } = type;
    const uses = [...senders, ...listeners];
    const name = this.#names.get(topic) ?? "";
    // The gateway checks a posted value by the subscribers' schemas, so these decide a conflict.
    const schemas = uses.flatMap(({ schema }) => schema ?? []);
    const ofReaders = listeners.flatMap(({ schema }) => schema ?? []);
    const hasConflict = ofReaders.length > 0 && (await widestOf(schemas))?.obstacle !== undefined;
    const versions = hasConflict ? ofReaders : schemas;
    const value = this.#value(name, topic, versions);
    const units = await unitsParameters(versions);
    const body = { required: true, content: { "application/json": { schema: value } } };
    const responders = listeners.filter(({ answerTopic }) => answerTopic);
    const kept = uses.flatMap((each) => each.kept || []);
    const hasKeys = kept.some((each) => each.hasKeys);
    const maySend =
      may("send", topic) && topic !== fallbackTopic && payloadFormatOf(topic).isDecodable;
    const add = (method: string, path: string, verb: string, operation: object): void => {
      // Only the topic decides the id, so that it stays the same when other types appear.
      const operationId = this.components.take(`${verb}_${topic.replace(/\.json$/, "")}`);
      const fullPath = path.replace("TOPIC", () => encodeURIComponent(topic));
      this.paths.set(fullPath, {
        ...this.paths.get(fullPath),
        [method]: { operationId, ...operation },
      });
    };
    if (maySend && responders.length > 0) {
      add("post", "/ask/TOPIC", "ask", {
        summary: `Send a request of ${topic}`,
        parameters: [timeout, ...units],
        requestBody: body,
        responses: this.#replies(name, responders),
      });
    } else if (maySend) {
      const needsKey = hasKeys && !kept.some(({ keyField }) => keyField);
      const parameters = needsKey ? [keyInQuery, ...units] : units;
      add("post", "/topics/TOPIC", "publish", {
        summary: `Publish a value of ${topic}`,
        ...(parameters.length > 0 && { parameters }),
        requestBody: body,
        responses: this.#responses(202, "It has left the gateway", this.#receipt),
      });
    }
    if (maySend && kept.length > 0) {
      add("delete", hasKeys ? "/state/TOPIC/{key}" : "/state/TOPIC", "withdraw", {
        summary: `Withdraw a kept value of ${topic}`,
        ...(hasKeys && { parameters: [keyInPath] }),
        responses: this.#responses(202, "The withdrawal has left the gateway", this.#receipt),
      });
    }
    if (!may("receive", topic)) return;
    const entry = kept.length > 0 && this.components.define(`${name}Entry`, entryOf(value));
    if (entry) {
      const state = this.components.define(`${name}State`, stateOf(entry));
      add("get", "/state/TOPIC", "state", {
        summary: `Read the kept values of ${topic}`,
        responses: this.#responses(200, "An entry for each key", state),
      });
      if (hasKeys) {
        add("get", "/state/TOPIC/{key}", "entry", {
          summary: `Read one kept value of ${topic}`,
          parameters: [keyInPath],
          responses: this.#responses(200, "The entry", entry),
        });
      }
    }
    const events = entry
      ? { entry }
      : { message: this.components.define(`${name}Message`, messageOf(value)) };
    add("get", "/events/TOPIC", "events", {
      summary: `Subscribe to ${topic}`,
      parameters: [lastEventId],
      responses: this.#stream(name, events),
    });
  }

  addPatterns(): void {
    const events = { entry: withTopic(entryOf({})), message: withTopic(messageOf({})) };
    const get = {
      operationId: this.components.take("events"),
      summary: "Subscribe to all topics that match a pattern",
      parameters: [parameter("pattern", "path", "Such as dev.brewery.>"), lastEventId],
      responses: this.#stream("Pattern", events),
    };
    this.paths.set("/events/{pattern}", { get });
  }

  /** Comes last, so that the model of a field such as `state` does not take the name of a response. */
  async addValues(): Promise<void> {
    for (const [name, { topic, versions }] of this.#values) {
      try {
        this.components.add(name, await jsonFormOf(topic, (await widestOf(versions))?.schema));
      } catch (cause) {
        // A peer can announce any text.
        const description = `The type's schema cannot be read: ${reasonOf(cause)}`;
        this.components.schemas.set(name, { description });
      }
    }
  }

  #value(name: string, topic: string, versions: readonly SchemaText[]): object {
    if (!this.#values.has(name)) this.#values.set(name, { topic, versions });
    return referenceTo(name);
  }

  #replies(name: string, responders: NetworkType["listeners"]): object {
    const topic = responders[0]?.answerTopic ?? "";
    const replies = responders.flatMap(({ answerSchema }) => answerSchema ?? []);
    const reply = this.#value(this.#names.get(topic) ?? "", topic, replies);
    const failures = responders.flatMap(({ failureSchema }) => failureSchema ?? []);
    const data =
      failures[0] && this.#value(this.components.take(`${name}Failure`), topic, failures);
    const problem = data && this.components.define(`${name}Problem`, problemOf(data));
    return this.#responses(200, "The reply", reply, problem);
  }

  #stream(name: string, dataByEvent: Readonly<Record<string, object>>): object {
    const variants = { ...this.#defineEvents(name, dataByEvent), ...this.#notices };
    const event = this.components.define(`${name}Event`, unionOf("event", variants));
    const description =
      "Server-sent events without an end. The schema is that of one event, with its data parsed as JSON.";
    return this.#responses(200, description, event, this.#problem, "text/event-stream");
  }

  #defineEvents(
    name: string,
    dataByEvent: Readonly<Record<string, object>>,
  ): Record<string, { readonly $ref: string }> {
    const events = Object.entries(dataByEvent).map(
      ([event, data]) =>
        [
          event,
          this.components.define(`${name}${capitalize(event)}Event`, eventOf(event, data)),
        ] as const,
    );
    return Object.fromEntries(events);
  }

  #responses(
    status: number,
    description: string,
    schema: object,
    problem: object = this.#problem,
    mediaType = "application/json",
  ): object {
    return {
      [status]: { description, content: { [mediaType]: { schema } } },
      default: {
        description: "An error",
        content: { "application/problem+json": { schema: problem } },
      },
    };
  }
}

/** A generated client sends the default, and so names the units that it was generated for. */
async function unitsParameters(versions: readonly SchemaText[]): Promise<object[]> {
  const units = unitsHeaderOf((await widestOf(versions))?.schema);
  const description = "The units that the client sends. Keep the default";
  return units === "" ? [] : [parameter("Plexo-Units", "header", description, { default: units })];
}

function parameter(
  name: string,
  place: "query" | "path" | "header",
  description: string,
  limits: object = {},
): object {
  return {
    name,
    in: place,
    description,
    required: place === "path",
    schema: { ...text, ...limits },
  };
}
