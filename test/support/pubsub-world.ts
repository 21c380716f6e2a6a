/** PubSubWorld: a world of the ganglion suite in which each peer listens to all others. */
import assert from "node:assert/strict";
import type { GanglionOptions } from "../../src/ganglion/options.ts";
import { type Curve, PubSubGanglion } from "../../src/ganglion/pubsub/index.ts";
import type { Capabilities, GanglionWorld } from "../../src/testing/ganglion-cases.ts";
import { turn, until } from "../../src/testing/until.ts";
import { Relay } from "./relay.ts";
import { SocketFolder } from "./socket-folder.ts";

/** The connection over which `listener` receives the messages of `publisher`. */
interface Wire {
  readonly listener: PubSubGanglion;
  readonly publisher: PubSubGanglion;
  readonly relay: Relay;
}

/** Four peers need two for each pair of them. */
const wiresMax = 12;

const promptly = { retryMinMs: 1, retryMaxMs: 10 };

export class PubSubWorld implements GanglionWorld {
  readonly capabilities: Capabilities;
  readonly #safety: { readonly curve?: Curve };
  readonly #nodes = new Set<PubSubGanglion>();
  readonly #vanished: PubSubGanglion[] = [];
  readonly #wires: Wire[] = [];
  // Opened before a case begins, so that the case does not seem to leave them open.
  readonly #relays: Promise<Relay>[];
  /** The folder of the socket files; undefined for TCP. */
  readonly #folder: SocketFolder | undefined;
  #nodeCount = 0;

  constructor(
    capabilities: Capabilities,
    over: "tcp" | "ipc" = "tcp",
    safety: { readonly curve?: Curve } = {},
  ) {
    this.#safety = safety;
    this.capabilities = capabilities;
    const folder = over === "ipc" ? new SocketFolder() : undefined;
    this.#folder = folder;
    this.#relays = Array.from({ length: wiresMax }, (_, index) =>
      Relay.open(folder?.at(`relay${index}.sock`).path),
    );
  }

  async peer(options: GanglionOptions = {}): Promise<PubSubGanglion> {
    const file = `node${this.#nodeCount++}.sock`;
    const bind = this.#folder?.at(file) ?? { host: "127.0.0.1", port: 0 };
    const node = new PubSubGanglion({ ...options, bind, ...promptly, ...this.#safety });
    await node.opened;
    for (const other of this.#nodes) {
      await this.#join(other, node);
      await this.#join(node, other);
    }
    this.#nodes.add(node);
    await until("each listens to all others", () =>
      [...this.#nodes].every((each) => this.#isJoined(each)),
    );
    return node;
  }

  /** Resolves when all messages have arrived, including those sent in response. */
  async settle(): Promise<void> {
    let before: string;
    do {
      before = this.#counts();
      await Promise.all([...this.#nodes].map((node) => node.flush()));
      await turn();
    } while (this.#counts() !== before);
  }

  async vanish(node: PubSubGanglion): Promise<void> {
    assert.ok(this.#nodes.delete(node), "no such peer");
    this.#vanished.push(node);
    for (const { listener, publisher, relay } of this.#wires) {
      if (listener !== node && publisher !== node) continue;
      relay.target = undefined;
      relay.cut();
    }
    await until("the others have noticed", () =>
      [...this.#nodes].every((each) => this.#isJoined(each)),
    );
  }

  async close(): Promise<void> {
    await Promise.all([...this.#nodes, ...this.#vanished].map((node) => node.close()));
    for (const { relay } of this.#wires) relay.close();
    for (const relay of this.#relays) (await relay).close();
    this.#folder?.remove();
  }

  async #join(listener: PubSubGanglion, publisher: PubSubGanglion): Promise<void> {
    const relay = await this.#relays.pop();
    assert.ok(relay !== undefined, "more peers than this world has wires for");
    assert.ok(publisher.address !== undefined);
    relay.target = publisher.address;
    listener.addPeer(relay.address);
    this.#wires.push({ listener, publisher, relay });
  }

  /** Whether a node is connected to all other nodes, and to no vanished one. */
  #isJoined(node: PubSubGanglion): boolean {
    return node.peerCount === this.#nodes.size - 1;
  }

  #counts(): string {
    return JSON.stringify([...this.#nodes].map((node) => node.stats()));
  }
}
