/**
 * The options of a NATS ganglion. They have their own file because `index.ts` loads socket modules.
 */

import { type QueueOptions, queueOptionTable } from "../../core/queue.ts";
import type { TraceContext } from "../../core/trace-context.ts";
import { type GanglionOptions, ganglionOptionTable } from "../../ganglion/options.ts";
import type { OptionTable } from "../../util/checks/options.ts";

/** Paths of PEM files, which are read for each connection. */
export interface NatsTlsOptions {
  /**
   * The certificate authority that signed the server's certificate, unless the system already
   * trusts it.
   */
  readonly caFile?: string | undefined;
  /** The client certificate and its key, for a server that asks for them. */
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
  /** Starts the TLS handshake before the server's INFO. The server must be configured for this. */
  readonly handshakeFirst?: boolean | undefined;
}

/**
 * Credentials. Use at most one method: user and password, a token, an nkey, or a credentials file.
 */
export interface NatsCredentials {
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  /** A file with the password. It is read for each connection. */
  readonly passwordFile?: string | undefined;
  readonly token?: string | undefined;
  /** A file with the seed of an nkey, which begins with SU. It is read for each connection. */
  readonly nkeyFile?: string | undefined;
  /** A file with a JWT and a seed, as `nsc` writes it. It is read for each connection. */
  readonly credentialsFile?: string | undefined;
}

/** Where a new consumer starts; see `from`. */
export type NatsStart = "new" | "all" | "last" | (string & {});

/** A JetStream stream, which stores messages, and how to consume from it. */
export interface NatsStreamOptions {
  readonly name: string;
  /**
   * The JetStream domain of the stream, if it differs from the connected server's. On a leaf node,
   * give the hub's domain.
   */
  readonly domain?: string | undefined;
  /**
   * The service that this program belongs to. The programs of a service share durable consumers:
   * the server remembers their position even while none of them runs, and gives each message to one
   * of them. Default: the ganglion gets every message while it is open.
   */
  readonly service?: string | undefined;
  /**
   * Where a new consumer starts, that is, for a new service or without one: with `new` messages,
   * with `all` stored ones, with the `last` message of each type, at a time such as
   * `2026-12-18T19:00:00Z`, or at a sequence number such as `4711`.
   * Default: `all` for the first service of a type. A further service gets the messages since it
   * first started, and a program without a service gets `new` ones.
   */
  readonly from?: NatsStart | undefined;
  /** Processing attempts before a message becomes a dead letter. Default: 5. */
  readonly attemptsMax?: number | undefined;
  /**
   * The delay before each retry. The last value applies to all further retries.
   * Default: 1 s, 5 s, 30 s and 2 minutes.
   */
  readonly retryDelaysMs?: readonly number[] | undefined;
  /**
   * How long the server waits for an ack or an in-progress signal before it redelivers. Default:
   * 30,000.
   */
  readonly ackWaitMs?: number | undefined;
  /**
   * Maximum number of unacknowledged messages per type or pattern, including those that wait for a
   * retry. Default: 500; for a service 100,000, of which one worker holds at most 500.
   */
  readonly inFlightMax?: number | undefined;
  /**
   * The order in which the stream stores this ganglion's messages. `strict`: a message is sent only
   * after the stream has acknowledged the previous one of its topic, which preserves the order.
   * `loose`: messages are sent without waiting; if the stream temporarily refuses one, later ones
   * may be stored first. Default: `strict` if the stream may refuse messages, because it is in a
   * cluster or blocks when full; otherwise `loose`.
   */
  readonly order?: "strict" | "loose" | undefined;
  /**
   * The size limit of a new stream. If this is given, an existing stream must have the same limit.
   * `Infinity` means no limit. Default: 1 GiB.
   */
  readonly bytesMax?: number | undefined;
  /** How long the stream keeps a message. `Infinity` means no limit. Default: a week. */
  readonly ageMsMax?: number | undefined;
  /**
   * How many servers of a cluster store a new stream and its bucket. If plexo has created them with
   * one copy, it adds the others. Default: 3 in a cluster, otherwise 1.
   */
  readonly replicas?: number | undefined;
  /**
   * The retention policy. The stream keeps messages within the limits above (`limits`, the
   * default), or until every service has processed them (`interest`).
   */
  readonly keeps?: "limits" | "interest" | undefined;
  /**
   * What a full stream does: it removes the oldest messages (`drop-oldest`, the default), or makes
   * senders wait (`block`).
   */
  readonly whenFull?: "drop-oldest" | "block" | undefined;
}

