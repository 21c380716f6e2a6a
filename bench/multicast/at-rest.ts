/** Measures what a multicast node sends while no program sends messages. */
import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Plexus } from "plexo";
import { MulticastGanglion } from "plexo/multicast";
import { freePort } from "../../test/support/free-port.ts";
import type { Section } from "../report.ts";
import { type Figure, summary } from "../side-by-side.ts";
import { neuronsOf } from "./job.ts";

interface Network {
  readonly nodes: number;
  readonly types: number;
}

export interface Traffic {
  packets: number;
  bytes: number;
}

/** The headers of UDP and IPv4 in each packet. */
const headerBytes = 28;

export interface Times {
  /** The time between the last message and the start of the count. */
  readonly settleMs: number;
  readonly countMs: number;
}

export async function atRestSections(
  made: string,
  { settleMs, countMs }: Times,
): Promise<readonly Section[]> {
  const networks: readonly Network[] = [
    { nodes: 2, types: 0 },
    { nodes: 10, types: 0 },
    { nodes: 2, types: 50 },
    { nodes: 10, types: 50 },
  ];
  const open = await Promise.all(networks.map(openNetwork));
  // One plexus after the other, because all of them share this process.
  for (const [index, network] of networks.entries())
    await useAll(open[index]?.plexuses ?? [], network);
  await sleep(settleMs);
  const counted = await Promise.all(open.map(({ port }) => count(port, countMs)));
  await Promise.all(open.flatMap(({ plexuses }) => plexuses.map((plexus) => plexus.close())));
  const section = (unit: keyof Traffic): Section => ({
    title: `Multicast at rest, ${unit}`,
    how: `${made} What each node sends in a network where every node has sent every type and listens to it, counted for ${countMs / 1_000} s from ${settleMs / 1_000} s after the last message. The range is that of the nodes.${unit === "bytes" ? " Including UDP and IP headers." : ""}`,
    unit: `${unit}/s`,
    higherIsBetter: false,
    figures: new Map(
      networks.map((network, index) => figureOf(network, counted[index] ?? [], unit)),
    ),
    targets: [],
  });
  return [section("packets"), section("bytes")];

  function figureOf(
    { nodes, types }: Network,
    traffic: readonly Traffic[],
    unit: keyof Traffic,
  ): [string, Figure] {
    const name = `${nodes} nodes, ${types} types`;
    const perSecond = traffic.map((each) => (each[unit] * 1_000) / countMs);
    return [name, summary(name, perSecond)];
  }
}

interface OpenNetwork {
  readonly port: number;
  readonly plexuses: readonly Plexus[];
}

async function openNetwork({ nodes }: Network): Promise<OpenNetwork> {
  const port = await freePort();
  const plexuses = Array.from({ length: nodes }, () => {
    return new Plexus({ ganglia: [new MulticastGanglion({ interface: "127.0.0.1", port })] });
  });
  return { port, plexuses };
}

async function useAll(plexuses: readonly Plexus[], network: Network): Promise<void> {
  const neurons = neuronsOf(network);
  for (const plexus of plexuses) for (const neuron of neurons) plexus.reactRaw(neuron, () => {});
  const receivers = network.nodes - 1;
  for (const plexus of plexuses) {
    await Promise.all(neurons.map((neuron) => plexus.ready(neuron, { receivers })));
    for (const neuron of neurons) await plexus.transmitRaw(neuron, new Uint8Array(1));
  }
}

/**
 * Counts the packets of a network. On Linux, a socket that has joined no group still receives the
 * packets of all groups that other programs on the host have joined.
 * @returns The traffic of each node; nodes are told apart by the port from which they send.
 */
export async function count(port: number, countMs: number): Promise<Traffic[]> {
  const nodes = new Map<number, Traffic>();
  const socket: Socket = createSocket({ type: "udp4", reuseAddr: true });
  socket.on("message", ({ length }, from) => {
    const traffic = nodes.get(from.port) ?? { packets: 0, bytes: 0 };
    nodes.set(from.port, traffic);
    traffic.packets += 1;
    traffic.bytes += length + headerBytes;
  });
  socket.bind(port);
  await once(socket, "listening");
  await sleep(countMs);
  socket.close();
  return [...nodes.values()];
}
