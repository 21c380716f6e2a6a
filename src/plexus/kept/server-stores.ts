/** Finds the transports and the servers of a kept topic, also through nested plexuses. */
import type { ServerStore } from "../../core/server-store.ts";
import type { AttachedGanglion } from "../attached-ganglion.ts";
import type { PlexusHost } from "../host.ts";

export function gangliaOf(host: PlexusHost, topic: string): AttachedGanglion[] {
  const ganglia = new Set<AttachedGanglion>();
  const collect = (each: PlexusHost): void => {
    if (!each.plexus.capable(topic)) return;
    for (const attached of each.ganglia())
      if (attached.ganglion.capable(topic)) ganglia.add(attached);
    for (const nested of each.nested()) collect(nested);
  };
  collect(host);
  const outermost = host.outermost();
  if (outermost !== host) collect(outermost);
  return [...ganglia];
}

export function serverStoresOf(host: PlexusHost, topic: string): ServerStore[] {
  const stores = new Set<ServerStore>();
  // This runs for each kept message, and a server has a nested plexus for each publishing client.
  const collect = (each: PlexusHost): void => {
    if (!each.plexus.capable(topic)) return;
    let mayBeNested = false;
    for (const attached of each.ganglia()) {
      const { ganglion } = attached;
      if (!ganglion.external || !ganglion.capable(topic)) continue;
      if (attached.control?.store) stores.add(attached.control.store);
      mayBeNested ||= "arrive" in ganglion;
    }
    if (mayBeNested) for (const nested of each.nested()) collect(nested);
  };
  collect(host);
  const outermost = host.outermost();
  if (outermost !== host) collect(outermost);
  return [...stores];
}
