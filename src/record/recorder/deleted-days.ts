/** Names the days that a logger deletes for want of room, before its own limit is reached. */

import { loadZstd } from "../file/compression.ts";
import { Part } from "../file/part.ts";
import type { Settings } from "./options.ts";

export class DeletedDays {
  readonly #settings: Settings;
  /** Of the parts since the last report, as dates in UTC. */
  #days: string[] = [];
  #unreadablePaths: string[] = [];
  #lastText: string | undefined;

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /** Reads the times of a part, deletes it with `remove`, and counts it if that has worked. */
  async add(path: string, remove: () => Promise<boolean>): Promise<void> {
    const days = await daysOf(path).catch(() => undefined);
    if (!(await remove())) return;
    if (days === undefined) this.#unreadablePaths.push(path);
    else this.#days.push(...days);
  }

  /** A busy log deletes many parts of one day, so an equal text is not repeated. */
  report(): void {
    const { path, onWarning } = this.#settings;
    const days = this.#days.splice(0).sort();
    for (const each of this.#unreadablePaths.splice(0))
      onWarning(`${each} was deleted to make room on the disk; its days could not be read`);
    if (days.length === 0) return;
    const text = `the oldest messages of ${path}, from ${days[0]} to ${days.at(-1)} (UTC), were deleted to make room on the disk`;
    if (text !== this.#lastText) onWarning(text);
    this.#lastText = text;
  }
}

/** The first and the last day of each period, since a clock may have jumped between them. */
async function daysOf(path: string): Promise<string[]> {
  const { own } = await Part.open(path, await loadZstd(), {});
  return own.periods
    .flatMap(({ firstMs, lastMs }) => [firstMs, lastMs])
    .map((timeMs) => new Date(timeMs).toISOString().slice(0, 10));
}
