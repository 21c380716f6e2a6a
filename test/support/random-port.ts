/**
 * A random UDP port, which other tests are unlikely to use. The system cannot choose the port of a
 * group, because all nodes need the same. The range is below the ports that Linux assigns itself.
 */
import { randomInt } from "node:crypto";

const returned = new Set<number>();

/** Never returns a port twice, because one process may run several networks at once. */
export function randomPort(): number {
  for (;;) {
    const port = randomInt(10_000, 32_768);
    if (returned.size < returned.add(port).size) return port;
  }
}
