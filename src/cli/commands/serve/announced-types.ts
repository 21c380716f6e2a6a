/** A broker may refuse the wildcards of a bridge. The bridge then subscribes to the types that programs announce. */
import type { Ganglion, Plexus } from "plexo";
import { Network } from "plexo/network";
import type { BrokerInterest } from "../../../brokers/shared/interest.ts";

export const announcedTypesNotice =
  "gets only the types that programs announce, and can miss their first messages; " +
  'name the permitted topics, as in --topic "dev.brewery.*.*"';

/** Undefined if the ganglion has no broker. */
export function interestOf(ganglion: Ganglion): BrokerInterest | undefined {
  // "as": only the brokers have the member.
  return (ganglion as { readonly interest?: BrokerInterest }).interest;
}

/**
 * Lasts until the plexus closes.
 * @param begun Called if that becomes necessary.
 */
export function followAnnouncedTypes(plexus: Plexus, ganglion: Ganglion, begun: () => void): void {
  const interest = interestOf(ganglion);
  void interest?.patternRefused.then(() => {
    if (plexus.internals.host.isClosing()) return;
    const network = new Network(plexus, { skipsCounters: true });
    const add = (topic: string): void => {
      if (ganglion.capable(topic)) interest.addAnnounced(topic);
    };
    network.watchDeclarations(add);
    for (const { topic } of network.types) add(topic);
    begun();
  });
}
