/**
 * Joins the writes of one tick on a socket that a library owns. The NATS client library writes in a
 * microtask, so each reply and each part of a stream would cost a system call of its own.
 */
import type { Writable } from "node:stream";

export type BatchedSocket = Pick<Writable, "cork" | "uncork" | "writableLength">;

/** Beyond this, the server should start its work. */
const batchBytesMax = 64 * 1024;

export class WriteBatch {
  readonly #beforeEnd: () => void;
  #corked: BatchedSocket | undefined;

  /** @param beforeEnd May add last writes to the batch. */
  constructor(beforeEnd: () => void) {
    this.#beforeEnd = beforeEnd;
  }

  /** Makes the socket hold its writes until the end of the tick, or until the batch is full. */
  begin(socket: BatchedSocket | undefined): void {
    if (socket === undefined) return;
    if (socket !== this.#corked || socket.writableLength >= batchBytesMax) this.end();
    if (this.#corked !== undefined || socket.writableLength >= batchBytesMax) return;
    this.#corked = socket;
    socket.cork();
    process.nextTick(() => this.end());
  }

  end(): void {
    const socket = this.#corked;
    if (socket === undefined) return;
    this.#beforeEnd();
    this.#corked = undefined;
    socket.uncork();
  }
}
