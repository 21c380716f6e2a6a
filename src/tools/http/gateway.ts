/** The routes of the HTTP gateway. */
import { Buffer } from "node:buffer";
import type { IncomingMessage, ServerResponse } from "node:http";
import { failureIncident, type Incident } from "../../core/incident.ts";
import { remoteOf } from "../../ganglion/websocket/admission.ts";
import type { Grant } from "../../ganglion/websocket/permissions.ts";
import { systemClock } from "../../io/clock.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { TokenBucket } from "../../protocol/token-bucket.ts";
import { type Sample, textOf } from "../metric-text.ts";
import { openMetrics, openMetricsContentType } from "../metrics.ts";
import { Access, publishesOneTopic, tokenOf } from "./access.ts";
import { formOf, parseBody, parseForm, readBody, withoutToken } from "./body.ts";
import { Catalog, entryJsonOf } from "./catalog.ts";
import { EventStreams } from "./event-streams.ts";
import { generateOpenApi } from "./openapi.ts";
import { type HttpGatewayOptions, type Limits, limitsOf } from "./options.ts";
import { Problem, problemOf } from "./problem.ts";
import { Sender } from "./sender.ts";
import { valueMetricsOf } from "./value-metrics.ts";

const discardedBytesMax = 64 * 1024 * 1024;

/** An authorized request. */
interface Call {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly grant: Grant;
  readonly query: URLSearchParams;
  readonly topic: string;
  readonly key: string | undefined;
}

/** Resolves with the status, body and type of the response; without them if it has responded. */
type Route = (call: Call) => Promise<readonly [number, string, string?] | void>;

/**
 * Lets programs in any language publish, ask, read state and subscribe over HTTP.
 *
 * ```ts
 * const gateway = new HttpGateway(plexus);
 * createServer(gateway.handle).listen(8080, "127.0.0.1");
 * ```
 */
export class HttpGateway implements AsyncDisposable {
  /** @internal Further families for `/metrics`. */
  otherMetrics = (): string => "";
  readonly #plexus: Plexus;
  readonly #options: HttpGatewayOptions;
  readonly #limits: Limits;
  readonly #access: Access;
  readonly #catalog: Catalog;
  readonly #sender: Sender;
  readonly #streams: EventStreams;
  readonly #rate: TokenBucket;
  readonly #countsByStatus = new Map<number, number>();
  #openCount = 0;
  #isClosed = false;

