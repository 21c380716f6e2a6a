/**
 * Queues one topic's messages for a stream, and decides which may be sent without breaking the
 * order.
 *
 * A stream that temporarily refuses a message may accept the next one, and store the two in the
 * wrong order. So at first, and after any failure, the queue sends one message and waits for its
 * ack.
 */

export interface Queued {
  /** True if its order among other such messages does not matter, because its sender awaits it. */
  readonly isIndependent?: boolean | undefined;
}

export class OrderedQueue<Message extends Queued> {
  readonly subject: string;
  /** The messages, oldest first. */
  readonly #messages: Message[] = [];
  /** How many messages, counted from the oldest, are in flight. */
  #sentCount = 0;
  /**
   * - `probing`: the first message is sent alone, to see whether the stream accepts it.
   * - `free`: the stream accepted it, so all messages may be sent.
   * - `held`: the stream has refused a message, so none is sent.
   * - `narrow`: after `held`, one at a time until the queue is empty, because a full stream would
   *   refuse many messages repeatedly.
   */
  #state: "probing" | "free" | "held" | "narrow" = "probing";
  /** The first message at the last call of `markAwaited`. */
  #awaited: Message | undefined;

  constructor(subject: string) {
    this.subject = subject;
  }

  get messages(): readonly Message[] {
    return this.#messages;
  }

  get isEmpty(): boolean {
    return this.#messages.length === 0;
  }

  add(message: Message): void {
    this.#messages.push(message);
  }

  /**
   * Returns the next message that may be sent, and counts it as in flight.
   * @param isStrict Allows only one message in flight, in any state, apart from independent ones.
   */
  next(isStrict: boolean): Message | undefined {
    if (this.#state === "held") return undefined;
    const message = this.#messages[this.#sentCount];
    if (message === undefined) return undefined;
    const previous = this.#sentCount > 0 ? this.#messages[this.#sentCount - 1] : undefined;
    const areIndependent = message.isIndependent === true && previous?.isIndependent === true;
    const mayFollow = areIndependent
      ? this.#state !== "narrow"
      : this.#state === "free" && !isStrict;
    if (previous !== undefined && !mayFollow) return undefined;
    this.#sentCount += 1;
    return message;
  }

  /** Removes a message that the stream has stored, or that was abandoned. */
  remove(message: Message, isStored: boolean): void {
    const index = this.#messages.indexOf(message);
    this.#messages.splice(index, 1);
    // Not in flight: the ack is for an earlier copy, and says nothing about the stream now.
    if (index >= this.#sentCount) return;
    this.#sentCount -= 1;
    if (isStored && this.#state === "probing") this.#state = "free";
  }

  /**
   * Stops sending until `retry`, because the stream has temporarily refused a message.
   * @returns Whether other messages were in flight, which the stream may have stored.
   */
  hold(): boolean {
    const hadOthers = this.#sentCount > 1;
    this.#sentCount = 0;
    this.#state = "held";
    return hadOthers;
  }

  retry(): void {
    if (this.#state === "held") this.#state = "narrow";
  }

  /** Marks all messages in flight as unsent, because they may be lost. */
  rewind(): void {
    this.#sentCount = 0;
    if (this.#state === "free") this.#state = "probing";
  }

  /**
   * Records the oldest message in flight.
   * @returns Whether it was also the oldest at the previous call, so that its ack is late.
   */
  markAwaited(): boolean {
    const first = this.#sentCount > 0 ? this.#messages[0] : undefined;
    const isLate = first !== undefined && first === this.#awaited;
    this.#awaited = first;
    return isLate;
  }
}
