import { createSocket } from "node:dgram";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";

/**
 * Counts the packets of a network. On Linux, a socket that has joined no group still receives the
 * packets of all groups that other programs on the host have joined.
 * @returns The count of each node; nodes are told apart by the port from which they send.
 */
export async function countPackets(port: number, countMs: number): Promise<number[]> {
  const counts = new Map<number, number>();
  const socket = createSocket({ type: "udp4", reuseAddr: true });
  socket.on("message", (_, from) => counts.set(from.port, (counts.get(from.port) ?? 0) + 1));
  socket.bind(port);
  await once(socket, "listening");
  await sleep(countMs);
  socket.close();
  return [...counts.values()];
}
