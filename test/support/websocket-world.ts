/** WebSocketWorld: a world of the ganglion suite with one WebSocket server and its clients. */
import assert from "node:assert/strict";
import type { GanglionOptions } from "../../src/ganglion/options.ts";
import { WebSocketGanglion } from "../../src/ganglion/websocket/index.ts";
import { WebSocketServerGanglion } from "../../src/ganglion/websocket/server.ts";
import { Plexus } from "../../src/plexus/plexus.ts";
import type { Capabilities, GanglionWorld } from "../../src/testing/ganglion-cases.ts";
import { turn, until } from "../../src/testing/until.ts";
import { Relay } from "./relay.ts";

type Peer = WebSocketGanglion | WebSocketServerGanglion;

/** `server first`: the first peer is the server. `clients only`: the server only relays. */
export type Topology = "server first" | "clients only";

const clientsMax = 4;
const bind = { host: "127.0.0.1", port: 0 };
const promptly = { retryMinMs: 1, retryMaxMs: 10 };

export class WebSocketWorld implements GanglionWorld {
  readonly capabilities: Capabilities;
  readonly #relays: readonly Relay[];
  readonly #clients: WebSocketGanglion[] = [];
  readonly #servers: WebSocketServerGanglion[] = [];
  readonly #present = new Set<Peer>();
  #server: WebSocketServerGanglion | undefined;
  #hub: Plexus | undefined;

  private constructor(capabilities: Capabilities, relays: readonly Relay[]) {
    this.capabilities = capabilities;
    this.#relays = relays;
  }

  /** Opens what is no peer before a case begins, so that the case does not seem to leave it open. */
  static async open(capabilities: Capabilities, topology: Topology): Promise<WebSocketWorld> {
    const relays = await Promise.all(Array.from({ length: clientsMax }, () => Relay.open()));
    const world = new WebSocketWorld(capabilities, relays);
    if (topology === "clients only") {
      // State and requests pass through the server's plexus.
      world.#hub = new Plexus({ ganglia: [await world.#serve({})] });
      world.#hub.on("incident", () => {});
    }
    return world;
  }

  async peer(options: GanglionOptions = {}): Promise<Peer> {
    const peer = await (this.#server === undefined ? this.#serve(options) : this.#connect(options));
    await until("all clients are connected", () => this.#open.every(isConnected));
    return peer;
  }

  /** Resolves when all messages have reached the server and then its clients, including responses. */
  async settle(): Promise<void> {
    const counts = (): string => JSON.stringify(this.#open.map((peer) => peer.stats()));
    let before: string;
    do {
      before = counts();
      const clients = this.#open.filter((peer) => peer !== this.#server && isConnected(peer));
      await Promise.all(clients.map((client) => client.flush()));
      await this.#server?.flush();
      await turn();
    } while (counts() !== before);
  }

  async vanish(peer: Peer): Promise<void> {
    assert.ok(this.#present.delete(peer), "no such peer");
    if (peer === this.#server) this.#server = undefined;
    for (const [index, client] of this.#clients.entries()) {
      const relay = this.#relays[index];
      if (relay === undefined || (client !== peer && this.#server !== undefined)) continue;
      relay.target = undefined;
      relay.cut();
    }
    await until("the others have noticed", () =>
      this.#server === undefined
        ? !this.#open.some(isConnected)
        : this.#server.clients.length === this.#open.length - 1,
    );
  }

  async close(): Promise<void> {
    const peers = [...this.#clients, ...this.#servers];
    await Promise.all(peers.map((peer) => peer.close({ lingerMs: 100 })));
    await this.#hub?.close();
    for (const relay of this.#relays) relay.close();
  }

  get #open(): Peer[] {
    return [...this.#present].filter((peer) => !isClosed(peer));
  }

  async #serve(options: GanglionOptions): Promise<Peer> {
    const server = new WebSocketServerGanglion({ ...options, bind });
    this.#servers.push(server);
    await server.opened;
    this.#server = server;
    this.#present.add(server);
    for (const [index, relay] of this.#relays.entries()) {
      const client = this.#clients[index];
      if (client === undefined || this.#present.has(client)) relay.target = server.address;
    }
    return server;
  }

  async #connect(options: GanglionOptions): Promise<Peer> {
    const relay = this.#relays[this.#clients.length];
    assert.ok(relay !== undefined, "more clients than this world has relays for");
    const url = `ws://127.0.0.1:${relay.address.port}`;
    const client = new WebSocketGanglion({ ...options, ...promptly, url });
    this.#clients.push(client);
    await client.opened;
    this.#present.add(client);
    return client;
  }
}

function isClosed(peer: Peer): boolean {
  return peer instanceof WebSocketGanglion && peer.status.getSnapshot().state === "closed";
}

function isConnected(peer: Peer): boolean {
  return !(peer instanceof WebSocketGanglion) || peer.status.getSnapshot().state === "connected";
}
