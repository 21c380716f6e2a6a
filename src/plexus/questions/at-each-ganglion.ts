/** Binds a topic at every ganglion with native request/reply, including ganglia attached later. */

import type { Requests } from "../../ganglion/requests.ts";
import type { Wait } from "../../waiting/wait.ts";

/** Undoes a binding. It may return a promise that resolves when that is in effect. */
type End = () => unknown;
type Begin = (requests: Requests, topic: string) => End;

export class AtEachGanglion {
  readonly #requestsOf: (topic: string) => readonly Requests[];
  readonly #begin: Begin;
  readonly #ends = new Map<string, Map<Requests, End>>();

  /** @param requestsOf The request/reply support of the ganglia that currently accept a topic. */
  constructor(requestsOf: (topic: string) => readonly Requests[], begin: Begin) {
    this.#requestsOf = requestsOf;
    this.#begin = begin;
  }

  begin(topic: string): void {
    if (this.#ends.has(topic)) return;
    this.#ends.set(topic, new Map());
    this.gangliaChanged();
  }

  /**
   * @returns A promise that resolves when all bindings are undone; undefined if there were none.
   */
  end(topic: string): Wait {
    const ended = [...(this.#ends.get(topic)?.values() ?? [])].map((end) => end());
    this.#ends.delete(topic);
    return ended.length === 0 ? undefined : Promise.all(ended).then(() => {});
  }

  endAll(): void {
    for (const topic of [...this.#ends.keys()]) void this.end(topic);
  }

  gangliaChanged(): void {
    for (const [topic, ends] of this.#ends) {
      const all = this.#requestsOf(topic);
      for (const [requests, end] of ends) {
        if (all.includes(requests)) continue;
        ends.delete(requests);
        end();
      }
      for (const requests of all) {
        if (!ends.has(requests)) ends.set(requests, this.#begin(requests, topic));
      }
    }
  }
}
