/** The messages that a publisher holds for one subscriber after its own pause, to send them again. */
import type { Impulse } from "../../core/impulse.ts";
import type { PubSubSynapse } from "./synapse.ts";

export interface HeldMessage {
  readonly synapse: PubSubSynapse;
  readonly impulse: Impulse;
  /** Its number on the suspect connection; infinite if it has not been sent. */
  readonly number: number;
}

/** Within a subscriber's deduplication window, in case that the first copy has arrived after all. */
const countMax = 4_000;
const bytesMax = 16 * 1024 * 1024;

export class HeldMessages {
  #messages: HeldMessage[] = [];
  #bytes = 0;

  get all(): readonly HeldMessage[] {
    return this.#messages;
  }

  /** @returns False if there is no room. The last message may exceed the limit on bytes. */
  add(message: HeldMessage): boolean {
    if (this.#messages.length >= countMax || this.#bytes >= bytesMax) return false;
    this.#messages.push(message);
    this.#bytes += message.impulse.bytes.length;
    return true;
  }

  /** Forgets the messages that the subscriber has confirmed. */
  confirm(count: number): void {
    this.#messages = this.#messages.filter(({ number }) => number > count);
    this.#bytes = this.#messages.reduce((sum, { impulse }) => sum + impulse.bytes.length, 0);
  }
}
