/** The programs that have been on the network, and when they came and went. */
import type { ProgramEvent } from "plexo/monitor";
import { limits, type Thinning } from "./limits.ts";
import { lastAt } from "./sorted.ts";

export interface ProgramChange extends ProgramEvent {
  readonly serial: number;
}

export class Programs {
  /** In the order of their last change. */
  readonly #changes = new Map<string, ProgramChange[]>();
  readonly #thinning: Thinning;

  constructor(thinning: Thinning) {
    this.#thinning = thinning;
  }

  add(event: ProgramEvent, serial: number): void {
    const changes = this.#changes.get(event.id) ?? [];
    this.#changes.delete(event.id);
    if (this.#changes.size >= limits.programsMax) this.#forgetOne();
    this.#changes.set(event.id, changes);
    if (changes.push({ ...event, serial }) > limits.changesMax) {
      changes.shift();
      this.#thinning.note("programs");
    }
  }

  nameOf(id: string | undefined): string | undefined {
    return id === undefined ? undefined : this.#changes.get(id)?.at(-1)?.name;
  }

  /** Returns the last change of a program up to `atMs`. */
  statusOf(id: string | undefined, atMs: number): ProgramChange | undefined {
    return id === undefined ? undefined : lastAt(this.#changes.get(id) ?? [], atMs);
  }

  /** Returns the last change of each program up to `atMs`. */
  at(atMs: number): readonly ProgramChange[] {
    return [...this.#changes.values()].flatMap((changes) => lastAt(changes, atMs) ?? []);
  }

  /** Unsorted. */
  get changes(): readonly ProgramChange[] {
    return [...this.#changes.values()].flat();
  }

  #forgetOne(): void {
    let [oldest] = this.#changes.keys();
    for (const [id, changes] of this.#changes) {
      if (!hasGone(changes.at(-1))) continue;
      oldest = id;
      break;
    }
    if (oldest !== undefined) this.#changes.delete(oldest);
    this.#thinning.note("programs");
  }
}

export function hasGone(program: ProgramEvent | undefined): boolean {
  return program?.status === "closed" || program?.status === "silent";
}
