/** View: one kept topic in one tool. It adds each change of an entry to the history. */
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { absentItem, nowMs, type Reports, typeOfTopic } from "../history.ts";
import type { Program } from "../program.ts";

export type Entry = Omit<Reports["shown"], "view">;

export class View {
  readonly topic: string;
  readonly #program: Program;
  readonly #name: string;
  readonly #entries = new Map<string, Entry>();

  /** @param route How the tool shows the topic, such as `/state`. */
  constructor(program: Program, topic: string, route: string) {
    const { run, history } = program;
    const type = typeOfTopic(topic);
    this.topic = topic;
    this.#program = program;
    this.#name = `${type} in ${route}`;
    history.add("watches", run, {
      type,
      view: this.#name,
      reader: `plexo ${run.version}: ${route}`,
    });
  }

  show(entry: Entry): void {
    if (isDeepStrictEqual(this.#entries.get(entry.key), entry)) return;
    this.#entries.set(entry.key, entry);
    this.#program.history.add("shown", this.#program.run, { ...entry, view: this.#name });
  }

  remove(key: string): void {
    this.show({ ...absentItem(typeOfTopic(this.topic), key), isFresh: false });
  }

  /** Shows these entries, and no others. */
  showOnly(entries: readonly Entry[]): void {
    for (const key of this.#entries.keys()) {
      if (!entries.some((entry) => entry.key === key)) this.remove(key);
    }
    for (const entry of entries) this.show(entry);
  }
}

/**
 * Reads a tool's views once a second, until its end. A slow response counts as a stall. An error is no
 * excuse: it leaves the views empty.
 */
export async function poll(program: Program, read: () => Promise<unknown>): Promise<void> {
  for (; !program.hasEnded; await sleep(1_000)) {
    const startMs = nowMs();
    await read();
    if (nowMs() - startMs > 750)
      program.history.trouble(program.run.place, "stall", startMs, nowMs());
  }
}