  readonly #routes = new Map<string, Route>([
    ["GET /topics", (call) => this.#topics(call)],
    ["POST /topics/TOPIC", (call) => this.#publish(call)],
    ["GET /topics/TOPIC", (call) => this.#publish(call)],
    ["POST /ask/TOPIC", (call) => this.#ask(call)],
    ["GET /state/TOPIC", (call) => this.#state(call)],
    ["GET /state/TOPIC/KEY", (call) => this.#state(call)],
    ["GET /events/TOPIC", (call) => this.#events(call)],
    ["GET /openapi.json", (call) => this.#openApi(call)],
    ["GET /metrics", (call) => this.#metrics(call)],
  ]);

  /**
   * @param plexus Closing it closes the gateway too.
   * @param bindHost The name on which the server listens. Clients may use it, unless `hosts` is given.
   * @throws {UsageError} if an option is invalid. @throws {ClosedError}
   */
  constructor(plexus: Plexus, options: HttpGatewayOptions = {}, bindHost?: string) {
    this.#limits = limitsOf(options);
    this.#plexus = plexus;
    this.#options = options;
    this.#access = new Access(options, bindHost);
    this.#rate = new TokenBucket(this.#limits.requestsPerSecondMax);
    this.#catalog = new Catalog(
      plexus,
      options,
      (event) => this.#streams.receive(event),
      (topic) => this.#streams.followAgain(topic),
      (topic, entry) => this.#streams.repeat(topic, entry),
    );
    this.#sender = new Sender(plexus, this.#catalog, this.#limits);
    this.#streams = new EventStreams(this.#catalog, (topic, count) => {
      const cause = new Error("the reader of an event stream fell behind, so its stream was ended");
      plexus.internals.synapses.find(topic)?.dropped("queue-full", count, cause);
    });
    void this.#catalog.monitor.closed.then(() => this.close());
  }

  /** The request handler for `node:http`. It responds to every request. */
  readonly handle = (request: IncomingMessage, response: ServerResponse): void => {
    this.#serve(request, response).catch((cause: unknown) => this.#fail(request, response, cause));
  };

  /** Ends the event streams, and refuses further requests. The plexus and the server stay open. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#streams.close();
    return this.#catalog.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { url = "", method, headers } = request;
    const [, first, topic, key, search] =
      /^(\/[^/?]*)(?:\/([^/?]+)(?:\/([^?]*))?|\/)?(?:\?(.*))?$/.exec(url) ?? [];
    const path = `${first}${topic ? "/TOPIC" : ""}${key === undefined ? "" : "/KEY"}`;
    const query = formOf(search ?? "");
    if (headers.origin !== undefined) {
      this.#access.checkSource(request, true);
      response.setHeader("access-control-allow-origin", headers.origin);
      response.setHeader("access-control-allow-headers", "authorization, content-type");
      if (method === "OPTIONS") return void response.writeHead(204).end();
    }
    const grant = await this.#access.grantOf(request, query.getAll("token").find(Boolean));
    // Uptime monitors send HEAD. It must neither publish nor open a stream.
    const isProbe = method === "HEAD" && (topic === undefined || first === "/state");
    const route = this.#routes.get(`${isProbe ? "GET" : method} ${path}`);
    if (route === undefined) throw this.#noRoute(path, response);
    if (this.#isClosed) throw new Problem(503, "nobody", "the gateway has closed");
    const { clientsMax, requestsPerSecondMax } = this.#limits;
    if (!this.#rate.take(systemClock.nowMs()))
      throw new Problem(
        429,
        "busy",
        `more than ${requestsPerSecondMax} requests a second (requestsPerSecondMax)`,
      );
    if (this.#openCount >= clientsMax)
      throw new Problem(503, "busy", `${clientsMax} requests are open (clientsMax)`);
    this.#openCount += 1;
    try {
      const names = { topic: decoded(topic ?? ""), key: key && decoded(key) };
      const result = await route({ request, response, grant, query, ...names });
      if (result !== undefined) this.#respond(response, ...result);
    } finally {
      this.#openCount -= 1;
    }
  }

  #noRoute(path: string, response: ServerResponse): Problem {
    const method = ["POST", "GET"].find((each) => this.#routes.has(`${each} ${path}`));
    if (method === undefined)
      return new Problem(
        404,
        "unknown-route",
        `the routes are: ${[...this.#routes.keys()].join(", ")}`,
      );
    response.setHeader("allow", method);
    return new Problem(405, "unknown-route", `use ${method} for ${path}`);
  }

  #respond(
    response: ServerResponse,
    status: number,
    body: string,
    type = "application/json",
  ): void {
    const { req: request } = response;
    // Python's urllib sees a response only if its whole body is read. Node would read any size.
    const mayDiscard =
      Number(request.headers["content-length"] ?? 0) <= discardedBytesMax &&
      !request.headers["transfer-encoding"];
    if (!request.complete && !mayDiscard) response.setHeader("connection", "close");
    this.#countsByStatus.set(status, (this.#countsByStatus.get(status) ?? 0) + 1);
    response.writeHead(status, {
      "content-type": type,
      "content-length": Buffer.byteLength(body),
      "cache-control": "no-store",
      "x-content-type-options": "nosniff",
    });
    if (request.complete || !mayDiscard) return void response.end(body);
    response.write(body);
    request.resume().once("end", () => response.end());
  }

  #fail(request: IncomingMessage, response: ServerResponse, cause: unknown): void {
    if (response.destroyed || response.headersSent) return void response.destroy();
    const known = problemOf(cause);
    if (known === undefined)
      this.#report(failureIncident("reactant-failed", "the HTTP gateway failed", cause));
    const { status, reason, message, json } =
      known ?? new Problem(500, "failed", "the gateway failed");
    // A device does not read its response, so the operator must learn of the refusal.
    if (known !== undefined && status < 500 && request.url?.startsWith("/topics/")) {
      const text = `the HTTP gateway refused a message from ${remoteOf(request)}: ${message}`;
      this.#report({
        kind: "peer-refused",
        message: text.replace(/token=\S*/gi, "token=…").slice(0, 500),
      });
    }
    if (reason === "unauthorized") response.setHeader("www-authenticate", "Bearer");
    if (reason === "busy") response.setHeader("retry-after", "1");
    this.#respond(response, status, json, "application/problem+json");
  }

  #report(incident: Incident): void {
    this.#plexus.internals.host.report({ ganglion: this.#plexus.name, ...incident });
  }

  async #topics({ grant }: Call): ReturnType<Route> {
    const types = (await this.#catalog.types()).filter(({ topic }) => grant.sees(topic));
    const names = new Map(this.#catalog.monitor.network.nodes.map(({ id, name }) => [id, name]));
    const namesOf = (uses: readonly { node: string }[]): string[] =>
      grant.seesNetwork ? uses.map(({ node }) => names.get(node) ?? node) : [];
    const rows = types.map(({ topic, senders, listeners, schema }) => {
      const { kept, answerTopic } = this.#catalog.find(topic) ?? {};
      return {
        topic,
        senders: namesOf(senders),
        subscribers: namesOf(listeners),
        kept: kept && { hasKeys: kept.hasKeys, keyField: kept.keyField },
        answerTopic: answerTopic && grant.sees(answerTopic) ? answerTopic : undefined,
        schema,
      };
    });
    return [200, JSON.stringify(rows)];
  }

  async #publish({ request, response, grant, query, topic }: Call): ReturnType<Route> {
    checkPermitted(grant, "send", topic);
    const isGet = request.method === "GET";
    if (isGet && !this.#options.publishByGet?.includes(topic))
      throw this.#noRoute("/topics/TOPIC", response);
    if (isGet && !publishesOneTopic(grant))
      throw new Problem(403, "forbidden", "publishing by GET needs a token for only this topic");
    const body = isGet ? undefined : await readBody(request, this.#limits.messageBytesMax);
    const type = this.#catalog.findNow(topic) ?? (await this.#catalog.lookUp(topic, () => true));
    const readers = await type.readers();
    const fields = readers[0]?.fields;
    // In the query of a GET, `key` may be a field.
    const key = isGet && fields?.fields().has("key") ? undefined : (query.get("key") ?? undefined);
    const token = tokenOf(request, query.getAll("token").find(Boolean));
    if (isGet)
      for (const name of key === undefined ? ["token"] : ["token", "key"]) query.delete(name);
    const contentType = request.headers["content-type"] ?? "";
    const posted = withoutToken(
      body ? parseBody(body, contentType, fields) : parseForm(query, fields),
      token,
    );
    return [202, await this.#sender.publish(type, posted, type.encode(posted, readers), key)];
  }

  async #ask({ request, response, grant, query, topic }: Call): ReturnType<Route> {
    checkPermitted(grant, "send", topic);
    if (query.has("token") || this.#access.isPublisher(grant))
      throw new Problem(403, "forbidden", "this token can only publish");
    const cancel = new AbortController();
    response.on("close", () => response.writableEnded || cancel.abort());
    const body = await readBody(request, this.#limits.messageBytesMax);
    const type = await this.#catalog.lookUp(topic, ({ answerTopic }) => answerTopic);
    const readers = await type.readers();
    const posted = parseBody(body, request.headers["content-type"] ?? "", readers[0]?.fields);
    const encoded = type.encode(posted, readers);
    const timeout = query.get("timeout") ?? undefined;
    return [200, await this.#sender.ask(type, encoded, timeout, cancel.signal)];
  }

  async #state({ grant, topic, key }: Call): ReturnType<Route> {
    checkPermitted(grant, "receive", topic);
    await this.#catalog.lookUp(topic, ({ kept }) => kept);
    const state = this.#catalog.states.get(topic);
    if (state === undefined)
      throw new Problem(
        404,
        "not-kept",
        `${topic} has no kept values; GET /events/${topic} has its messages`,
      );
    const isComplete = await this.#catalog.isComplete(topic, state);
    const keys = key === undefined ? [...state.keys()].sort() : [key];
    const entries = keys.flatMap((each) => state.entry(each) ?? []);
    const all = await Promise.all(entries.map((entry) => this.#catalog.read(topic, entry)));
    const texts = all.flatMap(({ entry, decoded: value }) =>
      value ? entryJsonOf(entry, value) : [],
    );
    const unreadableKeys = all.flatMap((each) => (each.decoded ? [] : each.entry.key));
    if (key === undefined) {
      const rest = { isComplete: isComplete && unreadableKeys.length === 0, unreadableKeys };
      return [200, `{"entries":[${texts.join()}],${JSON.stringify(rest).slice(1)}`];
    }
    if (texts[0] !== undefined) return [200, texts[0]];
    if (all.length > 0)
      throw new Problem(502, "unreadable", "the current value does not fit its schema");
    throw new Problem(404, "unknown-key", `no value of ${topic} is known for this key`, {
      isComplete,
    });
  }

  async #events({ grant, topic, response }: Call): ReturnType<Route> {
    checkPermitted(grant, "receive", topic);
    // Node never closes the response to a pipelined request that is still waiting.
    if (response.socket === null)
      throw new Problem(400, "malformed", "an event stream needs a connection of its own");
    const type = await this.#catalog.lookUp(topic, () => true);
    if (this.#streams.count >= this.#limits.clientsMax)
      throw new Problem(503, "busy", `${this.#streams.count} event streams are open (clientsMax)`);
    await this.#streams.open(type, response, grant.isTrusted);
  }

  async #openApi({ grant }: Call): ReturnType<Route> {
    const document = await generateOpenApi(await this.#catalog.types(), {
      needsToken: Boolean(this.#options.token ?? this.#options.authorize),
      may: (action, topic) => grant[action].has(topic),
    });
    return [200, JSON.stringify(document)];
  }

  async #metrics({ grant }: Call): ReturnType<Route> {
    const mayRead = (topic: string): boolean => grant.receive.has(topic);
    const values = await valueMetricsOf(this.#catalog, this.#limits.seriesMax, mayRead);
    // The counters name all topics.
    if (!grant.seesNetwork || !grant.receive.list.includes(">"))
      return [200, `${values}# EOF\n`, openMetricsContentType];
    const counts = [...this.#countsByStatus].map(
      ([status, count]): Sample => [{ status: `${status}` }, count],
    );
    const responses = textOf("plexo_http_responses", "counter", "Responses of the gateway", counts);
    return [
      200,
      values + responses + this.otherMetrics() + openMetrics(this.#plexus),
      openMetricsContentType,
    ];
  }
}

/** @throws {Problem} */
function checkPermitted(grant: Grant, action: "send" | "receive", topic: string): void {
  if (!grant[action].has(topic))
    throw new Problem(403, "forbidden", `this client may not ${action} ${topic}`);
}

/** @throws {Problem} */
function decoded(part: string): string {
  try {
    return part.includes("%") ? decodeURIComponent(part) : part;
  } catch {
    throw new Problem(400, "malformed", "the path has a malformed percent-encoding");
  }
}