/** Options of a NATS ganglion. */
export interface NatsOptions extends GanglionOptions, NatsCredentials {
  /**
   * `HOST:PORT` or `HOST` of each server to try, in any order. The ganglion discovers the other
   * servers of their cluster. Default: `127.0.0.1:4222`.
   */
  readonly servers?: readonly string[] | undefined;
  /** Prefix of every subject, without the trailing dot: `plant7`. Default: none. */
  readonly prefix?: string | undefined;
  /**
   * Declares that the permissions protect the `$values` subjects of each request type like its topic.
   * A client with a login then sends a request only to the chosen replica. Default: false.
   */
  readonly protectedState?: boolean | undefined;
  /**
   * The queue group. Ganglia with the same group share messages: each goes to one of them. Default:
   * every ganglion gets every message.
   */
  readonly group?: string | undefined;
  /**
   * Prefix of the inbox subjects on which replies arrive, for a user who may subscribe only to
   * certain subjects. Default: `_INBOX`.
   */
  readonly inboxPrefix?: string | undefined;
  /**
   * Requires TLS, even if this is an empty object. Default: TLS is used if the server offers it.
   */
  readonly tls?: NatsTlsOptions | undefined;
  /** Holds messages while the server is slow or offline. Default: 1000 messages, policy `block`. */
  readonly queue?: QueueOptions | undefined;
  /**
   * Maximum number of bytes in `queue`. With `block`, the same limit applies to the messages of
   * waiting senders. A single message is accepted whatever its length. Default: 64 MiB.
   */
  readonly queueBytesMax?: number | undefined;
  /**
   * The most bytes that a schema may take in a message; readers fetch a longer one. Set it
   * for a size limit that plexo cannot learn, such as that of a stream that this user may not list.
   * With 0, no message has a schema. Default: no limit.
   */
  readonly schemaBytesMax?: number | undefined;
  /**
   * How many sent bytes may be unconfirmed by the server before messages are queued. Default: 4
   * MiB.
   */
  readonly sendHighWaterBytes?: number | undefined;
  /**
   * Keeps trying if no server can be reached at first, or its JetStream is not ready. Default:
   * `opened` rejects.
   */
  readonly waitForServer?: boolean | undefined;
  /** How long a server may take to accept the connection. Default: 10,000. */
  readonly connectTimeoutMs?: number | undefined;
  /** Initial and maximum delay before reconnecting. Default: 100 and 5,000 ms. */
  readonly retryMinMs?: number | undefined;
  readonly retryMaxMs?: number | undefined;
  /**
   * Interval between heartbeats. The connection is dropped after three missed ones. Default: 5,000.
   */
  readonly heartbeatMs?: number | undefined;
  /**
   * Called for each message that this process transmits. Returns the message's trace context, which
   * is sent in the headers. Invalid trace contexts are omitted.
   */
  readonly traceContext?: (() => Partial<TraceContext> | undefined) | undefined;
  /**
   * Sends and receives through this JetStream stream. Default: core NATS, where messages reach only
   * connected subscribers and are not stored.
   */
  readonly stream?: NatsStreamOptions | undefined;
}

/** All options but the servers. */
export const natsLimitTable: OptionTable<Omit<NatsOptions, "servers">> = {
  ...ganglionOptionTable,
  prefix: "a string",
  protectedState: "a boolean",
  group: "a string",
  inboxPrefix: "a string",
  user: "a string",
  password: "a secret",
  passwordFile: "a string",
  token: "a secret",
  nkeyFile: "a string",
  credentialsFile: "a string",
  tls: {
    caFile: "a string",
    certFile: "a string",
    keyFile: "a string",
    handshakeFirst: "a boolean",
  },
  queue: queueOptionTable,
  queueBytesMax: "a number",
  schemaBytesMax: "a number",
  sendHighWaterBytes: "a number",
  waitForServer: "a boolean",
  connectTimeoutMs: "a number",
  retryMinMs: "a number",
  retryMaxMs: "a number",
  heartbeatMs: "a number",
  traceContext: "a function",
  stream: {
    name: "a string",
    domain: "a string",
    service: "a string",
    from: "a string",
    attemptsMax: "a number",
    retryDelaysMs: "an array",
    ackWaitMs: "a number",
    inFlightMax: "a number",
    order: "a string",
    bytesMax: "a number",
    ageMsMax: "a number",
    replicas: "a number",
    keeps: "a string",
    whenFull: "a string",
  },
};

export const natsOptionTable: OptionTable<NatsOptions> = {
  ...natsLimitTable,
  servers: "an array",
};
