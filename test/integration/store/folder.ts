/** A temporary folder for a store, and the logs that a test opens in it. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { openFileLog } from "../../../src/store/file-log.ts";
import type { LoggedValue, ValueLog } from "../../../src/store/value-log.ts";
import { StoreError } from "../../../src/util/errors.ts";

export const topic = "dev.brewery.SetPoint.json";

export class StoreFolder {
  readonly root: string = mkdtempSync(join(tmpdir(), "plexo-store-"));
  readonly directory: string;
  readonly file: string;
  readonly reports: StoreError[] = [];
  readonly #logs: ValueLog[] = [];

  /** The folder is removed when the test ends. */
  constructor(name = "state") {
    this.directory = join(this.root, name);
    this.file = join(this.directory, "values.db");
    onTestFinished(async () => {
      await Promise.allSettled(this.#logs.map((log) => log.close()));
      rmSync(this.root, { recursive: true });
    });
  }

  open(): ValueLog {
    const log = openFileLog(this.directory, (error) => this.reports.push(error));
    this.#logs.push(log);
    return log;
  }

  /** Opens and closes the store, and returns its payloads by key. */
  read(): Record<string, string> {
    const log = this.open();
    void log.close();
    const values = [...(log.topics.get(topic)?.values() ?? [])];
    return Object.fromEntries(
      values.map(({ key, payload }) => [key, Buffer.from(payload).toString()]),
    );
  }

  /** The error that opening throws. */
  refusal(): StoreError {
    try {
      this.read();
    } catch (error) {
      if (error instanceof StoreError) return error;
      throw error;
    }
    throw new Error("the store opened");
  }
}

export function valueOf(key: string, payload: string | Uint8Array): LoggedValue {
  return { topic, key, payload: new Uint8Array(Buffer.from(payload)), fields: Uint8Array.of(1, 2) };
}
