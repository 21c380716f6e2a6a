/** The page and the scheduler. Each repeats a write until it is confirmed, as a user would. */
import { setTimeout as sleep } from "node:timers/promises";
import { Setting } from "../../../services/ways/settings/programs/types.js";
import type { History, WriteKind } from "./history.ts";
import type { Site } from "./site.ts";

const retryMs = 200;
const writeSecondsMax = 90;

export class Writers {
  readonly #site: Site;
  readonly #history: History;
  /** The page's incidents that may mean a failed deletion. */
  #problemCount = 0;

  constructor(site: Site, history: History) {
    this.#site = site;
    this.#history = history;
    site.page.on("incident", ({ kind, message }) => {
      if (kind === "connection-lost" || kind === "connection-failed") return;
      this.#problemCount++;
      const report = `the page reports ${kind}: ${message}`;
      if (!history.actions.at(-1)?.endsWith(report)) history.note(report);
    });
  }

  /** Resolves when the write is confirmed, and is in the history. */
  async write(kind: WriteKind, key: string): Promise<void> {
    const history = this.#history;
    const writes = history.writesOf(key);
    const number = writes.length + 1;
    const value = { save: number, override: -number, delete: undefined, withdraw: undefined }[kind];
    const began = history.now();
    for (let attemptCount = 1; ; attemptCount++) {
      try {
        await this.#attempt(kind, key, value);
        writes.push({ kind, value, began, ended: history.now(), attemptCount });
        return;
      } catch (cause) {
        if (history.now() - began > writeSecondsMax)
          throw new Error(`no attempt to ${kind} ${key} has succeeded`, { cause });
        await sleep(retryMs);
      }
    }
  }

  async #attempt(kind: WriteKind, key: string, value: number | undefined): Promise<void> {
    const { page, scheduler } = this.#site;
    if (kind === "save") await page.transmit(Setting, { tank: key, value });
    else if (kind === "delete") await this.#delete(key);
    else await scheduler.call(kind, key, value);
  }

  /** A client's `withdraw` has no result. Its changes are confirmed in order, and a failed one causes an incident. */
  async #delete(key: string): Promise<void> {
    const { page } = this.#site;
    const problemCount = this.#problemCount;
    page.withdraw(Setting, key);
    await page.transmit(Setting, { tank: "flush", value: 0 });
    if (this.#problemCount > problemCount) throw new Error("the deletion may have failed");
  }
}
