/** freePort: finds a port for the two ends of a case. */
import { createServer } from "node:net";

// Below the ports that systems assign to clients (from 32768 on Linux). Otherwise a client that tries a
// port without a listener may finally be connected to itself.
const lowestPort = 20_000;
const portCount = 10_000;
const triesMax = 100;

// Each process starts at a random port, and returns no port twice, because simultaneous cases call this
// before their programs listen.
let next = Math.floor(Math.random() * portCount);

/** A TCP port of 127.0.0.1 that is not in use. Both ends need to know it before they start. */
export async function freePort(): Promise<number> {
  for (let tries = 0; tries < triesMax; tries += 1) {
    const port = lowestPort + (next++ % portCount);
    if (await isFree(port)) return port;
  }
  throw new Error(`none of ${triesMax} ports from ${lowestPort} on is free`);
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}
