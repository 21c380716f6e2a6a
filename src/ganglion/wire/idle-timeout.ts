/** Limits how long a caller waits for an idle peer. */

import { type ClockTimer, systemClock } from "../../io/clock.ts";
import { TransportError } from "../../util/errors.ts";

/** What `withIdleTimeout` reads to see whether a link is alive. */
export interface WatchedLink {
  readonly remote: string;
  readonly isPlexoPeer: boolean;
  readonly isPaused: boolean;
  /**
   * Changes whenever the peer sends data or frees buffer space, or a local receiver accepts a
   * message.
   */
  readonly traffic: string;
}

/**
 * Settles like `done`, a promise that waits for a peer, unless the peer is idle for too long.
 * @param linkNow Returns the link that `done` depends on; undefined while there is none.
 * @throws {TransportError} (rejects) after `silenceMsMax` without traffic, if the peer is a
 *   non-plexo peer or reading is paused.
 */
export function withIdleTimeout(
  done: Promise<void>,
  linkNow: () => WatchedLink | undefined,
  silenceMsMax: number,
): Promise<void> {
  return new Promise((resolve, reject) => {
    let link = linkNow();
    let traffic = link?.traffic;
    const startTimer = (): ClockTimer => {
      const started = systemClock.startTimer(silenceMsMax, check);
      // Only the connection keeps the process alive.
      started.unref();
      return started;
    };
    const check = (): void => {
      const before = { link, traffic };
      link = linkNow();
      traffic = link?.traffic;
      const isActive = link !== before.link || traffic !== before.traffic;
      if (link === undefined || isActive || hasHeartbeat(link)) timer = startTimer();
      else reject(idleError(link, silenceMsMax));
    };
    let timer = startTimer();
    done.finally(() => timer.cancel()).then(resolve, reject);
  });
}

/**
 * True if the link needs no idle timeout: a plexo peer responds, or else the heartbeat closes the
 * link. That does not hold while reading is paused.
 */
function hasHeartbeat({ isPlexoPeer, isPaused }: WatchedLink): boolean {
  return isPlexoPeer && !isPaused;
}

function idleError({ remote, isPaused }: WatchedLink, silenceMsMax: number): TransportError {
  const why = isPaused
    ? `a slow reactant has paused reading for ${silenceMsMax} ms, which blocks the confirmation ` +
      `from the peer at ${remote}; do not await flush() in a reactant`
    : `the peer at ${remote} has neither answered nor read anything for ${silenceMsMax} ms, ` +
      "so it is unknown which messages have arrived";
  return new TransportError(why, { details: { remote, silenceMsMax, isHeld: isPaused } });
}
