/** Stage: the programs of one scene on this machine: plexuses, and what connects them. */
import { setTimeout as passed } from "node:timers/promises";
import { freePort } from "../../../support/free-port.ts";
import type { Peer } from "../peer.ts";
import { Program } from "../program.ts";
import { Stopwatch } from "./stopwatch.ts";

/** One network of a plexus: the URL of the ganglion, and for plexo also its other options. */
export interface Network {
  readonly url: string;
  readonly [option: string]: unknown;
}

/** A connection between two plexuses: the network of each. */
export type Link = readonly [Network, Network];

const probeIntervalMs = 20;
/** The shortest pause in forwarding. A storm is over when nothing has arrived for this time. */
const quietMs = 1_000;
const quietMsMax = 60_000;

export class Stage implements AsyncDisposable {
  readonly #peers: readonly Peer[];
  readonly #programs: Program[] = [];
  /** The number of senders that are heard in a network, by its URL. */
  readonly #heard = new Map<string, number>();
  /** The number of senders that each plexus hears in all its networks. */
  readonly #plexuses = new Map<Program, number>();
  #probeRound = 0;

  constructor(peers: readonly Peer[]) {
    this.#peers = peers;
  }

  /** A pair. The first end listens. */
  async pair(): Promise<Link> {
    const url = `pair://${await address()}`;
    return [this.#network(`${url}?bind`, 1), this.#network(url, 1)];
  }

  /** Two pub/sub networks that publish to each other. */
  async pubsub(): Promise<Link> {
    const [one, other] = [await address(), await address()];
    return [
      this.#network(`pubsub://${one}?peers=${other}`, 1),
      this.#network(`pubsub://${other}?peers=${one}`, 1),
    ];
  }

  /** Three pub/sub networks. The first one hears the other two, which hear nobody. */
  async pubsubWithThird(): Promise<readonly [...Link, third: Network]> {
    const [one, other, third] = [await address(), await address(), await address()];
    return [
      this.#network(`pubsub://${one}?peers=${other},${third}`, 2),
      this.#network(`pubsub://${other}`, 0),
      this.#network(`pubsub://${third}`, 0),
    ];
  }

  /**
   * Two pub/sub networks, connected by a proxy of libzmq, which also returns each message to its
   * sender.
   */
  async proxied(): Promise<Link> {
    const [proxy, one, other] = [await address(), await address(), await address()];
    await this.#start("pyzmq", "proxy", [proxy, one, other]);
    // Each one also hears itself.
    return [
      this.#network(`pubsub://${one}?peers=${proxy}`, 2),
      this.#network(`pubsub://${other}?peers=${proxy}`, 2),
    ];
  }

  /** Starts a plexus. Resolves when it listens. */
  async plexus(name: Peer["name"], ...networks: readonly Network[]): Promise<Program> {
    const texts = networks.map((network) => JSON.stringify(network));
    const program = await this.#start(name, "plexus", texts);
    const heard = networks.map(({ url }) => this.#heard.get(url) ?? 0);
    this.#plexuses.set(
      program,
      heard.reduce((sum, count) => sum + count, 0),
    );
    return program;
  }

  /** Resolves when each plexus has received a new probe from each of its peers. */
  async joined(): Promise<void> {
    const round = ++this.#probeRound;
    const probe = (): void => {
      for (const [index, program] of [...this.#plexuses.keys()].entries()) {
        program.tell({ probe: `${round} ${index}` });
      }
    };
    probe();
    const timer = setInterval(probe, probeIntervalMs);
    try {
      for (const [program, count] of this.#plexuses) await program.probedFrom(round * count);
    } finally {
      clearInterval(timer);
    }
  }

  /**
   * Resolves when no more messages arrive anywhere. Silence alone does not prove that, because a program
   * may be waiting for a CPU. So probes follow it, which queue behind all messages in flight. A second
   * round covers the messages that a plexus was about to forward.
   */
  async quiet(): Promise<void> {
    const sinceMs = performance.now();
    const endsMs = sinceMs + quietMsMax;
    for (;;) {
      const { lastArrivalMs } = this;
      await passed(Math.max(0, Math.max(sinceMs, lastArrivalMs) + quietMs - performance.now()));
      if (this.lastArrivalMs === lastArrivalMs) await this.joined();
      if (this.lastArrivalMs === lastArrivalMs) await this.joined();
      if (this.lastArrivalMs === lastArrivalMs) return;
      if (performance.now() > endsMs) throw new Error(`messages arrive for ${quietMsMax} ms`);
    }
  }

  /** Starts to measure the time that the plexuses need. */
  stopwatch(): Stopwatch {
    return new Stopwatch([...this.#plexuses.keys()].flatMap(({ processId }) => processId ?? []));
  }

  /** When the last message arrived, by `performance.now()`. */
  get lastArrivalMs(): number {
    return Math.max(...[...this.#plexuses.keys()].map((program) => program.lastArrivalMs));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const program of this.#programs) await program[Symbol.asyncDispose]();
  }

  #network(url: string, heardCount: number): Network {
    this.#heard.set(url, heardCount);
    return { url };
  }

  async #start(
    name: Peer["name"],
    programName: "plexus" | "proxy",
    args: readonly string[],
  ): Promise<Program> {
    const peer = this.#peers.find((each) => each.name === name);
    if (peer === undefined) throw new Error(`${name} is not set up`);
    const [file, ...before] = peer.command(programName);
    const program = new Program(`${name}, the ${programName},`, [file, ...before, ...args]);
    this.#programs.push(program);
    await program.listening();
    return program;
  }
}

async function address(): Promise<string> {
  return `127.0.0.1:${await freePort()}`;
}
