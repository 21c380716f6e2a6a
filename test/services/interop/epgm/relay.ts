/**
 * A program on the host between two networks. It forwards datagrams to a group from each network to the
 * other, delayed, in a different order, and some of them twice. Datagrams to a single host do not pass
 * through it.
 *
 * Arguments: GROUP PORT NEAR_ADDRESS FAR_ADDRESS, and a `Disturbance` as JSON.
 */
import { createSocket, type Socket } from "node:dgram";
import { stdout } from "node:process";

export interface Disturbance {
  /** The minimum delay of each datagram. */
  readonly delayMs: number;
  /** The maximum additional delay, which is random, so that datagrams may overtake others. */
  readonly jitterMs: number;
  /** The percentage of datagrams that are sent twice. */
  readonly twicePercent: number;
}

const [group = "", portText, near = "", far = "", json = ""] = process.argv.slice(2);
const port = Number(portText);
const { delayMs, jitterMs, twicePercent } = JSON.parse(json) as Disturbance;

const sides = await Promise.all([near, far].map(open));
for (const [index, { receiving, network }] of sides.entries()) {
  const other = sides[1 - index];
  receiving.on("message", (bytes, { address }) => {
    // A socket receives the packets of a group from all interfaces that have joined it, and its own.
    if (!address.startsWith(network) || isOwn(address)) return;
    const copies = Math.random() * 100 < twicePercent ? 2 : 1;
    for (let copy = 0; copy < copies; copy += 1) {
      setTimeout(() => other?.sending.send(bytes, port, group), delayMs + Math.random() * jitterMs);
    }
  });
}
stdout.write(`${JSON.stringify({ event: "listening" })}\n`);
process.stdin.on("end", () => process.exit(0)).resume();

interface Side {
  readonly receiving: Socket;
  readonly sending: Socket;
  /** The common start of the addresses in this network. */
  readonly network: string;
}

async function open(address: string): Promise<Side> {
  const receiving = createSocket({ type: "udp4", reuseAddr: true });
  await bound(receiving, group, port);
  receiving.addMembership(group, address);
  receiving.setRecvBufferSize(4 * 1024 * 1024);
  const sending = createSocket("udp4");
  await bound(sending, address, 0);
  sending.setMulticastInterface(address);
  return { receiving, sending, network: address.replace(/\d+$/, "") };
}

function isOwn(address: string): boolean {
  return address === near || address === far;
}

function bound(socket: Socket, address: string, at: number): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once("error", reject);
    socket.bind(at, address, resolve);
  });
}
