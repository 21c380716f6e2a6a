/** MosquittoWorld: a world of the ganglion suite whose peers are clients of one broker. */
import assert from "node:assert/strict";
import { MqttGanglion, type MqttOptions } from "../../src/brokers/mqtt/index.ts";
import type { GanglionOptions } from "../../src/ganglion/options.ts";
import type { Capabilities, GanglionWorld } from "../../src/testing/ganglion-cases.ts";
import { turn } from "../../src/testing/until.ts";
import type { Mosquitto } from "./mosquitto.ts";
import { Relay } from "./relay.ts";

const peersMax = 4;
let worldCount = 0;

export class MosquittoWorld implements GanglionWorld {
  readonly capabilities: Capabilities;
  readonly #options: MqttOptions;
  readonly #relays: readonly Relay[];
  readonly #nodes: MqttGanglion[] = [];
  readonly #present = new Set<MqttGanglion>();

  private constructor(capabilities: Capabilities, options: MqttOptions, relays: readonly Relay[]) {
    this.capabilities = capabilities;
    this.#options = { prefix: `world${worldCount++}`, ...options, retryMinMs: 10, retryMaxMs: 100 };
    this.#relays = relays;
  }

  /** Opens the relays before a case begins, so that the case does not seem to leave them open. */
  static async open(
    { port }: Pick<Mosquitto, "port">,
    capabilities: Capabilities,
    qos: 0 | 1,
    { delayMs = 0, ...options }: MqttOptions & { readonly delayMs?: number } = {},
  ): Promise<MosquittoWorld> {
    const relays = await Promise.all(Array.from({ length: peersMax }, () => Relay.open()));
    for (const relay of relays)
      Object.assign(relay, { target: { host: "127.0.0.1", port }, delayMs });
    return new MosquittoWorld(capabilities, { qos, ...options }, relays);
  }

  async peer(options: GanglionOptions = {}): Promise<MqttGanglion> {
    const relay = this.#relays[this.#nodes.length];
    assert.ok(relay !== undefined, "more peers than this world has relays for");
    const node = new MqttGanglion({ ...this.#options, ...options, port: relay.address.port });
    this.#nodes.push(node);
    await node.opened;
    this.#present.add(node);
    return node;
  }

  /** Resolves when all messages have reached the broker and then the peers, including responses. */
  async settle(): Promise<void> {
    const counts = (): string => JSON.stringify([...this.#present].map((node) => node.stats()));
    let before: string;
    do {
      before = counts();
      for (const _ of ["to the broker", "from the broker"]) {
        await Promise.all([...this.#present].map((node) => node.flush()));
      }
      await turn();
    } while (counts() !== before);
  }

  async vanish(node: MqttGanglion): Promise<void> {
    const relay = this.#relays[this.#nodes.indexOf(node)];
    assert.ok(relay !== undefined, "no such peer");
    this.#present.delete(node);
    relay.target = undefined;
    relay.cut();
  }

  async close(): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.close({ lingerMs: 100 })));
    for (const relay of this.#relays) relay.close();
  }
}
