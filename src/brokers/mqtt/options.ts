/** The options of an MQTT ganglion. They have their own file because `index.ts` loads socket modules. */

import { type QueueOptions, queueOptionTable } from "../../core/queue.ts";
import type { TraceContext } from "../../core/trace-context.ts";
import type { FirmwareOptions } from "../../devices/routes/devices/firmwares.ts";
import type { Route } from "../../devices/routes/index.ts";
import { type GanglionOptions, ganglionOptionTable } from "../../ganglion/options.ts";
import type { OptionTable } from "../../util/checks/options.ts";

/** Paths of PEM files, which are read for each connection. */
export interface MqttTlsOptions {
  /** The authority that signed the broker's certificate, unless the system already trusts it. */
  readonly caFile?: string | undefined;
  /** The client certificate and its key, for a broker that asks for them. */
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
}

/** How to connect to an MQTT broker. */
export interface MqttConnectionOptions {
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  /** A file that contains the password. It is read for each connection. */
  readonly passwordFile?: string | undefined;
  /** Connects with TLS, even if this is an empty object. */
  readonly tls?: MqttTlsOptions | undefined;
  /** Keeps trying if the broker cannot be reached at first. Default: opening fails. */
  readonly waitForServer?: boolean | undefined;
  /** How long the broker may take to accept the connection. Default: 10,000. */
  readonly connectTimeoutMs?: number | undefined;
  /** Initial and maximum delay before reconnecting. Default: 100 and 5,000 ms. */
  readonly retryMinMs?: number | undefined;
  readonly retryMaxMs?: number | undefined;
  /** Interval between heartbeats. The connection is dropped after three missed ones. Default: 5,000. */
  readonly heartbeatMs?: number | undefined;
}

/** Options of an MQTT ganglion. */
export interface MqttOptions extends GanglionOptions, MqttConnectionOptions, FirmwareOptions {
  /** Default: `127.0.0.1`. */
  readonly host?: string | undefined;
  /** Default: 1883, or 8883 with `tls`. */
  readonly port?: number | undefined;
  /** The first levels of every plexo topic: `plant7` or `eu/plant7`. Routes and discovery ignore it. */
  readonly prefix?: string | undefined;
  /**
   * Declares that the permissions protect the `$values` subjects of each request type like its topic.
   * A client with a login then sends a request only to the chosen replica. Default: false.
   */
  readonly protectedState?: boolean | undefined;
  /** The name of a shared subscription: each message goes to one ganglion of the group. */
  readonly group?: string | undefined;
  /** With 1, the broker acknowledges or refuses each message. Default: 0. */
  readonly qos?: 0 | 1 | undefined;
  /** Holds messages while the broker is slow or offline. Default: 1000 messages, policy `block`. */
  readonly queue?: QueueOptions | undefined;
  /**
   * The size limit of a message, with its topic and properties. `transmit` rejects a longer one, and the
   * broker is asked to deliver none. Set it in all programs on the broker. Default: 64 MiB.
   */
  readonly messageBytesMax?: number | undefined;
  /** Maximum number of bytes in `queue`, and in the backlog of each topic. Default: 64 MiB. */
  readonly queueBytesMax?: number | undefined;
  /**
   * The most bytes that a schema may take in a message; readers fetch a longer one. Set it
   * for a size limit that plexo cannot learn, such as a subscriber's Maximum Packet Size.
   * With 0, no message has a schema. Default: no limit.
   */
  readonly schemaBytesMax?: number | undefined;
  /** Returns the trace context of the message that this process is transmitting. */
  readonly traceContext?: (() => Partial<TraceContext> | undefined) | undefined;
  /** Translates devices' own topics to neurons and back; see `routeIn` and `routeOut`. */
  readonly routes?: readonly Route[] | undefined;
  /**
   * Reads the devices that announce themselves to Home Assistant. A string is the discovery prefix,
   * `true` stands for `homeassistant`.
   */
  readonly discover?: boolean | string | undefined;
  /**
   * Includes `discover`, and also presents Tasmota, Shelly and iSpindel as `Reading` and `Flag`,
   * commanded by `SetFlag`. It asks Tasmotas and Shellys for their state.
   */
  readonly devices?: boolean | undefined;
  /**
   * For `devices` and `discover`.
   * A measurement is stale if its device has not reported it for this long. Entities
   * that report only changes, such as switches, are stale while their whole device is silent.
   * Default: two hours or the device's own longer period, and only for measurements.
   */
  readonly staleAfterMs?: number | undefined;
}

export const connectionOptionTable: OptionTable<MqttConnectionOptions> = {
  user: "a string",
  password: "a secret",
  passwordFile: "a string",
  tls: { caFile: "a string", certFile: "a string", keyFile: "a string" },
  waitForServer: "a boolean",
  connectTimeoutMs: "a number",
  retryMinMs: "a number",
  retryMaxMs: "a number",
  heartbeatMs: "a number",
};

/** A table has one type per option, but `discover` may also be a boolean. */
export function checkable<Options extends MqttOptions>(options: Options): Options {
  // JavaScript callers may pass null.
  const isBoolean = typeof (options as Options | null)?.discover === "boolean";
  return isBoolean ? { ...options, discover: undefined } : options;
}

/** All options but the address. */
export const mqttLimitTable: OptionTable<Omit<MqttOptions, "host" | "port">> = {
  ...ganglionOptionTable,
  ...connectionOptionTable,
  prefix: "a string",
  protectedState: "a boolean",
  group: "a string",
  qos: "a number",
  queue: queueOptionTable,
  messageBytesMax: "a number",
  queueBytesMax: "a number",
  schemaBytesMax: "a number",
  traceContext: "a function",
  routes: "an array",
  discover: "a string",
  devices: "a boolean",
  tasmotaFullTopics: "an array",
  shellyPrefixes: "an array",
  shellyGeneration: "a number",
  deviceKeysMax: "a number",
  staleAfterMs: "a number",
};

export const mqttOptionTable: OptionTable<MqttOptions> = {
  ...mqttLimitTable,
  host: "a string",
  port: "a number",
};

export function hasLogin({ user, password, passwordFile, tls }: MqttOptions): boolean {
  return (user ?? password ?? passwordFile ?? tls?.certFile) !== undefined;
}
