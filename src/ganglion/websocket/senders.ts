/** Maps the ids in messages to the users of the clients that sent them. */
import { evictOldest } from "../../util/collections/evict-oldest.ts";

/** A request or a kept value may outlive its client's session. */
const retiredMax = 10_000;

export class Senders<User> {
  readonly #active = new Map<string, User | undefined>();
  readonly #retired = new Map<string, User | undefined>();

  add(id: string, user: User | undefined): void {
    this.#active.set(id, user);
  }

  /** The session with these ids has ended. */
  retire(ids: Iterable<string>): void {
    for (const id of ids) {
      evictOldest(this.#retired.set(id, this.userOf(id)), retiredMax);
      this.#active.delete(id);
    }
  }

  userOf(id: string): User | undefined {
    return (this.#active.has(id) ? this.#active : this.#retired).get(id);
  }
}
