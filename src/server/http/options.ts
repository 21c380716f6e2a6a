/** The options of an HTTP gateway. */
import type { Neuron } from "../../core/neuron.ts";
import type { Question } from "../../core/question.ts";
import { checkPattern, checkTopic, type TopicPattern } from "../../core/topic.ts";
import type { WebSocketServerOptions } from "../../ganglion/websocket/server-options.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import { checkCount } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";

/** Options of an `HttpGateway`. Without `token` or `authorize`, it serves only loopback. */
export interface HttpGatewayOptions
  extends Pick<WebSocketServerOptions, "token" | "authorize" | "origins" | "hosts"> {
  /**
   * Neurons and questions that it serves even before a program uses them. Their codecs check each posted
   * value, with all refinements. Other types are checked by the schemas that programs announce.
   */
  readonly types?: readonly (Neuron | Question)[] | undefined;
  /** The topics and patterns that it serves. Default: all. */
  readonly topics?: readonly TopicPattern[] | undefined;
  /** The topics and patterns that it does not serve. */
  readonly ignored?: readonly TopicPattern[] | undefined;
  /** @internal By topic, one or more tokens that can only publish that topic. They may stand in a URL, as `?token=`. */
  readonly publishTokens?: Readonly<Record<string, string | readonly string[]>> | undefined;
  /** The topics that a `GET` with a query may publish. It needs a token for only that topic. */
  readonly publishByGet?: readonly string[] | undefined;
  /**
   * A posted kept value that is not durable is stale at this age at the latest.
   * Default: the type's `staleAfterMs`, or else two hours for a value that has a number.
   */
  readonly staleAfterMs?: number | undefined;
  /** The largest body of a request. Default: 1 MiB. */
  readonly messageBytesMax?: number | undefined;
  /** The limit for all authorized clients together. Default: 10,000. */
  readonly requestsPerSecondMax?: number | undefined;
  /** The most open requests, and also the most event streams. Default: 256. */
  readonly clientsMax?: number | undefined;
  /** The most series of kept values in `/metrics`. Default: 10,000. */
  readonly seriesMax?: number | undefined;
}

export type Limits = Readonly<
  Record<
    "staleAfterMs" | "messageBytesMax" | "requestsPerSecondMax" | "clientsMax" | "seriesMax",
    number
  >
>;

const defaults: Limits = {
  staleAfterMs: Number.MAX_SAFE_INTEGER,
  messageBytesMax: 1024 * 1024,
  requestsPerSecondMax: 10_000,
  clientsMax: 256,
  seriesMax: 10_000,
};

const table: OptionTable<HttpGatewayOptions> = {
  token: "a secret",
  authorize: "a function",
  origins: "an array",
  hosts: "an array",
  types: "an array",
  topics: "an array",
  ignored: "an array",
  publishTokens: "an object",
  publishByGet: "an array",
  staleAfterMs: "a number",
  messageBytesMax: "a number",
  requestsPerSecondMax: "a number",
  clientsMax: "a number",
  seriesMax: "a number",
};

/** @throws {UsageError} if an option is invalid. */
export function limitsOf(options: HttpGatewayOptions): Limits {
  checkOptions("HttpGateway", options, table);
  const { token, authorize, publishTokens = {}, publishByGet = [], ignored = [] } = options;
  for (const pattern of ignored) checkPattern(pattern);
  for (const topic of [...Object.keys(publishTokens), ...publishByGet]) checkTopic(topic);
  const tokens = [...Object.values(publishTokens).flat(), ...(token === undefined ? [] : [token])];
  if (new Set(tokens.filter((each) => typeof each === "string" && each)).size < tokens.length)
    throw new UsageError("each token of the gateway must be a text of its own, and not empty");
  const unusable = publishByGet.find((topic) => !Object.hasOwn(publishTokens, topic));
  if (unusable !== undefined && authorize === undefined) {
    throw new UsageError(
      `publishing ${unusable} by GET needs a token for only that topic; give publishTokens, or in a URL publishTokenFile=FILE`,
    );
  }
  const limits = { ...defaults };
  // "as": these are its keys.
  for (const name of Object.keys(defaults) as (keyof Limits)[])
    limits[name] = checkCount(name, options[name] ?? defaults[name]);
  return limits;
}
