/** The options of a client server. */
import { checkPattern } from "../../core/topic.ts";
import {
  type ServerSettings,
  settingsOf,
  type WebSocketServerOptions,
} from "../../ganglion/websocket/server-options.ts";
import type { HttpServer } from "../../io/websocket-listener.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import type { HttpGatewayOptions } from "../http/options.ts";

/** Options of a `ClientServer`. Without `token` or `authorize`, it serves only loopback. */
export interface ClientServerOptions<User = unknown>
  extends Pick<
      WebSocketServerOptions<User>,
      "path" | "token" | "authorize" | "origins" | "hosts" | "queueBytesMax" | "messageBytesMax"
    >,
    Pick<HttpGatewayOptions, "topics" | "ignored"> {
  /** An HTTP server. The client server handles its upgrades at `path`, and never closes it. */
  readonly server: HttpServer;
  /** The neurons and questions by whose key fields it enforces permissions with keys. It stores only the durable neurons that are listed here. */
  readonly types?: HttpGatewayOptions["types"];
  /** How many lines a second it reads from one client. Default: 10,000, and no limit for a trusted client. */
  readonly messagesPerSecondMax?: number | undefined;
  /** Default: 16,384. */
  readonly clientsMax?: number | undefined;
  /** The most types of one client, and also the most subscriptions, states and responders. Default: 1,024. */
  readonly subscriptionsMax?: number | undefined;
}

export type Settings = ServerSettings & { readonly subscriptionsMax: number };

export const clientsMaxDefault = 16_384;

/** The user of a publish token, which can neither ask nor change the store. */
export const publishOnly: unique symbol = Symbol("publish only");

const table: OptionTable<ClientServerOptions> = {
  server: "an object",
  path: "a string",
  token: "a secret",
  authorize: "a function",
  origins: "an array",
  hosts: "an array",
  types: "an array",
  topics: "an array",
  ignored: "an array",
  queueBytesMax: "a number",
  messageBytesMax: "a number",
  messagesPerSecondMax: "a number",
  clientsMax: "a number",
  subscriptionsMax: "a number",
};

/** It leaves room for base64, and for the lines before a large one. */
export function frameBytesMaxOf({ messageBytesMax }: Settings): number {
  return 2 * messageBytesMax + 2 ** 20;
}

/** @throws {UsageError} if an option is invalid. */
export function clientSettingsOf(options: ClientServerOptions): Settings {
  checkOptions("ClientServer", options, table);
  if (options?.server === undefined)
    throw wrongArgument("the option server of ClientServer", undefined, "a server of node:http");
  const { types: _types, topics = [], ignored = [], ...shared } = options;
  for (const pattern of [...topics, ...ignored]) checkPattern(pattern);
  const settings = settingsOf({ ...shared, clientsMax: shared.clientsMax ?? clientsMaxDefault });
  return { ...settings, subscriptionsMax: settings.subscriptionsMax ?? 1_024 };
}
