/** PairWorld: a world of the ganglion suite in which two peers are joined by a pair. */
import assert from "node:assert/strict";
import type { GanglionOptions } from "../../src/ganglion/options.ts";
import { type Curve, PairGanglion } from "../../src/ganglion/pair/index.ts";
import type { Capabilities, GanglionWorld } from "../../src/testing/ganglion-cases.ts";
import { turn, until } from "../../src/testing/until.ts";
import { Relay } from "./relay.ts";
import { SocketFolder } from "./socket-folder.ts";

type Role = "binder" | "connector";

const promptly = { retryMinMs: 1, retryMaxMs: 10 };

/** A tenth of the default, because many cases fill the queue with large messages. */
const queue = { limit: 100 };

export class PairWorld implements GanglionWorld {
  readonly capabilities: Capabilities;
  readonly #safety: { readonly curve?: Curve };
  /** The folder of the socket files; undefined for TCP. */
  readonly #folder: SocketFolder | undefined;
  readonly #relay: Promise<Relay>;
  readonly #places = new Map<Role, PairGanglion>();
  // Further pairs, when both places are taken, and pairs that have vanished.
  readonly #others: PairGanglion[] = [];

  constructor(
    capabilities: Capabilities,
    over: "tcp" | "ipc" = "tcp",
    safety: { readonly curve?: Curve } = {},
  ) {
    this.#safety = safety;
    this.capabilities = capabilities;
    this.#folder = over === "ipc" ? new SocketFolder() : undefined;
    this.#relay = Relay.open(this.#folder?.at("relay.sock").path);
  }

  async peer(options: GanglionOptions = {}): Promise<PairGanglion> {
    const role = this.#places.has("binder") ? "connector" : "binder";
    const pair = await this.#open(role, options);
    if (this.#places.has(role)) {
      this.#others.push(pair);
      return pair;
    }
    this.#places.set(role, pair);
    await this.#joined();
    return pair;
  }

  /** Resolves when all messages have arrived, including those sent in response. */
  async settle(): Promise<void> {
    let before: string;
    do {
      before = this.#counts();
      if (this.#places.size === 2) {
        await Promise.all([...this.#places.values()].map((pair) => pair.flush()));
      }
      await turn();
    } while (this.#counts() !== before);
  }

  async vanish(peer: PairGanglion): Promise<void> {
    const role = [...this.#places.keys()].find((each) => this.#places.get(each) === peer);
    assert.ok(role !== undefined, "no such peer");
    this.#places.delete(role);
    this.#others.push(peer);
    const relay = await this.#relay;
    relay.target = undefined;
    relay.cut();
    for (const pair of this.#places.values()) await until("it is alone", () => isAlone(pair));
    const [binder] = this.#places.values();
    if (role === "connector") relay.target = binder?.address;
  }

  async close(): Promise<void> {
    const pairs = [...this.#places.values(), ...this.#others];
    await Promise.all(pairs.map((pair) => pair.close()));
    (await this.#relay).close();
    this.#folder?.remove();
  }

  async #open(role: Role, options: GanglionOptions): Promise<PairGanglion> {
    const relay = await this.#relay;
    // The socket file of a vanished pair still exists.
    const name = `pair-${this.#others.length}.sock`;
    const place = this.#folder?.at(name) ?? { host: "127.0.0.1", port: 0 };
    const address = role === "binder" ? { bind: place } : { connect: relay.address };
    const pair = new PairGanglion({ ...options, ...address, ...promptly, queue, ...this.#safety });
    await pair.opened;
    if (role === "binder") relay.target = pair.address;
    return pair;
  }

  async #joined(): Promise<void> {
    if (this.#places.size < 2) return;
    await until("both have their peer", () => ![...this.#places.values()].some(isAlone));
  }

  #counts(): string {
    return JSON.stringify([...this.#places.values()].map((pair) => pair.stats()));
  }
}

function isAlone(pair: PairGanglion): boolean {
  return pair.peerCount === 0;
}
