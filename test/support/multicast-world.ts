/** MulticastWorld: a world of the ganglion suite on the loopback interface, with its own port. */
import assert from "node:assert/strict";
import { MulticastGanglion, type MulticastOptions } from "../../src/ganglion/multicast/index.ts";
import type { GanglionOptions } from "../../src/ganglion/options.ts";
import type { Capabilities, GanglionWorld } from "../../src/testing/ganglion-cases.ts";
import { turn, until } from "../../src/testing/until.ts";

/** A node is considered gone after 3.5 of these intervals. */
const heartbeatIntervalMs = 100;

/** Sent packets are in the sockets of this host at once, and are read within this many turns. */
const quietTurns = 4;

export class MulticastWorld implements GanglionWorld {
  readonly capabilities: Capabilities;
  readonly #options: MulticastOptions;
  readonly #nodes = new Set<MulticastGanglion>();
  readonly #vanished: MulticastGanglion[] = [];

  constructor(capabilities: Capabilities, port: number) {
    this.capabilities = capabilities;
    this.#options = {
      port,
      interface: "127.0.0.1",
      heartbeatIntervalMs,
      graceMs: 50,
      bitsPerSecond: 200_000_000,
      windowBytesMax: 4 * 1024 * 1024,
    };
  }

  async peer(options: GanglionOptions = {}): Promise<MulticastGanglion> {
    const node = new MulticastGanglion({ ...this.#options, ...options });
    await node.opened;
    this.#nodes.add(node);
    await this.#eachHearsAllOthers();
    return node;
  }

  /** Resolves when all messages have arrived, including those sent in response. */
  async settle(): Promise<void> {
    for (let quiet = 0; quiet < quietTurns; ) {
      const before = this.#counts();
      await turn();
      quiet = this.#isQuiet() && this.#counts() === before ? quiet + 1 : 0;
    }
  }

  /** Closes the sockets of a node, without notice to the others. */
  async vanish(node: MulticastGanglion): Promise<void> {
    assert.ok(this.#nodes.delete(node), "no such peer");
    this.#vanished.push(node);
    await node.node?.close({ lingerMs: 0, graceMs: 0 });
    await this.#eachHearsAllOthers();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#nodes, ...this.#vanished].map((node) => node.close()));
  }

  async #eachHearsAllOthers(): Promise<void> {
    await until("each hears all others", () =>
      [...this.#nodes].every(({ peers }) => {
        return peers.length === this.#nodes.size - 1 && peers.every(({ voter }) => voter);
      }),
    );
  }

  /** Whether all messages have arrived at every node that was present when they were sent. */
  #isQuiet(): boolean {
    if (![...this.#nodes].every((node) => node.isDrained)) return false;
    const channels = [...this.#nodes].flatMap(({ node }) => [...(node?.channels ?? [])]);
    return channels.every(
      (sender) =>
        sender.isIdle &&
        channels.every((each) => each.group !== sender.group || each.hasAllOf(sender) !== false),
    );
  }

  #counts(): string {
    return JSON.stringify([...this.#nodes].map((node) => node.stats()));
  }
}
