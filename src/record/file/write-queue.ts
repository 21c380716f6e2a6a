/** Appends to a file in order, and syncs it once a second. After a failure it writes nothing more. */
import type { Clock, ClockTimer } from "../../io/clock.ts";
import type { LargeFile } from "../../io/large-file.ts";

export type Output = Pick<LargeFile, "path" | "byteCount" | "append" | "sync" | "close">;

const syncIntervalMs = 1_000;

export class WriteQueue {
  /** The offset in the file of the next bytes. */
  position = 0;
  /** Bytes that the system has not taken yet. */
  queuedBytes = 0;
  failure: Error | undefined;
  readonly #file: Output;
  readonly #clock: Clock;
  readonly #onError: (error: Error) => void;
  #pieces: Uint8Array[] = [];
  /** Neither of these rejects. */
  #written: Promise<void> = Promise.resolve();
  #synced: Promise<void> = Promise.resolve();
  #syncTimer: ClockTimer | undefined;
  #syncCount = 0;

  constructor(file: Output, clock: Clock, onError: (error: Error) => void) {
    this.#file = file;
    this.#clock = clock;
    this.#onError = onError;
  }

  get writtenBytes(): number {
    return this.#file.byteCount;
  }

  /** Takes ownership of `bytes`. */
  push(bytes: Uint8Array): void {
    this.position += bytes.length;
    this.queuedBytes += bytes.length;
    if (this.#pieces.push(bytes) === 1) this.#written = this.#written.then(() => this.#write());
  }

  /** Resolves when the system has all bytes so far. */
  async written(): Promise<void> {
    await this.#written;
    if (this.failure !== undefined) throw this.failure;
  }

  /** Resolves when the disk has all bytes so far. */
  async synced(): Promise<void> {
    await this.written();
    await this.#sync();
    if (this.failure !== undefined) throw this.failure;
  }

  async close(): Promise<void> {
    await this.#written;
    await this.#sync();
    await this.#file.close().catch((error: unknown) => this.fail(error));
    if (this.failure !== undefined) throw this.failure;
  }

  fail(error: unknown): void {
    if (this.failure !== undefined) return;
    const failure = error instanceof Error ? error : new Error(String(error));
    this.failure = failure;
    // If the listener throws, the queue must still settle.
    queueMicrotask(() => this.#onError(failure));
  }

  async #write(): Promise<void> {
    const pieces = this.#pieces;
    this.#pieces = [];
    if (this.failure === undefined) {
      await this.#file.append(pieces).catch((error: unknown) => this.fail(error));
    }
    for (const { length } of pieces) this.queuedBytes -= length;
    this.#syncSoon();
  }

  #syncSoon(): void {
    if (this.#syncTimer !== undefined) return;
    this.#syncTimer = this.#clock.startTimer(syncIntervalMs, () => {
      this.#syncTimer = undefined;
      if (this.#syncCount === 0) void this.#sync();
      else this.#syncSoon();
    });
    this.#syncTimer.unref();
  }

  /** Writes go on meanwhile. */
  #sync(): Promise<void> {
    this.#syncTimer?.cancel();
    this.#syncTimer = undefined;
    this.#syncCount += 1;
    this.#synced = this.#synced.then(async () => {
      await this.#file.sync().catch((error: unknown) => this.fail(error));
      this.#syncCount -= 1;
    });
    return this.#synced;
  }
}
