/**
 * A hidden, nested plexus that publishes nothing. Its parent does not send it the subscriptions of others,
 * each of which it would have to record and acknowledge.
 */
import type { Talk } from "../core/talk.ts";
import { isReserved } from "./control/reserved-topics.ts";
import { Plexus } from "./plexus.ts";

export class SubscribingPlexus extends Plexus {
  constructor(name: string) {
    super({ name, visibility: "hidden" });
  }

  protected override get plexusTalk(): Talk {
    return Object.assign(super.plexusTalk, { mayKeep: isReserved });
  }
}
