/** The calls of `answer` in this process whose offers have not been announced yet. */
import type { PlexusHost } from "../host.ts";

const pending = new Set<{ readonly host: PlexusHost; readonly topic: string }>();

/** @param announced Resolves when the offer has reached the plexuses around this one. */
export function addPendingOffer(host: PlexusHost, topic: string, announced: Promise<void>): void {
  const offer = { host, topic };
  const remove = (): void => void pending.delete(offer);
  pending.add(offer);
  announced.then(remove, remove);
}

/** Whether another plexus with the same outermost plexus is about to offer the request topic. */
export function isOfferPending(host: PlexusHost, topic: string): boolean {
  return [...pending].some(
    (offer) =>
      offer.topic === topic && offer.host !== host && offer.host.outermost() === host.outermost(),
  );
}
