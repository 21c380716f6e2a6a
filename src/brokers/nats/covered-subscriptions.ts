/**
 * Lets control subscriptions share the deliveries of a wildcard. The server sends a message once for
 * each matching subscription, so a bridge would get a heartbeat three times: for `>`, for `$plexo.>`
 * and for its own subject.
 *
 * A subscription is always made first, so that the server can deny it, and ends once the server has
 * accepted one that covers it. Meanwhile a message can arrive twice.
 */
import { afterMicrotasks } from "../../io/after-microtasks.ts";
import { obtain } from "../../util/collections/obtain.ts";
import type { ReceivedMessage } from "./headers.ts";
import { isControlSubject } from "./subjects.ts";

export interface Coverable {
  readonly subject: string;
  readonly queue: string | undefined;
  readonly callback: (error: Error | null, message: ReceivedMessage) => void;
  /** True for a control subscription that tolerates duplicates. Its only wildcard is a final `>`. */
  readonly isCoverable?: boolean | undefined;
}

interface Server<S> {
  subscribe(subscription: S): void;
  drain(subscription: S): void;
  flushed(): Promise<void>;
}

export class CoveredSubscriptions<S extends Coverable> {
  readonly #server: Server<S>;
  /** The wildcards, and the coverable subscriptions, that the server has. */
  readonly #active = new Set<S>();
  readonly #wildcards = new Set<S>();
  /** The wildcard whose deliveries are shared. */
  #cover: S | undefined;
  /** By subject, the subscriptions that the server no longer has. */
  readonly #covered = new Map<string, Set<S>>();
  #isReviewing = false;

  constructor(server: Server<S>) {
    this.#server = server;
  }

  /** Records that a subscription is being sent to the server, and returns its callback. */
  subscribed(subscription: S): S["callback"] {
    const { subject, queue, callback, isCoverable = false } = subscription;
    const isWildcard = isCoverable ? subject.endsWith(">") : subject === ">" && queue === undefined;
    if (!isWildcard && !isCoverable) return callback;
    this.#active.add(subscription);
    this.#forgetCovered(subscription);
    if (isWildcard) this.#wildcards.add(subscription);
    void this.review();
    if (!isWildcard) return callback;
    return (error, message) => {
      callback(error, message);
      // Control messages have no id, and reading a subject is slow.
      if (
        error === null &&
        (message.id ?? message.fields) === undefined &&
        subscription === this.#cover
      )
        this.#share(message);
    };
  }

  /** A subscription is about to end, or the server has denied it. */
  ended(subscription: S): void {
    this.#active.delete(subscription);
    this.#wildcards.delete(subscription);
    this.#forgetCovered(subscription);
    if (subscription !== this.#cover) return;
    const uncovered = [...this.#covered.values()].flatMap((each) => [...each]);
    this.#cover = undefined;
    for (const each of uncovered) this.#server.subscribe(each);
  }

  /** Ends the subscriptions that the widest wildcard covers, once the server has accepted them. */
  async review(): Promise<void> {
    if (this.#isReviewing || this.#wildcards.size === 0) return;
    this.#isReviewing = true;
    await afterMicrotasks();
    this.#isReviewing = false;
    const sent = [...this.#active];
    try {
      await this.#server.flushed();
    } catch {
      // The next connection repeats the review.
      return;
    }
    // The library reports each denial that preceded the PONG in a later microtask.
    await afterMicrotasks();
    this.#coverAmong(sent.filter((each) => this.#active.has(each)));
  }

  #coverAmong(accepted: readonly S[]): void {
    for (const each of accepted) {
      if (this.#wildcards.has(each) && (!this.#cover || isWider(each, this.#cover.subject)))
        this.#cover = each;
    }
    for (const each of accepted) {
      if (!each.isCoverable || !this.#cover || !isWider(this.#cover, each.subject)) continue;
      this.#active.delete(each);
      obtain(this.#covered, each.subject, () => new Set<S>()).add(each);
      this.#server.drain(each);
    }
  }

  #share(message: ReceivedMessage): void {
    const { subject } = message;
    if (!isControlSubject(subject)) return;
    for (const each of this.#covered.get(subject) ?? []) each.callback(null, message);
    for (const each of this.#wildcards) {
      if (!this.#active.has(each) && isWider(each, subject)) each.callback(null, message);
    }
  }

  #forgetCovered(subscription: S): void {
    const covered = this.#covered.get(subscription.subject);
    covered?.delete(subscription);
    if (covered?.size === 0) this.#covered.delete(subscription.subject);
  }
}

function isWider(wildcard: Coverable, subject: string): boolean {
  return subject !== wildcard.subject && subject.startsWith(wildcard.subject.slice(0, -1));
}
