/**
 * Resolves host names without exhausting Node's lookup threads.
 *
 * The system resolver, getaddrinfo, knows every source of names, but blocks a thread until it is
 * done: ten seconds or more if a name server does not respond. All lookups in the process share two
 * threads, and a lookup cannot be cancelled. So:
 *
 * 1. This module reads the hosts file itself.
 * 2. Concurrent lookups of one name share a result.
 * 3. The name server is queried first, which needs no thread. If it does not respond, the system
 *    resolver may still find the name by other means, such as mDNS. Such lookups run one at a time.
 */

import { lookup, Resolver } from "node:dns/promises";
import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import { type Clock, systemClock } from "./clock.ts";
import { hasErrorCode } from "./system-error.ts";

/** Resolves with at least one address. Rejects with the system's error. */
export type LookUp = (host: string) => Promise<readonly string[]>;

export interface HostResolverOptions {
  /** The path of the hosts file. */
  readonly hostsFile: string;
  /** The name servers. Default: the system's. */
  readonly servers?: readonly string[];
  readonly resolver: LookUp;
  readonly clock: Clock;
}

/** A name server that has not responded after this long may never respond. */
const nameServerTimeoutMs = 1_000;

export class HostResolver {
  readonly #options: HostResolverOptions;
  readonly #inFlight = new Map<string, Promise<readonly string[]>>();
  /** The tail of the queue of lookups for which the name server did not respond. */
  #slow: Promise<unknown> = Promise.resolve();

  constructor(options: HostResolverOptions) {
    this.#options = options;
  }

  /** Implements `LookUp`. An IP address resolves to itself. */
  addressesOf(host: string): Promise<readonly string[]> {
    if (isIP(host) !== 0) return Promise.resolve([host]);
    const known = hostsIn(this.#options.hostsFile, host);
    if (known.length > 0) return Promise.resolve(known);
    const name = host.toLowerCase();
    const inFlight = this.#inFlight.get(name) ?? this.#lookUp(name);
    this.#inFlight.set(name, inFlight);
    return inFlight;
  }

  async #lookUp(name: string): Promise<readonly string[]> {
    const { resolver } = this.#options;
    try {
      // RFC 6761, 6.3: localhost is never sent to a name server.
      const isQuick = name === "localhost" || (await this.#nameServerResponds(name));
      if (isQuick) return await resolver(name);
      const slow = this.#slow.then(() => resolver(name));
      this.#slow = slow.catch(() => {});
      return await slow;
    } finally {
      this.#inFlight.delete(name);
    }
  }

  /** Whether a name server responds at all, even if only to say that the name does not exist. */
  async #nameServerResponds(name: string): Promise<boolean> {
    const { servers, clock } = this.#options;
    const resolver = new Resolver();
    if (servers !== undefined) resolver.setServers(servers);
    const timer = clock.startTimer(nameServerTimeoutMs, () => resolver.cancel());
    const answer = await resolver.resolve4(name).catch((cause: unknown) => cause);
    timer.cancel();
    return !hasErrorCode(answer, "ECANCELLED", "ETIMEOUT");
  }
}

/** The addresses of a name in the hosts file; none if the file cannot be read. */
function hostsIn(file: string, host: string): readonly string[] {
  let text: string;
  try {
    text = readFileSync(file, "utf8");
  } catch {
    return [];
  }
  const name = host.toLowerCase();
  // Hosts files that block ads can have a hundred thousand lines.
  const lines = text.toLowerCase().split("\n");
  const addresses = lines.flatMap((line) => {
    if (!line.includes(name)) return [];
    const [address = "", ...names] = line.replace(/#.*/, "").trim().split(/\s+/);
    return isIP(address) !== 0 && names.includes(name) ? [address] : [];
  });
  return [...new Set(addresses)];
}

const hostsFile =
  process.platform === "win32"
    ? join(process.env["SystemRoot"] ?? "C:\\Windows", "System32\\drivers\\etc\\hosts")
    : "/etc/hosts";

/** Shared by the whole process, which has only one thread pool. */
export const systemResolver: HostResolver = new HostResolver({
  hostsFile,
  resolver: async (host) => (await lookup(host, { all: true })).map(({ address }) => address),
  clock: systemClock,
});
