/** Tells a closing transport whether its peers still take messages. */

import type { Sending } from "../../core/linger.ts";

interface Peer {
  readonly link: {
    readonly unconfirmed: number;
    readonly hasBufferedBytes: boolean;
    readonly isWatcher?: boolean;
  };
  readonly outbox: { readonly isEmpty: boolean; readonly progress: number };
}

/** A passive peer does not prolong the close. */
export function sendingTo(peers: Iterable<Peer>): Sending {
  let progress = 0;
  let isAwaited = false;
  for (const { link, outbox } of peers) {
    if (link.isWatcher === true) continue;
    progress += outbox.progress;
    isAwaited ||= !outbox.isEmpty || link.unconfirmed > 0 || link.hasBufferedBytes;
  }
  return { progress, isAwaited };
}
