/** NatsWorld: a world of the ganglion suite whose peers are clients of one server. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { type ConsumerInfo, jetstreamManager } from "@nats-io/jetstream";
import { connect, headers } from "@nats-io/transport-node";
import { NatsGanglion, type NatsOptions, type NatsStreamOptions } from "../../src/ganglion/nats.ts";
import type { GanglionOptions } from "../../src/ganglion/options.ts";
import type { Capabilities, GanglionWorld } from "../../src/testing/ganglion-cases.ts";
import { turn } from "../../src/testing/until.ts";
import type { NatsServer } from "./nats-server.ts";
import { Relay } from "./relay.ts";

/** The options for a world whose messages go through its own stream. */
export type WorldStream = Omit<NatsStreamOptions, "name">;

interface Member {
  readonly node: NatsGanglion;
  readonly relay: Relay;
}

const peersMax = 4;
let worldCount = 0;

export class NatsWorld implements GanglionWorld {
  readonly capabilities: Capabilities;
  readonly #options: NatsOptions;
  readonly #members = new Set<Member>();
  readonly #vanished: Member[] = [];
  // Opened before a case begins, so that the case does not seem to leave them open.
  readonly #stream: Promise<StreamView> | undefined;
  readonly #relays: Promise<Relay>[];

  constructor(server: NatsServer, capabilities: Capabilities, stream?: WorldStream) {
    this.capabilities = capabilities;
    const name = `world${worldCount++}`;
    this.#options = {
      prefix: name,
      retryMinMs: 10,
      retryMaxMs: 100,
      // Long messages, which fill the stream, are sent one at a time. Otherwise a full stream would not
      // keep their order.
      ...(stream && {
        stream: { ...stream, name },
        queue: { limit: 100 },
        sendHighWaterBytes: 16_384,
      }),
    };
    this.#stream = stream && openStream(server, name);
    this.#relays = Array.from({ length: peersMax }, async () => {
      const relay = await Relay.open();
      relay.target = { host: "127.0.0.1", port: server.port };
      return relay;
    });
  }

  /** Resolves when everything is open that the world needs before its first peer. */
  async opened(): Promise<this> {
    await Promise.all([this.#stream, ...this.#relays]);
    return this;
  }

  async peer(options: GanglionOptions = {}): Promise<NatsGanglion> {
    const relay = await this.#relays.pop();
    assert.ok(relay !== undefined, "more peers than this world has relays for");
    const servers = [`127.0.0.1:${relay.address.port}`];
    const node = new NatsGanglion({ ...this.#options, ...options, servers });
    await node.opened;
    this.#members.add({ node, relay });
    return node;
  }

  /**
   * Resolves when all messages have reached the server and then the peers, including those sent in
   * response.
   */
  async settle(): Promise<void> {
    let before: string;
    do {
      before = this.#counts();
      for (const _ of ["to the server", "from the server"]) {
        await Promise.all([...this.#members].map(({ node }) => node.flush()));
        await (await this.#stream)?.isTaken(this.#hasPeerLeft);
      }
      await turn();
    } while (this.#counts() !== before);
  }

  async vanish(node: NatsGanglion): Promise<void> {
    const member = [...this.#members].find((each) => each.node === node);
    assert.ok(member !== undefined, "no such peer");
    this.#members.delete(member);
    this.#vanished.push(member);
    member.relay.target = undefined;
    member.relay.cut();
  }

  async close(): Promise<void> {
    const members = [...this.#members, ...this.#vanished];
    await Promise.all(members.map(({ node }) => node.close({ lingerMs: 100 })));
    for (const { relay } of members) relay.close();
    for (const relay of this.#relays) (await relay).close();
    await (await this.#stream)?.remove();
  }

  get #hasPeerLeft(): boolean {
    return this.#vanished.length > 0 || [...this.#members].some(({ node }) => node["isClosing"]);
  }

  #counts(): string {
    return JSON.stringify([...this.#members].map(({ node }) => node.stats()));
  }
}

/** A stream, seen through a separate connection. */
interface StreamView {
  /** Resolves when all messages in the stream have been sent to their consumers. */
  isTaken(hasPeerLeft: boolean): Promise<void>;
  remove(): Promise<void>;
}

async function openStream(server: NatsServer, name: string): Promise<StreamView> {
  const connection = await connect({ servers: server.address });
  const { streams, consumers } = await jetstreamManager(connection);
  return {
    async isTaken(hasPeerLeft) {
      let pendingCount: number;
      do {
        const all = await consumers.list(name).next();
        // The server also keeps the position of consumers that have vanished. One that is being removed
        // may be null (nats-server 2.9.10).
        const present = all.filter((each: ConsumerInfo | null) => {
          if (each === null || each.name.startsWith("plexo-holds")) return false;
          // A present peer has no open request either, if nats-server 2.9 has silently ended it.
          return !hasPeerLeft || each.num_waiting > 0;
        });
        pendingCount = present.reduce((sum, { num_pending: count }) => sum + count, 0);
        if (pendingCount > 0) await sleep(20);
      } while (pendingCount > 0);
      // The stream answers this only after sending everything before it. It refuses the message itself,
      // which names another stream.
      const elsewhere = headers();
      elsewhere.set("Nats-Expected-Stream", "elsewhere");
      await connection.request(`${name}.settled`, "", { headers: elsewhere, timeout: 25_000 });
    },
    async remove() {
      await streams.delete(name);
      await connection.close();
    },
  };
}
