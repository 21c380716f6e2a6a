/**
 * Holds the rows of all tables in one temporary file. The headings must be written first, but the
 * last message can still add a column; and a workbook takes its sheets one after the other.
 */
import type { StagedFile } from "../../io/staging.ts";
import type { Row } from "./row.ts";

/** Larger buffers cost more time in garbage collection than they save. */
const bufferedLengthMax = 2 ** 17;

interface Block {
  readonly offset: number;
  readonly byteCount: number;
}

export class Spool {
  readonly #file: StagedFile;
  readonly #buffered = new Map<string, string[]>();
  readonly #blocks = new Map<string, Block[]>();
  #bufferedLength = 0;

  constructor(file: StagedFile) {
    this.#file = file;
  }

  /** True if `flush` is due. */
  get isFull(): boolean {
    // With many tables, a small buffer would make so many blocks that their list outgrows it.
    return this.#bufferedLength >= Math.max(bufferedLengthMax, this.#buffered.size * 2 ** 14);
  }

  add(topic: string, row: Row): void {
    const json = JSON.stringify(row);
    const rows = this.#buffered.get(topic);
    if (rows === undefined) this.#buffered.set(topic, [json]);
    else rows.push(json);
    this.#bufferedLength += json.length;
  }

  async flush(): Promise<void> {
    for (const [topic, rows] of this.#buffered) {
      const bytes = new TextEncoder().encode(`[${rows.join()}]`);
      const blocks = this.#blocks.get(topic) ?? [];
      blocks.push({ offset: this.#file.byteCount, byteCount: bytes.length });
      this.#blocks.set(topic, blocks);
      await this.#file.append(bytes);
    }
    this.#buffered.clear();
    this.#bufferedLength = 0;
  }

  /** Yields the rows that have been flushed. */
  async *read(topic: string): AsyncIterable<readonly Row[]> {
    for (const { offset, byteCount } of this.#blocks.get(topic) ?? []) {
      const json = new TextDecoder().decode(await this.#file.read(offset, byteCount));
      // "as": `add` has written it.
      yield JSON.parse(json) as Row[];
    }
  }
}
