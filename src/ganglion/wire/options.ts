/** The options of every ganglion over stream sockets. This file loads no socket code. */
import type { OptionTable } from "../../util/checks/options.ts";
import type { Curve } from "../curve/option.ts";
import { type GanglionOptions, ganglionOptionTable } from "../options.ts";

/** Options of every ganglion over TCP or Unix-domain sockets. */
export interface StreamOptions extends GanglionOptions {
  /**
   * Maximum size of a message in both directions, including the transport's overhead. The decoded
   * value can take 20 to 160 times as much memory. Plexo peers learn this limit, and send no larger
   * messages. Default: 64 MiB.
   */
  readonly messageBytesMax?: number | undefined;
  /** The socket's high-water mark in bytes. Beyond it, messages are queued. Default: 1 MiB. */
  readonly sendHighWaterBytes?: number | undefined;
  /**
   * Maximum number of bytes queued for one peer. With policy `block`, it also limits the bytes of
   * blocked senders. A single message of any length is accepted. Default: 64 MiB for a pair, 16 MiB
   * per subscriber.
   */
  readonly queueBytesMax?: number | undefined;
  /** Timeout for the handshake after connecting. Default: 30,000 ms. */
  readonly handshakeTimeoutMs?: number | undefined;
  /**
   * Heartbeats to plexo peers. Default: every 2,000 ms; a peer is disconnected after 10,000 ms of
   * silence. While a slow local receiver pauses reading, a heartbeat is sent at least every 500 ms.
   *
   * Non-plexo peers get no heartbeats by default, but `flush()` waits at most `timeoutMs` for an
   * idle one. With `foreignPeers`, they get heartbeats while they send nothing, and time out in the
   * same way. They must then answer PING, as libzmq does since 4.2 (earlier versions pass it to the
   * application as a message). They must also keep reading: libzmq does not answer while its
   * application is slow to receive.
   */
  readonly heartbeat?:
    | {
        readonly intervalMs?: number | undefined;
        readonly timeoutMs?: number | undefined;
        readonly foreignPeers?: boolean | undefined;
      }
    | undefined;
  /** Timeout for connecting, not including the handshake. Default: 10,000 ms. */
  readonly connectTimeoutMs?: number | undefined;
  /** Initial and maximum delay before reconnecting. Default: 100 and 5,000 ms. */
  readonly retryMinMs?: number | undefined;
  readonly retryMaxMs?: number | undefined;
  /**
   * File permissions of a Unix-domain socket that this ganglion binds. Any user with write
   * permission can connect. Default: 0o600, which admits only the user who runs the process.
   */
  readonly socketMode?: number | undefined;
  /**
   * Keys that encrypt all connections and admit only trusted peers; create them with `curve` from
   * `plexo/curve`. Default: none, so any client that reaches the address can connect.
   */
  readonly curve?: Curve | undefined;
}

/** The fields of any `StreamAddress`, valid or not. */
interface AnyAddress {
  readonly host?: string | undefined;
  readonly port?: number | undefined;
  readonly path?: string | undefined;
}

export const streamAddressTable: OptionTable<AnyAddress> = {
  host: "a string",
  port: "a number",
  path: "a string",
};

export const streamOptionTable: OptionTable<StreamOptions> = {
  ...ganglionOptionTable,
  messageBytesMax: "a number",
  sendHighWaterBytes: "a number",
  queueBytesMax: "a number",
  handshakeTimeoutMs: "a number",
  heartbeat: { intervalMs: "a number", timeoutMs: "a number", foreignPeers: "a boolean" },
  connectTimeoutMs: "a number",
  retryMinMs: "a number",
  retryMaxMs: "a number",
  socketMode: "a number",
  curve: "an object",
};
