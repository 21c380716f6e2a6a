/**
 * Holds a writer's chunk index records until the summary is written. With 1,000 busy channels they
 * grow by 70 MB an hour, so all but the latest wait in a temporary file.
 */
import { LargeFile } from "../../io/large-file.ts";

const memoryBytesMax = 256 * 1024;

export class ChunkIndexes {
  count = 0;
  byteCount = 0;
  readonly #path: string;
  readonly #onError: (error: unknown) => void;
  #latest: Uint8Array[] = [];
  #latestBytes = 0;
  #file: LargeFile | undefined;
  #spilled: Promise<void> = Promise.resolve();

  constructor(path: string, onError: (error: unknown) => void) {
    this.#path = path;
    this.#onError = onError;
  }

  add(record: Uint8Array): void {
    this.count += 1;
    this.byteCount += record.length;
    this.#latest.push(record);
    this.#latestBytes += record.length;
    if (this.#latestBytes < memoryBytesMax) return;
    const records = this.#latest;
    this.#latest = [];
    this.#latestBytes = 0;
    this.#spilled = this.#spilled
      .then(async () => {
        this.#file ??= await LargeFile.temporary(this.#path);
        await this.#file.append(records);
      })
      .catch(this.#onError);
  }

  /** All records, in pieces. */
  async *read(): AsyncGenerator<Uint8Array> {
    await this.#spilled;
    const file = this.#file;
    if (file !== undefined) {
      for (let at = 0; at < file.byteCount; at += memoryBytesMax) {
        yield await file.read(at, memoryBytesMax);
      }
    }
    yield* this.#latest;
  }

  async close(): Promise<void> {
    await this.#spilled;
    await this.#file?.close().catch(this.#onError);
  }
}
