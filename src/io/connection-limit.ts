/**
 * Limits the connections of a listener, and chooses which one to evict.
 *
 * A client that connects and sends nothing occupies a slot until its handshake times out. To keep
 * many such clients from locking others out, a new connection evicts the oldest one that is still
 * in its handshake, provided that one has had at least a second, which is ample for a working
 * client. Established connections are never evicted.
 */
import { TransportError } from "../errors.ts";
import type { Clock } from "./clock.ts";
import type { Connection } from "./connection.ts";

/** A connection younger than this is never evicted. */
const handshakeMsMin = 1_000;

export class ConnectionLimit {
  readonly #max: number;
  readonly #clock: Clock;
  readonly #present = new Set<Connection>();
  /** Connections in their handshake, with the time of their arrival; oldest first. */
  readonly #shaking = new Map<Connection, number>();

  constructor(max: number, clock: Clock) {
    this.#max = max;
    this.#clock = clock;
  }

  /**
   * Whether there is room for another connection. If necessary, evicts one that is in its
   * handshake, and closes it with an error.
   */
  makeRoom(): boolean {
    if (this.#present.size < this.#max) return true;
    const [oldest] = this.#shaking;
    if (oldest === undefined) return false;
    const [connection, sinceMs] = oldest;
    const shakingMs = Math.floor(this.#clock.nowMs() - sinceMs);
    if (shakingMs < handshakeMsMin) return false;
    this.leave(connection);
    connection.destroy(
      new TransportError(
        `its handshake was not over after ${shakingMs} ms, and a newcomer needed its place: ` +
          `there are ${this.#max} connections, and no more are allowed`,
        { details: { shakingMs, connectionsMax: this.#max } },
      ),
    );
    return true;
  }

  /** Adds a connection whose handshake begins. */
  enter(connection: Connection): void {
    this.#present.add(connection);
    this.#shaking.set(connection, this.#clock.nowMs());
  }

  /** Records that the handshake is over, so that the connection is never evicted. */
  settle(connection: Connection): void {
    this.#shaking.delete(connection);
  }

  leave(connection: Connection): void {
    this.#present.delete(connection);
    this.#shaking.delete(connection);
  }
}
