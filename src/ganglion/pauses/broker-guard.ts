/** The `PauseGuard` of the one connection to a broker. It also reports other broken connections to `flush`. */
import type { Impulse } from "../../core/impulse.ts";
import { atTickEnd } from "../../io/after-microtasks.ts";
import { PauseGuard } from "./pause-guard.ts";

interface BrokerLink {
  /** Resolves when the broker has answered a new ping. Rejects if the connection breaks. */
  flushed(): Promise<void>;
}

/** With the default heartbeat, this gives the default timeout of the other transports. */
const heartbeatsPerTimeout = 2;

/**
 * A broker confirms messages only when it is asked, so those from well before a pause are unconfirmed,
 * although they have arrived. A pause therefore costs only the messages that are written after it.
 */
export class BrokerGuard {
  readonly #link: BrokerLink;
  readonly #guard: PauseGuard<BrokerLink>;
  #isWriteScheduled = false;
  #hasWrittenAfterPause = false;
  /** How many plain messages this program has sent, and how many of them a flush has confirmed. */
  #ownCount = 0;
  #flushedCount = 0;

  /** @param probed Called when `isProbing` has become false. */
  constructor(link: BrokerLink, heartbeatMs: number | undefined, probed: () => void) {
    this.#link = link;
    this.#guard = new PauseGuard({
      timeoutMs: () => heartbeatsPerTimeout * (heartbeatMs ?? Number.POSITIVE_INFINITY),
      probe: () => link.flushed(),
      suspicionChanged: (_, isSuspect) => {
        if (!isSuspect) this.#hasWrittenAfterPause = false;
      },
      probed,
    });
  }

  /** True while it is unknown whether the connection has survived a pause. */
  get isProbing(): boolean {
    return this.#guard.probing() !== undefined;
  }

  connected(): void {
    this.#guard.watch(this.#link);
  }

  disconnected(remote: string, unconfirmedCount: number): void {
    const wasSuspect = this.#guard.ended(this.#link);
    if (wasSuspect && this.#hasWrittenAfterPause && unconfirmedCount > 0) this.#guard.lost(remote);
    else if (!wasSuspect && this.#ownCount > this.#flushedCount && unconfirmedCount > 0)
      this.#guard.lost(remote, false);
    this.#hasWrittenAfterPause = false;
  }

  /**
   * Call it for each message that is not kept. It is written at the end of this event-loop tick.
   * @param isRepeated True if the next connection sends it again.
   */
  offered({ source, call }: Impulse, isRepeated = false): void {
    // A lost request or reply fails its `ask`.
    if (source === undefined && call === undefined && !isRepeated) this.#ownCount += 1;
    if (this.#isWriteScheduled) return;
    this.#isWriteScheduled = true;
    atTickEnd(this.#written);
  }

  readonly #written = (): void => {
    this.#isWriteScheduled = false;
    this.#guard.check();
    this.#hasWrittenAfterPause ||= this.#guard.isSuspect(this.#link);
  };

  /** See `PauseGuard.flush`. */
  flush(flushed: () => Promise<void>, since?: number): Promise<void> {
    const count = this.#ownCount;
    return this.#guard.flush(async () => {
      await flushed();
      this.#flushedCount = Math.max(this.#flushedCount, count);
    }, since);
  }
}
