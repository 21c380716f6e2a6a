/** Binds a topic at every ganglion with native request/reply, including ganglia attached later. */

import type { Requests } from "../../core/native-requests.ts";
import type { Wait } from "../../util/waiting/wait.ts";

/** Undoes a binding. It may return a promise that resolves when that is in effect. */
type Unbind = () => unknown;
type Bind = (requests: Requests, topic: string) => Unbind;

export class TopicBindings {
  readonly #requestsOf: (topic: string) => readonly Requests[];
  readonly #bind: Bind;
  readonly #bindings = new Map<string, Map<Requests, Unbind>>();

  /** @param requestsOf The request/reply support of the ganglia that currently accept a topic. */
  constructor(requestsOf: (topic: string) => readonly Requests[], bind: Bind) {
    this.#requestsOf = requestsOf;
    this.#bind = bind;
  }

  bind(topic: string): void {
    if (this.#bindings.has(topic)) return;
    this.#bindings.set(topic, new Map());
    this.gangliaChanged();
  }

  /**
   * @returns A promise that resolves when all bindings are undone; undefined if there were none.
   */
  unbind(topic: string): Wait {
    const ended = [...(this.#bindings.get(topic)?.values() ?? [])].map((unbind) => unbind());
    this.#bindings.delete(topic);
    return ended.length === 0 ? undefined : Promise.all(ended).then(() => {});
  }

  unbindAll(): void {
    for (const topic of [...this.#bindings.keys()]) void this.unbind(topic);
  }

  gangliaChanged(): void {
    for (const [topic, bindings] of this.#bindings) {
      const all = this.#requestsOf(topic);
      for (const [requests, unbind] of bindings) {
        if (all.includes(requests)) continue;
        bindings.delete(requests);
        unbind();
      }
      for (const requests of all) {
        if (!bindings.has(requests)) bindings.set(requests, this.#bind(requests, topic));
      }
    }
  }
}
