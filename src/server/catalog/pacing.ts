/**
 * A server subscribes to each new type, and gives it a plot and a channel in the log, so a thousand at once would stall it.
 * Only that work waits. A transport that read later would lose the last messages of a sender that exits.
 */

import type { Monitor } from "../../inspect/monitor/monitor.ts";
import { CoalescedImmediate, nextImmediate } from "../../io/immediate.ts";
import { networkTopic } from "../../plexus/control/reserved-topics.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import type { Wait } from "../../util/waiting/wait.ts";

/** A part of a snapshot with up to this many descriptions does not wait. */
const promptCountMax = 32;
const firstMessagesPerTurn = 50;

/** Makes the plexus read one large part of the programs' descriptions in each turn. */
export function paceDescriptions(plexus: Plexus): void {
  /** Resolves after the turn of the last large part. */
  let pause: Wait;
  plexus.internals.control.obtain().router.register({
    waitBefore({ topic, values }) {
      if (topic !== networkTopic || values.length <= promptCountMax) return undefined;
      const wait = pause;
      const next: Promise<void> = turnAfter(wait).then(() => {
        if (pause === next) pause = undefined;
      });
      pause = next;
      return wait;
    },
  });
}

/** Makes a monitor report the first messages of many types in turns. */
export function paceFirstMessages(monitor: Monitor): void {
  let pause: Wait;
  let count = 0;
  const reset = new CoalescedImmediate(() => (count = 0));
  monitor.onFirstMessage = () => {
    reset.schedule();
    count += 1;
    if (count % firstMessagesPerTurn > 0) return;
    pause = turnAfter(pause);
    monitor.queue.defer(pause);
  };
}

/** A turn lasts two event-loop ticks, of which the second reads what has arrived during the first. */
async function turnAfter(previous: Wait): Promise<void> {
  await previous;
  await nextImmediate();
  await nextImmediate();
}
