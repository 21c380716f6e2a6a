/** NatsWorld: a world of the ganglion suite whose peers are clients of one server. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { type ConsumerInfo, jetstreamManager } from "@nats-io/jetstream";
import { connect, headers } from "@nats-io/transport-node";
import { vi } from "vitest";
import {
  NatsGanglion,
  type NatsOptions,
  type NatsStreamOptions,
} from "../../src/brokers/nats/index.ts";
import { NatsLink } from "../../src/brokers/nats/link.ts";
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
  readonly link: NatsLink | undefined;
  readonly consumerNames: ReadonlySet<string>;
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

  constructor(
    server: NatsServer,
    capabilities: Capabilities,
    stream?: WorldStream,
    { delayMs = 0, ...options }: NatsOptions & { readonly delayMs?: number } = {},
  ) {
    this.capabilities = capabilities;
    const name = `world${worldCount++}`;
    this.#options = {
      ...options,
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
      relay.delayMs = delayMs;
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
    const consumerNames = consumerNamesAt(relay);
    // A ganglion with a stream subscribes at once, which reveals its link.
    const subscribe = vi.spyOn(NatsLink.prototype, "subscribe");
    let node: NatsGanglion;
    let link: NatsLink | undefined;
    try {
      node = new NatsGanglion({ ...this.#options, ...options, servers });
      [link] = subscribe.mock.contexts;
    } finally {
      subscribe.mockRestore();
    }
    assert.ok(link !== undefined || this.#stream === undefined, "the ganglion has no link");
    await node.opened;
    this.#members.add({ node, relay, link, consumerNames });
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
        await (await this.#stream)?.isTaken((name) => this.#isPresent(name));
      }
      // With a stream, `flush` makes no round trip, so a peer may not have read what the server has sent.
      if (this.#stream !== undefined) await Promise.all([...this.#members].map(roundTrip));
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

  /** The server also keeps the consumers of peers that have left. */
  #isPresent(consumerName: string): boolean {
    return [...this.#members].some(
      ({ node, consumerNames }) => consumerNames.has(consumerName) && !node["isClosing"],
    );
  }

  #counts(): string {
    return JSON.stringify([...this.#members].map(({ node }) => node.stats()));
  }
}

async function roundTrip({ link }: Member): Promise<void> {
  // It fails if the peer closes meanwhile.
  if (link?.isConnected) await link.connection?.flush().catch(() => {});
}

/** Collects the names of a peer's consumers from the server's replies. */
function consumerNamesAt(relay: Relay): ReadonlySet<string> {
  const names = new Set<string>();
  relay.connected = (socket) => {
    let text = "";
    socket.on("data", (chunk: Buffer) => {
      text = text.slice(-256) + chunk.toString("latin1");
      for (const [, name = ""] of text.matchAll(/"durable_name": ?"([^"]+)"/g)) names.add(name);
    });
  };
  return names;
}

/** A stream, seen through a separate connection. */
interface StreamView {
  /** Resolves when all messages in the stream have been sent to their consumers. */
  isTaken(isPresent: (consumerName: string) => boolean): Promise<void>;
  remove(): Promise<void>;
}

async function openStream(server: NatsServer, name: string): Promise<StreamView> {
  const connection = await connect({ servers: server.address });
  const { streams, consumers } = await jetstreamManager(connection);
  // `num_pending` would not do, because the server raises it only after it has confirmed a message.
  const isBehind = async ({ config, delivered }: ConsumerInfo): Promise<boolean> => {
    const last = await streams.getMessage(name, { last_by_subj: config.filter_subject || ">" });
    return last !== null && last.seq > delivered.stream_seq;
  };
  return {
    async isTaken(isPresent) {
      while (true) {
        const all = await consumers.list(name).next();
        // A consumer that is being removed may be null (nats-server 2.9.10).
        const present = all.filter(
          (each: ConsumerInfo | null) =>
            each !== null && !each.name.startsWith("plexo-holds") && isPresent(each.name),
        );
        if (!(await Promise.all(present.map(isBehind))).includes(true)) break;
        await sleep(20);
      }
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
