/** Ganglia that are connected, and plexuses that are closed when the test is over. */
import { onTestFinished } from "vitest";
import type { Ganglion } from "../../src/core/ganglion.ts";
import { type OpenOptions, openGanglion } from "../../src/plexus/open-ganglion.ts";
import { Plexus, type PlexusOptions } from "../../src/plexus/plexus.ts";

export function openPlexus(options: PlexusOptions = {}): Plexus {
  const plexus = new Plexus(options);
  onTestFinished(() => plexus.close());
  return plexus;
}

/** Both ends of a pair. @param options For the first one. */
export async function openPair(options?: OpenOptions): Promise<readonly [Ganglion, Ganglion]> {
  const near = await openGanglion("pair://127.0.0.1:0?bind", options);
  await near.opened;
  // "as": it was bound to a TCP port.
  const { port } = (near as Ganglion & { readonly address: { readonly port: number } }).address;
  return [near, await openGanglion(`pair://127.0.0.1:${port}`)];
}
