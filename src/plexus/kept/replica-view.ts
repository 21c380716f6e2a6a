import type { PlexusId } from "../../protocol/kept/control-messages.ts";
import { SubscriberView } from "../../protocol/kept/subscriber-view.ts";
import { withdrawalsMax } from "../../protocol/kept/topic-cache.ts";
import type { ViewedValue } from "../../protocol/kept/viewed-value.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { durableIdOf } from "./store.ts";

/** A view that can learn of a withdrawal from a bucket, before the value's sender announces it. */
export class ReplicaView extends SubscriberView<unknown> {
  /** The ids of those values. The withdrawal of an unknown one counts as a gap, and causes a resync. */
  readonly #withdrawnEarly = new Set<string>();

  withdrawEarly({ sender, sequence }: ViewedValue<unknown>): void {
    if (sender !== undefined && super.withdraw(sender, sequence))
      evictOldest(this.#withdrawnEarly.add(durableIdOf(sender, sequence)), withdrawalsMax);
  }

  override withdraw(sender: PlexusId, sequence: number): boolean {
    return (
      super.withdraw(sender, sequence) || this.#withdrawnEarly.delete(durableIdOf(sender, sequence))
    );
  }
}
