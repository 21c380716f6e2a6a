/** The titles of the WebSocket benchmarks, and their table in bench/RESULTS.md. */
import type { ResultReader } from "../results/reader.ts";

export const titles = {
  rate: "WebSocket, into a page",
  roundTrip: "WebSocket, round trip from a page",
  connectMs: "WebSocket, 1,000 clients connect",
  fanOutMs: "WebSocket, one message to 1,000 clients",
  idleMs: "WebSocket, idle server with 1,000 clients",
  kilobytes: "WebSocket, server memory per client",
} as const;

export function webSocketTable(read: ResultReader): string {
  const page = read.matrix("one page", {
    "messages/s": titles.rate,
    "round trip, µs": titles.roundTrip,
  });
  const crowd = read.matrix("1,000 clients", {
    "all connect, ms": titles.connectMs,
    "a message to all, ms": titles.fanOutMs,
    "idle CPU time, ms/s": titles.idleMs,
    "memory per client, kB": titles.kilobytes,
  });
  return `${page}\n\n${crowd}`;
}
