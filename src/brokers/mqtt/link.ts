/** The link to an MQTT broker: it connects, reconnects and renews the subscriptions. */

import type { IClientOptions } from "mqtt";
import { Origin } from "../../core/impulse-id.ts";
import { failureIncident, type Incident } from "../../core/incident.ts";
import { systemClock } from "../../io/clock.ts";
import { ClosedError, type PlexoError, TransportError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import { type Dialer, RetryLoop } from "../shared/retry-loop.ts";
import {
  type LinkOptions,
  loadMqtt,
  type MqttLibrary,
  type Will,
  willOptionOf,
} from "./client-options.ts";
import { connectError, isConnectRefusal, isQosRefusal, isVersionRefusal } from "./connect-error.ts";
import { MqttConnection } from "./connection.ts";
import { PublishPermissions } from "./publish-permissions.ts";
import { SubscriptionTable } from "./subscription-table.ts";

/** What a link needs from its user. */
export interface LinkOwner {
  /** Returns an error if the connection lacks something that the owner needs. */
  check?(connection: MqttConnection | "3.1.1"): PlexoError | undefined;
  /** A will for MQTT 5. The link omits it if the broker refuses. */
  optionalWill?(): Will;
  connected(): void;
  /** The connection is gone, and `unconfirmedCount` messages may be lost with it. */
  disconnected(unconfirmedCount: number): void;
  writable(): void;
  report(incident: Incident): void;
}

/** For version 5, with a broker that has ignored it and accepted 3.1.1. */
const briefTimeoutMs = 1_000;

export class MqttLink {
  readonly subscriptions: SubscriptionTable = new SubscriptionTable(() => this.#owner.writable());
  /** Random, and within the 23 letters and digits that every broker accepts. */
  readonly clientId: string = `plexo${new Origin().text}`;
  /** The size limit of this link, or a lower one of the current or last connection. */
  packetBytesMax: number;
  readonly permissions: PublishPermissions;
  readonly #options: LinkOptions;
  readonly #owner: LinkOwner;
  readonly #retries: RetryLoop;
  /** The latest attempt, which may be connected. */
  #attempt: MqttConnection | undefined;
  #connection: MqttConnection | undefined;
  #connectionCount = 0;
  /** How the broker has treated version 5 so far. */
  #version5: "unknown" | "accepted" | "ignored" = "unknown";

  constructor(options: LinkOptions, owner: LinkOwner) {
    this.#options = options;
    this.#owner = owner;
    this.packetBytesMax = options.packetBytesMax;
    this.permissions = new PublishPermissions(options.hasLogin);
    this.#retries = new RetryLoop(options);
  }

  /** Undefined while disconnected. */
  get connection(): MqttConnection | undefined {
    return this.#connection;
  }

  /** The setting that `packetBytesMax` comes from, for error messages. */
  get limitName(): string {
    return this.packetBytesMax < this.#options.packetBytesMax
      ? "max_packet_size of the MQTT broker"
      : "messageBytesMax in all programs";
  }

  get connectError(): Error | undefined {
    return this.#retries.lastError;
  }

  get isOnFirstConnection(): boolean {
    return this.#connection !== undefined && this.#connectionCount === 1;
  }

  /** @throws {PlexoError} (rejects) if the broker cannot be reached, or refuses. */
  async open(): Promise<void> {
    await this.#retries.connect(this.#dialerFor(loadMqtt()));
  }

  #dialerFor(library: MqttLibrary): Dialer {
    return {
      connect: () => this.#connect(library),
      explain: (cause) => {
        const error = connectError(this.#options.address, cause);
        return { error, isRefused: error.details["isRefused"] !== false };
      },
      report: (error, isRepeat) => {
        if (isRepeat) return;
        const what = "there is no connection yet";
        this.#owner.report(failureIncident("connection-failed", what, error, "cannot-connect"));
      },
    };
  }

  async #connect(library: MqttLibrary): Promise<void> {
    try {
      this.#adopt(await this.#negotiate(library), library);
    } catch (cause) {
      this.#attempt?.destroy();
      throw cause;
    }
  }

  async #negotiate(library: MqttLibrary): Promise<MqttConnection> {
    const isBrief = this.#version5 === "ignored";
    try {
      if (isBrief) return await this.#dial(library, 5, { connectTimeout: briefTimeoutMs });
      return await this.#dialWithWill(library);
    } catch (cause) {
      const isIgnored = this.#version5 !== "accepted" && this.#attempt?.wasIgnored === true;
      if (!(isIgnored || isVersionRefusal(cause))) throw cause;
      if (isIgnored && !isBrief) {
        // The broker may only have been paused. If it accepts 3.1.1, it gets another chance.
        (await this.#dial(library, 4, { isProbe: true })).destroy();
        this.#version5 = "ignored";
        return await this.#negotiate(library);
      }
      const error = this.#owner.check?.("3.1.1");
      if (error !== undefined) throw error;
      return await this.#dial(library, 4);
    }
  }

  async #dialWithWill(library: MqttLibrary): Promise<MqttConnection> {
    const will = this.#owner.optionalWill?.();
    if (will === undefined) return await this.#dial(library, 5);
    try {
      return await this.#dial(library, 5, { will: willOptionOf(will, 0) });
    } catch (cause) {
      // A broker refuses a will like a login, or closes the connection without a reply.
      if (!isConnectRefusal(cause) && this.#attempt?.wasDropped !== true) throw cause;
      return await this.#dial(library, 5);
    }
  }

  async #dial(
    library: MqttLibrary,
    protocolVersion: 4 | 5,
    { isProbe = false, ...changes }: IClientOptions & { readonly isProbe?: boolean } = {},
  ): Promise<MqttConnection> {
    if (this.#retries.isStopped) throw new ClosedError("closed while connecting");
    const { clientOptions, heartbeatMs } = this.#options;
    const options = { ...clientOptions(), clientId: this.clientId, protocolVersion, ...changes };
    if (isProbe) delete options.will;
    const connection = new MqttConnection(library, options, heartbeatMs, {
      received: (message) => this.subscriptions.receive(message),
      writable: () => this.#owner.writable(),
    });
    this.#attempt = connection;
    connection.hold(this.#retries.isReferenced);
    try {
      await connection.opened;
      return connection;
    } catch (cause) {
      const { will } = options;
      if (will?.qos !== 1 || !isQosRefusal(cause)) throw cause;
      return await this.#dial(library, protocolVersion, { ...changes, will: { ...will, qos: 0 } });
    }
  }

  #adopt(connection: MqttConnection, library: MqttLibrary): void {
    if (this.#retries.isStopped) throw new ClosedError("closed while connecting");
    const error = this.#owner.check?.(connection);
    if (error !== undefined) throw error;
    this.#connection = connection;
    this.#connectionCount += 1;
    if (connection.isVersion5) this.#version5 = "accepted";
    this.packetBytesMax = Math.min(this.#options.packetBytesMax, connection.packetBytesMax);
    void this.#watch(connection, library);
    this.subscriptions.connect(connection);
    this.#owner.connected();
  }

  async #watch(connection: MqttConnection, library: MqttLibrary): Promise<void> {
    const sinceMs = systemClock.nowMs();
    const cause = await connection.closed;
    this.permissions.disconnected(cause);
    this.#connection = undefined;
    this.subscriptions.connect(undefined);
    if (!this.#retries.isStopped) {
      const { address: remote } = this.#options;
      const lost = `the connection to the MQTT broker at ${remote} was lost`;
      const message = cause === undefined ? lost : because(lost, cause);
      this.#owner.report({ kind: "connection-lost", message, remote });
    }
    this.#owner.disconnected(connection.unconfirmedCount);
    if (this.#retries.isStopped) return;
    const { backOff } = this.#retries;
    backOff.worked(systemClock.nowMs() - sinceMs);
    await this.#retries.reconnect(this.#dialerFor(library), backOff.next());
  }

  /** Resolves when the broker has all earlier messages. Rejects if there is no connection, or it breaks. */
  flushed(): Promise<void> {
    return this.#connection?.flushed() ?? Promise.reject(new TransportError("not connected"));
  }

  /** Waits for the messages in flight, at most until `lingerOver`, and disconnects. */
  async close(lingerOver: Promise<void>): Promise<void> {
    this.#retries.stop();
    const connection = this.#connection;
    if (connection !== undefined) {
      await Promise.race([connection.flushed().catch(() => {}), lingerOver]);
      // Nothing may be published after the DISCONNECT.
      this.#connection = undefined;
      this.subscriptions.connect(undefined);
      connection.disconnect();
      await Promise.race([connection.closed, lingerOver]);
    }
    this.#attempt?.destroy();
    await this.#attempt?.closed;
  }

  /** Sets whether the link keeps the process alive. */
  hold(isReferenced: boolean): void {
    this.#retries.hold(isReferenced);
    this.#attempt?.hold(isReferenced);
  }
}
