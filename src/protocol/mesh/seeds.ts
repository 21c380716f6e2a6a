/**
 * What a member of a mesh knows about its seeds. Each address of a seed is pursued separately.
 *
 * The program that receives a seed query may be paused, or a firewall may drop its reply. After
 * four queries without a reply, the member therefore also dials eight ports every 5 s: 5600 to
 * 5603, and four of the others up to 5663, round-robin.
 */
import { isLoopback, meshPorts } from "./addresses.ts";
import { peersMax } from "./gossip.ts";

/** A host to ask for its programs, or with `port`, one program to dial at each of its addresses. */
export interface Seed {
  readonly host: string;
  readonly port?: number | undefined;
}

/** After this many queries without a reply, the TCP ports of a host are tried. */
const queriesBeforeGuess = 4;
const guessMs = 5_000;
const portsPerGroup = 4;
const groupCount = (meshPorts.last - meshPorts.first + 1) / portsPerGroup;

export class SeedAddress {
  readonly host: string;
  /** The program last found there. While it is connected, the address is not asked. */
  found: { readonly id: string; readonly port: number } | undefined;
  hasAnswered = false;
  unansweredCount = 0;
  /** The last system error. */
  why: string | undefined;
  #guessAtMs = Number.NEGATIVE_INFINITY;
  #guessCount = 0;

  constructor(host: string) {
    this.host = host;
  }

  /**
   * The TCP ports to try now. A query reaches only one program, which may be paused, and a firewall
   * may drop the reply. Members take the lowest free port, so the higher ones are tried round-robin.
   */
  takeGuesses(nowMs: number): number[] {
    if (isLoopback(this.host) || this.unansweredCount === 0) return [];
    const known = this.found === undefined ? [] : [this.found.port];
    if (this.unansweredCount < queriesBeforeGuess || nowMs < this.#guessAtMs) return known;
    this.#guessAtMs = nowMs + guessMs;
    const group = 1 + (this.#guessCount++ % (groupCount - 1));
    return [...known, ...portsOf(0), ...portsOf(group)];
  }
}

function portsOf(group: number): number[] {
  const first = meshPorts.first + group * portsPerGroup;
  return Array.from({ length: portsPerGroup }, (_, index) => first + index);
}

export class SeedState {
  readonly seed: Seed;
  /** Its number in queries and replies, from 1. */
  readonly tag: number;
  addresses: readonly SeedAddress[] = [];
  isResolving = false;
  /** Why the last lookup has failed. */
  why: string | undefined;

  constructor(seed: Seed, tag: number) {
    this.seed = seed;
    this.tag = tag;
  }

  /** A lookup without a result leaves the addresses as they are. @returns The new addresses. */
  resolved(hosts: readonly string[], why: string | undefined): SeedAddress[] {
    this.isResolving = false;
    this.why = why;
    if (hosts.length === 0) return [];
    const before = new Map(this.addresses.map((each) => [each.host, each]));
    const distinct = [...new Set(hosts)].slice(0, peersMax);
    this.addresses = distinct.map((host) => before.get(host) ?? new SeedAddress(host));
    return this.addresses.filter(({ host }) => !before.has(host));
  }

  /** The address whose query a reply from this host belongs to; undefined if no reply is due. */
  askedAt(host: string): SeedAddress | undefined {
    const { addresses } = this;
    const isAsked = (each: SeedAddress): boolean => each.unansweredCount > 0;
    // A host may reply from another of its addresses.
    const match = addresses.find((each) => each.host === host || addresses.length === 1);
    if (match !== undefined) return isAsked(match) ? match : undefined;
    // Its programs are dialled, but the reply proves nothing about any one address.
    return addresses.some(isAsked) ? new SeedAddress(host) : undefined;
  }
}
