/**
 * Ports for tests that cannot bind port 0: all nodes of a multicast group need the same port, and a program
 * that restarts needs its old one.
 *
 * Each process reserves a range of its own, so no other test process gets the same port, not even one of
 * another checkout. The reservation is a listener on the range's first port, which ends with the process.
 */
import { createSocket } from "node:dgram";
import { createServer, type Server } from "node:net";

// Below the ports that systems assign to clients (from 32768 on Linux). Otherwise a client could take a
// port before its test binds it, or connect to itself while it retries. Browsers and `fetch` refuse 10080.
const lowestPort = 10_100;
const portsPerRange = 400;
const rangeCount = 56;

let range: Promise<number> | undefined;
let takenCount = 0;

/**
 * Returns a port that is free for TCP and UDP. It is returned again only after all others of the range.
 * @throws {Error} (rejects) if no range or no port is free.
 */
export async function freePort(): Promise<number> {
  range ??= reserveRange();
  const first = await range;
  for (let tries = 1; tries < portsPerRange; tries += 1) {
    const port = first + 1 + (takenCount++ % (portsPerRange - 1));
    if ((await isFreeForTcp(port)) && (await isFreeForUdp(port))) return port;
  }
  throw new Error(`all ${portsPerRange} ports from ${first} on are in use`);
}

async function reserveRange(): Promise<number> {
  for (let index = 0; index < rangeCount; index += 1) {
    const first = lowestPort + index * portsPerRange;
    const reservation = await listen(first);
    if (reservation === undefined) continue;
    reservation.unref();
    return first;
  }
  throw new Error(`other processes have reserved all ${rangeCount} ranges of ports`);
}

function listen(port: number): Promise<Server | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", () => resolve(undefined));
    server.listen(port, "127.0.0.1", () => resolve(server));
  });
}

async function isFreeForTcp(port: number): Promise<boolean> {
  const server = await listen(port);
  if (server !== undefined) await new Promise((resolve) => server.close(resolve));
  return server !== undefined;
}

function isFreeForUdp(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createSocket("udp4");
    socket.once("error", () => socket.close(() => resolve(false)));
    socket.bind(port, () => socket.close(() => resolve(true)));
  });
}
