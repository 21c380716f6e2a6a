/** The transports of the keeper and the newcomer, over loopback. */
import type { Ganglion } from "plexo";
import { freePort } from "../../test/support/free-port.ts";

/** Opens the transports of the two programs. */
export interface Link {
  listen(port: number): Promise<{ readonly ganglion: Ganglion; readonly port: number }>;
  connect(port: number): Ganglion;
}

const host = "127.0.0.1";

export async function pairLink(): Promise<Link> {
  const { PairGanglion } = await import("plexo/pair");
  return {
    async listen(port) {
      const ganglion = new PairGanglion({ bind: { host, port } });
      await ganglion.opened;
      return { ganglion, port: portOf(ganglion.address) };
    },
    connect: (port) => new PairGanglion({ connect: { host, port } }),
  };
}

export async function pubSubLink(): Promise<Link> {
  const { PubSubGanglion } = await import("plexo/pubsub");
  return {
    async listen(port) {
      const ganglion = new PubSubGanglion({ bind: { host, port } });
      await ganglion.opened;
      return { ganglion, port: portOf(ganglion.address) };
    },
    connect: (port) => new PubSubGanglion({ peers: [{ host, port }] }),
  };
}

export async function multicastLink(): Promise<Link> {
  const { MulticastGanglion } = await import("plexo/multicast");
  const connect = (port: number) => new MulticastGanglion({ interface: host, port });
  return {
    async listen() {
      // Each run has a network of its own.
      const port = await freePort();
      const ganglion = connect(port);
      await ganglion.opened;
      return { ganglion, port };
    },
    connect,
  };
}

export async function natsLink(): Promise<Link> {
  const { NatsGanglion } = await import("plexo/nats");
  const connect = (port: number) => new NatsGanglion({ servers: [`${host}:${port}`] });
  return {
    async listen(port) {
      const ganglion = connect(port);
      await ganglion.opened;
      return { ganglion, port };
    },
    connect,
  };
}

function portOf(address: object | undefined): number {
  // "as": the ganglion was bound to a TCP port.
  return (address as { readonly port: number }).port;
}
