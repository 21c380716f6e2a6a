/** Joins a network as an observer, given the same URLs that its programs use. */
import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { type Ganglion, openGanglion, PlexoError, type Plexus } from "plexo";
import { traitsOf, type UrlListener } from "../../plexus/openable.ts";
import { unlessAborted } from "../../util/waiting/abort.ts";
import { connectToListener } from "./key-file.ts";
import { checkSegments, segment } from "./listen.ts";
import { joinAll } from "./via.ts";

/**
 * Opens all `urls` and adds them to `plexus`, which closes them. If a URL is that of a listening program,
 * connects to that program.
 * @throws {UsageError} if a URL is malformed. @throws {TransportError} if a transport cannot be opened.
 * @throws {Interruption} while it waits for a server.
 */
export async function joinAsObserver(
  plexus: Plexus,
  urls: readonly string[],
  interruption: AbortSignal,
): Promise<readonly Ganglion[]> {
  const ganglia: Ganglion[] = [];
  for (const url of urls) {
    const listener = listenerOf(url);
    if (listener !== undefined) {
      const ganglion = await openAtListener(url, listener);
      plexus.infuse(ganglion);
      ganglia.push(ganglion);
      continue;
    }
    for (const ganglion of await joinAll(plexus, [url], { segment }, interruption)) {
      // Without its server, an observer would show an empty network.
      const connected = traitsOf(url.trim()).untilConnected?.(ganglion);
      if (connected !== undefined) await unlessAborted(connected, interruption);
      ganglia.push(ganglion);
    }
  }
  checkSegments(ganglia);
  return ganglia;
}

async function openAtListener(url: string, listener: UrlListener): Promise<Ganglion> {
  if (!listener.mayStandIn) return await connectToListener(listener);
  // Binding would probe the socket, which its owner reports as a failed connection.
  if (listener.isPath && isSocket(listener.address)) return await connectToListener(listener);
  try {
    return await openGanglion(url, { segment });
  } catch (error) {
    if (!isAddressInUse(error)) throw error;
    return await connectToListener(listener);
  }
}

/** The URL that an observer tries first for a program with this URL: for a publisher, a subscriber's. */
export function observerUrlOf(url: string): string {
  const listener = listenerOf(url);
  return listener === undefined || listener.mayStandIn ? url : listener.url;
}

/**
 * Where a program with this URL listens; undefined if it only connects. A path is absolute, as in key
 * files.
 */
export function listenerOf(url: string): UrlListener | undefined {
  const listener = traitsOf(url).listenerOf?.(url);
  return listener?.isPath ? { ...listener, address: resolve(listener.address) } : listener;
}

function isSocket(path: string): boolean {
  return existsSync(path) && statSync(path).isSocket();
}

function isAddressInUse(error: unknown): boolean {
  if (!(error instanceof PlexoError)) return false;
  return (error.cause as { readonly code?: unknown } | undefined)?.code === "EADDRINUSE";
}
