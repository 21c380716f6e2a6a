/**
 * Limits how many datagrams a node sends before it reads again.
 *
 * Node.js reads at most 32 datagrams from each socket in one event-loop tick. A node that sent at
 * its full rate, hundreds of datagrams per tick, would overflow its receive buffers and lose what
 * other nodes send meanwhile, including their NAKs.
 */
import { CoalescedImmediate } from "../../io/immediate.ts";

/** Fewer than a socket reads per tick, because a node also receives its own datagrams. */
const sentMax = 24;

/** The limit while there is a receive backlog. Not 0, or other nodes could silence this node. */
const sentMaxBehind = 4;

/** If one socket delivers this many datagrams in a tick, there may be a backlog. */
const readMax = 32;

export class SendPacer {
  readonly #turn = new CoalescedImmediate(() => this.#renew());
  #left = sentMax;
  /** Sources that have more to send, in round-robin order. */
  readonly #waiting = new Set<() => void>();
  /** The socket read last, and how many datagrams it delivered in a row. */
  #reader: unknown;
  #readCount = 0;
  #isBehind = false;

  /** Whether a datagram may be sent now. If not, `resume` is called when sending may continue. */
  take(resume: () => void): boolean {
    this.#turn.schedule();
    if (this.#left === 0) {
      this.#waiting.add(resume);
      return false;
    }
    this.#left -= 1;
    return true;
  }

  /** Counts a datagram that `reader` has read. The datagrams of one socket arrive in a row. */
  read(reader: unknown): void {
    if (reader !== this.#reader) {
      this.#reader = reader;
      this.#readCount = 0;
    }
    this.#readCount += 1;
    if (this.#readCount >= readMax) this.#isBehind = true;
  }

  forget(resume: () => void): void {
    this.#waiting.delete(resume);
  }

  #renew(): void {
    this.#left = this.#isBehind ? sentMaxBehind : sentMax;
    this.#isBehind = false;
    this.#reader = undefined;
    for (const resume of this.#waiting) {
      if (this.#left === 0) return;
      // A source that has more to send goes to the end of the queue.
      this.#waiting.delete(resume);
      resume();
    }
  }
}
