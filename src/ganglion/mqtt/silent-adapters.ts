/**
 * Finds discovery adapters of plexo 0.3, which do not announce themselves, by the values that they
 * keep. They would deliver a reading on its type's own topic in addition to their own.
 */

import type { Neuron } from "../../core/neuron.ts";
import { decodeKeptMessage, isFollow } from "../../protocol/kept/control-codec.ts";
import type { AdapterPeers } from "./adapter-peers.ts";
import type { DeviceHost } from "./devices.ts";

export class SilentAdapters {
  readonly #host: DeviceHost;
  readonly #peers: AdapterPeers;
  readonly #neurons: readonly Neuron[];
  /** Never reset, because such an adapter does not say when it ends. */
  #isFound = false;

  constructor(host: DeviceHost, peers: AdapterPeers, neurons: readonly Neuron[]) {
    this.#neurons = neurons;
    this.#host = host;
    this.#peers = peers;
  }

  reads(topic: string): boolean {
    return this.#isFound && this.#neurons.some(({ name }) => name === topic);
  }

  /** Makes those that run already send their values. One that starts later asks who follows. */
  probe(): void {
    for (const neuron of this.#isFound ? [] : this.#neurons) {
      try {
        const state = this.#host.sender.state(neuron);
        const close = (): void => state.close();
        state.ready.then(close, close);
      } catch {
        // The plexus has closed, or its filters exclude the type.
      }
    }
  }

  /** @throws {PeerError} if the control message is malformed. */
  receive(control: Uint8Array, topic: string): void {
    if (this.#isFound || isFollow(control)) return;
    if (!this.#neurons.some(({ name }) => name === topic)) return;
    const said = decodeKeptMessage(control);
    if (said?.kind !== "told" && !(said?.kind === "beat" && said.seeks)) return;
    if (said.hops > 0 || said.from === this.#host.sender.id || this.#peers.has(said.from)) return;
    this.#isFound = true;
    const message = `plexus ${said.from} also publishes ${topic}, probably as an adapter of plexo 0.3; until this adapter restarts, plexo 0.3 gets none of its readings, so that none arrives twice`;
    this.#host.report({ kind: "readings-withheld", topic, message });
  }
}
