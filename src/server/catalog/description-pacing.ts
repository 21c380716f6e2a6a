/** A server subscribes to each kept type that it learns of, so a thousand at once would stall it. */
import { nextImmediate } from "../../io/immediate.ts";
import { networkTopic } from "../../plexus/control/reserved-topics.ts";
import type { Plexus } from "../../plexus/plexus.ts";

/** A part of a snapshot with up to this many descriptions does not wait. */
const promptCountMax = 32;

/** Makes the plexus read only one large part of the programs' descriptions in each event-loop tick. */
export function paceDescriptions(plexus: Plexus): void {
  /** Resolves in the tick after that of the last large part. */
  let pause: Promise<void> | undefined;
  void plexus.internals.control.whenLoaded(({ router }) => {
    router.register({
      waitBefore({ topic, values }) {
        if (topic !== networkTopic || values.length <= promptCountMax) return undefined;
        const wait = pause;
        const next: Promise<void> = Promise.resolve(wait).then(async () => {
          // A part that has not waited was read from a socket, and the immediates of its tick are still to come.
          if (wait === undefined) await nextImmediate();
          await nextImmediate();
          if (pause === next) pause = undefined;
        });
        pause = next;
        return wait;
      },
    });
  });
}
