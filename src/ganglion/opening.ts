/** Tracks whether a ganglion has opened (bound or connected), or why it failed to. */
import { failureIncident, type Incident } from "../core/incident.ts";

/** What `Opening` needs from its ganglion. */
export interface OpeningOwner {
  report(incident: Incident): void;
  readinessChanged(): void;
}

export class Opening {
  readonly #owner: OpeningOwner;
  #opened: Promise<void> = Promise.resolve();
  #isWatched = false;
  #error: Error | undefined;

  constructor(owner: OpeningOwner) {
    this.#owner = owner;
  }

  /**
   * @param opening Settles when the ganglion has opened or failed to. A rejection is handled here:
   *   it is reported as an incident unless `watched` was read.
   */
  begin(opening: Promise<void>): void {
    this.#opened = opening;
    opening.catch((cause: Error) => this.#fail(cause));
  }

  /**
   * Settles when the ganglion has opened or failed to. Once this getter was read, a failure only
   * rejects this promise, and causes no incident.
   */
  get watched(): Promise<void> {
    this.#isWatched = true;
    return this.#opened;
  }

  /** Resolves when the ganglion has opened or failed to. Never rejects. */
  async settled(): Promise<void> {
    await this.#opened.catch(() => {});
  }

  /** @throws the error with which opening failed. */
  check(): void {
    if (this.#error !== undefined) throw this.#error;
  }

  /** No peer will ever connect, so callers that wait for one must fail. */
  #fail(cause: Error): void {
    this.#error = cause;
    this.#owner.readinessChanged();
    if (this.#isWatched) return;
    this.#owner.report(
      failureIncident("connection-failed", "the ganglion cannot be opened", cause),
    );
  }
}

/**
 * Settles like `sent`, a promise that waits for peers.
 * @throws (rejects) the error with which opening failed, because `sent` would then never settle.
 */
export async function unlessFailed(opening: Opening, sent: Promise<unknown>): Promise<void> {
  const opened = opening.settled().then(() => opening.check());
  await Promise.race([sent, opened.then(() => sent)]);
}
