/** MeshWorld: a world of the ganglion suite in which each new peer has the others as seeds. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { MeshGanglion, type MeshOptions } from "../../src/ganglion/mesh/index.ts";
import type { GanglionOptions } from "../../src/ganglion/options.ts";
import type { Capabilities, GanglionWorld } from "../../src/testing/ganglion-cases.ts";
import { turn, until } from "../../src/testing/until.ts";

/** The options of a new mesh that stays on this machine, and meets no other test. */
export function ownMesh(): { name: string; interface: string; port: number } {
  return { name: randomUUID().slice(0, 23), interface: "127.0.0.1", port: 0 };
}

export class MeshWorld implements GanglionWorld {
  readonly capabilities: Capabilities;
  readonly #options: MeshOptions;
  readonly #nodes = new Set<MeshGanglion>();

  constructor(capabilities: Capabilities, groupKey?: Uint8Array) {
    this.capabilities = capabilities;
    this.#options = { ...ownMesh(), discovery: false, groupKey };
  }

  async peer(options: GanglionOptions = {}): Promise<MeshGanglion> {
    const others = [...this.#nodes];
    const peers = others.map(({ port }) => ({ host: "127.0.0.1", port }));
    const node = new MeshGanglion({ ...options, ...this.#options, peers });
    this.#nodes.add(node);
    await node.opened;
    await until("each is connected to all others", () =>
      [node, ...others].every(({ peerCount }) => peerCount === others.length),
    );
    // Ends the first second, in which a new member holds its messages back.
    await node.ready("dev.plexo.suite.Unused.json", { receivers: 0 });
    await Promise.all([node, ...others].map((each) => each.flush()));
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

  async vanish(node: MeshGanglion): Promise<void> {
    assert.ok(this.#nodes.delete(node), "no such peer");
    await node.close({ lingerMs: 0 });
    await until("the others have noticed", () =>
      [...this.#nodes].every(({ peerCount }) => peerCount === this.#nodes.size - 1),
    );
  }

  async close(): Promise<void> {
    await Promise.all([...this.#nodes].map((node) => node.close()));
  }

  #counts(): string {
    return JSON.stringify([...this.#nodes].map((node) => node.stats()));
  }
}
