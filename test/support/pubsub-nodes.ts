/** PubSubNodes: opens the pub/sub nodes of a test, and closes them all at once. */
import type { Ganglion } from "../../src/core/ganglion.ts";
import type { Neuron } from "../../src/core/neuron.ts";
import type { Subscription } from "../../src/core/subscription.ts";
import { PubSubGanglion, type PubSubOptions } from "../../src/ganglion/pubsub/index.ts";
import type { StreamAddress } from "../../src/io/address.ts";
import { until } from "../../src/testing/until.ts";

export const anyPort: StreamAddress = { host: "127.0.0.1", port: 0 };

/** Reconnects quickly. */
const prompt = { retryMinMs: 1, retryMaxMs: 10 };

export class PubSubNodes {
  readonly #opened: { close(): unknown }[] = [];

  /** Opens a node that publishes, at a free port by default. */
  async publisher(options: PubSubOptions = {}): Promise<PubSubGanglion> {
    const node = this.keep(new PubSubGanglion({ bind: anyPort, ...prompt, ...options }));
    await node.opened;
    return node;
  }

  /**
   * Opens a node that only listens to these publishers. Resolves when it is connected to all of them.
   */
  async listener(
    publishers: readonly PubSubGanglion[],
    options: PubSubOptions = {},
  ): Promise<PubSubGanglion> {
    const peers = publishers.map(addressOf);
    const node = this.keep(new PubSubGanglion({ peers, ...prompt, ...options }));
    await until("it is connected", () => node.peerCount === peers.length);
    return node;
  }

  /** Closes `opened` together with the nodes, in reverse order of opening. */
  keep<C extends { close(): unknown }>(opened: C): C {
    this.#opened.push(opened);
    return opened;
  }

  async close(): Promise<void> {
    for (const each of this.#opened.splice(0).reverse()) await each.close();
  }
}

/** The address at which a node publishes. */
export function addressOf(node: Pick<PubSubGanglion, "name" | "address">): StreamAddress {
  if (node.address === undefined) throw new Error(`${node.name} publishes nowhere`);
  return node.address;
}

/** Collects the values of a neuron. Resolves when the publishers know the subscription. */
export async function collect<T>(
  ganglion: Pick<Ganglion, "react">,
  neuron: Neuron<T>,
): Promise<{ readonly values: readonly T[]; readonly subscription: Subscription }> {
  const values: T[] = [];
  const subscription = ganglion.react(neuron, (value) => void values.push(value));
  await subscription.ready;
  return { values, subscription };
}
