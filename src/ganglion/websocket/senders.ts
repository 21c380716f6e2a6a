/** Maps the ids in messages to the users of the clients that sent them. */
import { evictOldest } from "../../util/collections/evict-oldest.ts";

/** A request or a kept value may outlive its client's session. */
const retiredMax = 10_000;

interface Sender<User> {
  readonly user: User | undefined;
  readonly ids: { readonly all: Iterable<string> } | undefined;
}

export class Senders<User> {
  readonly #active = new Map<string, User | undefined>();
  readonly #retired = new Map<string, User | undefined>();

  add(id: string, { user }: Sender<User>): void {
    this.#active.set(id, user);
  }

  /** The sender's session has ended. */
  retire({ ids, user }: Sender<User>): void {
    for (const id of ids?.all ?? []) {
      this.#active.delete(id);
      evictOldest(this.#retired.set(id, user), retiredMax);
    }
  }

  userOf(id: string): User | undefined {
    return (this.#active.has(id) ? this.#active : this.#retired).get(id);
  }
}
