/** The link to an MQTT broker: it connects, reconnects and renews the subscriptions. */

import { Origin } from "../../core/impulse-id.ts";
import { failureIncident, type Incident } from "../../core/incident.ts";
import { BackOff } from "../../io/back-off.ts";
import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { ClosedError, type PlexoError, TransportError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";
import { type LinkOptions, loadMqtt, type MqttLibrary } from "./client-options.ts";
import { connectError, isVersionRefusal } from "./connect-error.ts";
import { MqttConnection, packetBytesMaxOfMqtt } from "./connection.ts";
import { SubscriptionTable } from "./subscription-table.ts";

/** What a link needs from its user. */
export interface LinkOwner {
  /** Returns an error if the connection lacks something that the owner needs. */
  check?(connection: MqttConnection | "3.1.1"): PlexoError | undefined;
  connected(): void;
  /** The connection is gone, and `unconfirmedCount` messages may be lost with it. */
  disconnected(unconfirmedCount: number): void;
  writable(): void;
  report(incident: Incident): void;
}

export class MqttLink {
  readonly subscriptions: SubscriptionTable = new SubscriptionTable();
  /** Random, and within the 23 letters and digits that every broker accepts. */
  readonly clientId: string = `plexo${new Origin().text}`;
  /** The size limit of the current or last connection. */
  packetBytesMax: number = packetBytesMaxOfMqtt;
  readonly #options: LinkOptions;
  readonly #owner: LinkOwner;
  readonly #backOff: BackOff;
  /** The latest attempt, which may be connected. */
  #attempt: MqttConnection | undefined;
  #connection: MqttConnection | undefined;
  #pause: { readonly timer: ClockTimer; readonly end: () => void } | undefined;
  #isClosing = false;
  #isReferenced = true;

  constructor(options: LinkOptions, owner: LinkOwner) {
    this.#options = options;
    this.#owner = owner;
    this.#backOff = new BackOff(options);
  }

  /** Undefined while disconnected. */
  get connection(): MqttConnection | undefined {
    return this.#connection;
  }

  /** @throws {PlexoError} (rejects) if the broker cannot be reached, or refuses. */
  async open(): Promise<void> {
    const { waitForServer } = this.#options;
    await this.#connect(
      loadMqtt(),
      ({ details }) => !waitForServer || details["isRefused"] !== false,
    );
  }

  /** @param isFinal Whether to stop trying after this failure. */
  async #connect(library: MqttLibrary, isFinal: (error: PlexoError) => boolean): Promise<void> {
    let reported: string | undefined;
    while (!this.#isClosing) {
      try {
        this.#adopt(await this.#negotiate(library), library);
        return;
      } catch (cause) {
        this.#attempt?.destroy();
        if (this.#isClosing) break;
        const error = connectError(this.#options.address, cause);
        if (isFinal(error)) throw error;
        if (error.message !== reported) {
          const incident = failureIncident(
            "connection-failed",
            "there is no connection yet",
            error,
          );
          this.#owner.report({ ...incident, code: "cannot-connect" });
        }
        reported = error.message;
      }
      await this.#wait(this.#backOff.next());
    }
    throw new ClosedError("closed before there was a connection");
  }

  async #negotiate(library: MqttLibrary): Promise<MqttConnection> {
    try {
      return await this.#dial(library, 5);
    } catch (cause) {
      if (!isVersionRefusal(cause) || this.#isClosing) throw cause;
      const error = this.#owner.check?.("3.1.1");
      if (error !== undefined) throw error;
      return await this.#dial(library, 4);
    }
  }

  async #dial(library: MqttLibrary, protocolVersion: 4 | 5): Promise<MqttConnection> {
    const { clientOptions, heartbeatMs } = this.#options;
    const options = { ...clientOptions(), clientId: this.clientId, protocolVersion };
    const connection = new MqttConnection(library, options, heartbeatMs, {
      received: (message) => this.subscriptions.receive(message),
      writable: () => this.#owner.writable(),
    });
    this.#attempt = connection;
    connection.hold(this.#isReferenced);
    await connection.opened;
    return connection;
  }

  #adopt(connection: MqttConnection, library: MqttLibrary): void {
    if (this.#isClosing) throw new ClosedError("closed while connecting");
    const error = this.#owner.check?.(connection);
    if (error !== undefined) throw error;
    this.#connection = connection;
    this.packetBytesMax = connection.packetBytesMax;
    void this.#watch(connection, library);
    this.subscriptions.connect(connection);
    this.#owner.connected();
  }

  async #watch(connection: MqttConnection, library: MqttLibrary): Promise<void> {
    const sinceMs = systemClock.nowMs();
    const cause = await connection.closed;
    this.#connection = undefined;
    this.subscriptions.connect(undefined);
    if (!this.#isClosing) {
      const { address: remote } = this.#options;
      const lost = `the connection to the MQTT broker at ${remote} was lost`;
      const message = cause === undefined ? lost : because(lost, cause);
      this.#owner.report({ kind: "connection-lost", message, remote });
    }
    this.#owner.disconnected(connection.unconfirmedCount);
    if (this.#isClosing) return;
    this.#backOff.worked(systemClock.nowMs() - sinceMs);
    await this.#wait(this.#backOff.next());
    // This rejects only after `close`.
    await this.#connect(library, () => false).catch(() => {});
  }

  /** Resolves after `delayMs`, or at `close`. */
  #wait(delayMs: number): Promise<void> {
    if (this.#isClosing) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = systemClock.startTimer(delayMs, resolve);
      if (!this.#isReferenced) timer.unref();
      this.#pause = { timer, end: resolve };
    });
  }

  /** Resolves when the broker has all earlier messages. Rejects if there is no connection, or it breaks. */
  flushed(): Promise<void> {
    return this.#connection?.flushed() ?? Promise.reject(new TransportError("not connected"));
  }

  /** Waits for the messages in flight, at most until `lingerOver`, and disconnects. */
  async close(lingerOver: Promise<void>): Promise<void> {
    this.#isClosing = true;
    this.#pause?.timer.cancel();
    this.#pause?.end();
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
    this.#isReferenced = isReferenced;
    this.#attempt?.hold(isReferenced);
    if (isReferenced) this.#pause?.timer.ref();
    else this.#pause?.timer.unref();
  }
}
