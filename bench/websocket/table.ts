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

export const clientTitles = {
  rate: "Clients, into a page",
  roundTrip: "Clients, round trip from a page",
  pageBytes: "Clients, the page of one device among 200",
  deviceJoinMs: "Clients, 200 devices join",
  idleMs: "Clients, idle server with 1,000 pages",
  joinMs: "Clients, the first 1,000 pages join",
  lateJoinMs: "Clients, the last of 10,000 pages join",
  kilobytes: "Clients, server memory per page of 1,000",
  lateKilobytes: "Clients, server memory per page of 10,000",
} as const;

export function clientsTable(read: ResultReader): string {
  const page = read.matrix("one page", {
    "messages/s": clientTitles.rate,
    "round trip, µs": clientTitles.roundTrip,
    "bytes for one device of 200": clientTitles.pageBytes,
  });
  const cpu = read.matrix("server's CPU time, ms", {
    "a second with 1,000 idle pages": clientTitles.idleMs,
    "a page joins, first 1,000": clientTitles.joinMs,
    "a page joins, 7,000 to 10,000": clientTitles.lateJoinMs,
    "a device joins, first 200": clientTitles.deviceJoinMs,
  });
  const memory = read.matrix("server's memory per page, kB", {
    "1,000 pages": clientTitles.kilobytes,
    "10,000 pages": clientTitles.lateKilobytes,
  });
  return [page, cpu, memory].join("\n\n");
}
