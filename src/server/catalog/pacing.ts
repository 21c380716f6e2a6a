/**
 * A server subscribes to each new type, and gives it a plot and a channel in the log, so a thousand at once would stall it.
 * Only that work waits. A transport that read later would lose the last messages of a sender that exits.
 */
import { CoalescedImmediate, nextImmediate } from "../../io/immediate.ts";
import { networkTopic } from "../../plexus/control/reserved-topics.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import type { Monitor } from "../../tools/monitor/monitor.ts";
import type { Wait } from "../../util/waiting/wait.ts";

/** A part of a snapshot with up to this many descriptions does not wait. */
const promptCountMax = 32;
const firstMessagesPerTurn = 50;

/** Spreads large descriptions, and the observer's first messages of many types, over event-loop ticks. */
export function paceNewTypes(plexus: Plexus, observer: Monitor): void {
  const turns = new Turns();
  void plexus.internals.control.whenLoaded(({ router }) => {
    router.register({
      waitBefore: ({ topic, values }): Wait =>
        topic === networkTopic && values.length > promptCountMax ? turns.take() : undefined,
    });
  });
  let count = 0;
  const reset = new CoalescedImmediate(() => (count = 0));
  observer.onFirstMessage = () => {
    reset.schedule();
    count += 1;
    if (count % firstMessagesPerTurn === 0) observer.queue.defer(turns.takeLater());
  };
}

/** A turn lasts two ticks, of which the second reads what has arrived during the first. */
class Turns {
  /** Resolves when all turns have ended. */
  #end: Promise<void> | undefined;

  /** @returns Undefined if no other turn precedes it. */
  take(): Wait {
    const start = this.#end;
    void this.#add();
    return start;
  }

  /** For the rest of some work that has begun in this tick. */
  takeLater(): Promise<void> {
    const start = this.#end ?? this.#add();
    void this.#add();
    return start;
  }

  #add(): Promise<void> {
    const end: Promise<void> = Promise.resolve(this.#end).then(async () => {
      await nextImmediate();
      await nextImmediate();
      if (this.#end === end) this.#end = undefined;
    });
    this.#end = end;
    return end;
  }
}
