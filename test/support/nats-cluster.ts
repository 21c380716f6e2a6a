/** NatsCluster: a cluster of three servers with JetStream. */
import { jetstreamManager, type StreamInfo } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import { turn } from "../../src/testing/until.ts";
import { freePort } from "./free-port.ts";
import type { NatsServer, NatsServerOptions } from "./nats-server.ts";

type Led = Pick<StreamInfo, "cluster">;

const names = ["one", "two", "three"] as const;

export class NatsCluster implements AsyncDisposable {
  readonly #servers: ReadonlyMap<string, NatsServer>;

  private constructor(servers: ReadonlyMap<string, NatsServer>) {
    this.#servers = servers;
  }

  /** Resolves when the cluster has agreed on a leader. */
  static async start(
    startServer: (options: NatsServerOptions) => Promise<NatsServer>,
  ): Promise<NatsCluster> {
    const ports: number[] = [];
    for (const _ of names) ports.push(await freePort());
    const routes = ports.map((port) => `"nats://127.0.0.1:${port}"`).join(", ");
    const started = names.map(async (name, index) => {
      const cluster = `cluster { name: plexo, listen: "127.0.0.1:${ports[index]}", routes: [${routes}] }`;
      const configuration = `server_name: ${name}\n${cluster}`;
      return [name, await startServer({ jetstream: true, configuration })] as const;
    });
    const servers = new Map(await Promise.all(started));
    await untilAgreed([...servers.values()]);
    return new NatsCluster(servers);
  }

  get addresses(): readonly string[] {
    return [...this.#servers.values()].map(({ address }) => address);
  }

  /** The port of one of the servers. */
  get port(): number {
    const [server] = this.#servers.values();
    return server?.port ?? 0;
  }

  /**
   * Finds the server that leads a stream or a consumer.
   * @param look Requests the current information about it.
   */
  async leaderOf(look: () => Promise<Led | undefined>): Promise<NatsServer> {
    for (;;) {
      const leader = this.#servers.get((await look())?.cluster?.leader ?? "");
      if (leader !== undefined) return leader;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.#servers.values()) await server[Symbol.asyncDispose]();
  }
}

/** Resolves when a stream can be replicated on all servers. */
async function untilAgreed(servers: readonly NatsServer[]): Promise<void> {
  const connection = await connect({ servers: servers.map(({ address }) => address) });
  const { streams } = await jetstreamManager(connection, { checkAPI: false });
  const name = "probe";
  for (;;) {
    try {
      await streams.add({ name, subjects: [name], num_replicas: servers.length });
      break;
    } catch {
      // There is no leader yet, or it does not know all servers.
      await turn();
    }
  }
  await streams.delete(name);
  await connection.close();
}
