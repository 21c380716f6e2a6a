/** Finds the servers that store the kept values of a plexus, also through nested plexuses. */
import type { ServerStore } from "../../core/server-store.ts";
import type { PlexusHost } from "../host.ts";

export function serverStoresOf(host: PlexusHost, topic: string): ServerStore[] {
  const stores: ServerStore[] = [];
  const collect = (each: PlexusHost): void => {
    if (!each.plexus.capable(topic)) return;
    for (const { control, ganglion } of each.ganglia()) {
      const store = control?.store;
      if (store && ganglion.capable(topic) && !stores.includes(store)) stores.push(store);
    }
    for (const nested of each.nested()) collect(nested);
  };
  collect(host);
  const outermost = host.outermost();
  if (outermost !== host) collect(outermost);
  return stores;
}
