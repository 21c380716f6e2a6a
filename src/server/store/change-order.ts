/** Each durable change reads the bucket first. The reads overlap, but the changes keep their order. */
import type { Plexus } from "../../plexus/plexus.ts";
import { StoreError } from "../../util/errors.ts";
import { settleAll, type Wait } from "../../util/waiting/wait.ts";

/** For all writers together, including clients that have disconnected. */
const waitingMax = 100_000;
const byPublisher = new WeakMap<Plexus, ChangeOrder>();

export class ChangeOrder {
  /** Resolves after the turn of the last change. */
  #last: Wait;
  #waitingCount = 0;

  static of(publisher: Plexus): ChangeOrder {
    const order = byPublisher.get(publisher) ?? new ChangeOrder();
    byPublisher.set(publisher, order);
    return order;
  }

  /**
   * Starts a read. The result settles like that read, but after the results of earlier calls.
   * @throws {StoreError} if too many changes wait.
   */
  enter(read: () => Wait): Wait {
    if (this.#waitingCount >= waitingMax)
      throw new StoreError(`nothing has changed, because ${waitingMax} changes wait for NATS`);
    const reading = read();
    if (reading === undefined && this.#waitingCount === 0) return undefined;
    const turn = settleAll([this.#last, reading]);
    const leave = (): void => {
      this.#waitingCount -= 1;
    };
    this.#waitingCount += 1;
    this.#last = turn.then(leave, leave);
    return turn;
  }
}
