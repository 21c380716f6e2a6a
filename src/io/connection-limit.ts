/**
 * Limits the connections of a listener, and chooses which one to evict.
 *
 * A client that connects and sends nothing occupies a slot until its handshake times out. To keep
 * many such clients from locking others out, a new connection evicts the oldest one that is still
 * in its handshake, provided that one has had at least a second, which is ample for a working
 * client. Established connections are never evicted.
 */
import { TransportError } from "../util/errors.ts";
import type { Clock } from "./clock.ts";
import type { Connection } from "./connection.ts";

/** A connection younger than this is never evicted. */
const handshakeMsMin = 1_000;

export class ConnectionLimit {
  readonly #max: number;
  readonly #clock: Clock;
  readonly #connections = new Set<Connection>();
  /** Connections in their handshake, with the time of their arrival; oldest first. */
  readonly #handshaking = new Map<Connection, number>();

  constructor(max: number, clock: Clock) {
    this.#max = max;
    this.#clock = clock;
  }

  /**
   * Whether there is room for another connection. If necessary, evicts one that is in its
   * handshake, and closes it with an error.
   */
  makeRoom(): boolean {
    if (this.#connections.size < this.#max) return true;
    const [oldest] = this.#handshaking;
    if (oldest === undefined) return false;
    const [connection, sinceMs] = oldest;
    const elapsedMs = Math.floor(this.#clock.nowMs() - sinceMs);
    if (elapsedMs < handshakeMsMin) return false;
    this.remove(connection);
    connection.destroy(
      new TransportError(
        `its handshake was not over after ${elapsedMs} ms, and a new connection needed its slot: ` +
          `there are ${this.#max} connections, and no more are allowed`,
        { details: { shakingMs: elapsedMs, connectionsMax: this.#max } },
      ),
    );
    return true;
  }

  /** Adds a connection whose handshake begins. */
  add(connection: Connection): void {
    this.#connections.add(connection);
    this.#handshaking.set(connection, this.#clock.nowMs());
  }

  /** Records that the handshake is over, so that the connection is never evicted. */
  markEstablished(connection: Connection): void {
    this.#handshaking.delete(connection);
  }

  remove(connection: Connection): void {
    this.#connections.delete(connection);
    this.#handshaking.delete(connection);
  }
}
