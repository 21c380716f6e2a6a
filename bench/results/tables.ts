/** Chooses what bench/RESULTS.md shows of all results. */

import { catchUpTitle } from "../catch-up/table.ts";
import { clientPayloadsTitle } from "../client-payloads/scenes.ts";
import { consoleTables } from "../console/table.ts";
import { devicesTitle } from "../devices/table.ts";
import { historyTitle } from "../history/table.ts";
import { keptTypesTitle } from "../kept-types/measure.ts";
import { largeStateTitle } from "../large-state/job.ts";
import { machine } from "../machine.ts";
import { meshTables } from "../mesh/table.ts";
import { bytesTable } from "../multicast/table.ts";
import { natsRequestsTitle } from "../nats-requests/job.ts";
import { playbackTitle } from "../playback/recording.ts";
import { pythonClientTitle } from "../python-client/table.ts";
import { quickstartTable, quickstartTitles } from "../quickstart/table.ts";
import { recordTitle } from "../record/table.ts";
import type { Result } from "../results-file.ts";
import { settingsTitle } from "../settings/measure.ts";
import { keyValueTable, validatedTable } from "../validated/table.ts";
import { npmVersion } from "../versions.ts";
import { clientsTable, webSocketTable } from "../websocket/table.ts";
import { workersTable } from "../workers/table.ts";
import { yearTitle } from "../year/table.ts";
import { type Comparison, ResultReader } from "./reader.ts";

const { steady, bursts } = quickstartTitles;
const oneWay = "TCP pair, one way, 64 B";
const pubSub = "Pub/sub, 16 subscribers, 64 B";
const request = "Requests, 1 open at once";
const newcomer = "Kept values, a newcomer, from the start";
const killed = "Kept values, until a killed sender's are stale";

const headline: readonly Comparison[] = [
  ["zod on a mesh, steady, µs of CPU time", steady, "plexo", "nats.js"],
  ["", steady, "plexo", "bare node:net"],
  ["the same in bursts", bursts, "plexo", "nats.js"],
  ["", bursts, "plexo", "bare node:net"],
  ["the same, kept and read by a state", bursts, "plexo, kept, with a state", "nats.js"],
  ["in one process, ns per message", "In-process, 1 reactant", "plexo Plexus", "EventEmitter"],
  ["TCP, 64 B, messages/s", oneWay, "plexo raw", "zeromq PAIR"],
  ["", oneWay, "plexo raw", "nats.js"],
  ["", oneWay, "plexo raw", "pyplexo"],
  ["", oneWay, "plexo raw", "bare node:net"],
  ["TCP, typed JSON, messages/s", oneWay, "plexo typed JSON", "bare node:net, JSON"],
  ["request/reply, µs", request, "plexo ask", "Moleculer"],
  ["", request, "plexo ask", "nats.js request"],
  ["", request, "plexo ask", "gRPC-js"],
  ["1,000 retained values, ms", newcomer, "plexo, pub/sub", "MQTT"],
  ["durable updates/s", "Durable values, updates", "plexo", "mosquitto"],
  ["", "Durable values, updates", "plexo", "NATS bucket"],
  ["a killed publisher is noticed, ms", killed, "plexo, pub/sub", "MQTT"],
];

/** The tables by the names under which the page includes them. Each can throw `MissingResult`. */
export function pageTables(
  results: ReadonlyMap<string, Result>,
): Readonly<Record<string, () => string>> {
  const read = new ResultReader(results);
  const libraries = ["moleculer", "@grpc/grpc-js", "mqtt"].map(
    (name) => `${name} ${npmVersion(name)}`,
  );
  return {
    quickstart: () => quickstartTable(read),
    headline: () => read.ratios(headline),
    "set-up": () =>
      `Machine: ${machine}.\n\nPeers: ${[read.text("Peers"), ...libraries].join("; ")}.`,
    "in-process": () =>
      read.matrix("library", {
        "1 subscriber": "In-process, 1 reactant",
        "10 subscribers": "In-process, 10 reactants",
      }),
    types: () => read.matrix("types", { "ns per message": "10,000 types on one plexus" }),
    pair: () =>
      read.matrix("library", {
        "64 B": oneWay,
        "1 kB": "TCP pair, one way, 1024 B",
        "round trip, µs": "TCP pair, round trip, 64 B",
      }),
    "pub-sub": () =>
      read.matrix("library", {
        "1 subscriber": "Pub/sub, 1 subscriber, 64 B",
        "16 subscribers": pubSub,
        "10,000 types": "Pub/sub, 1 subscriber of 10,000 types, 64 B",
      }),
    requests: () =>
      read.matrix("library", {
        "1 in flight": request,
        "100 in flight": "Requests, 100 open at once",
        "10,000 in flight": "Requests, 10,000 open at once",
      }),
    nats: () =>
      read.matrix("client", {
        "64 B": "NATS, one way, 64 B",
        "1 kB": "NATS, one way, 1024 B",
        "round trip, µs": "NATS, round trip, 64 B",
      }),
    jetstream: () =>
      read.matrix("client", {
        "64 B": "JetStream, publish, 64 B",
        "1 kB": "JetStream, publish, 1024 B",
      }),
    order: () =>
      read.matrix("order", {
        "one server": "JetStream, order, one server",
        "a cluster of three": "JetStream, order, a cluster of three",
      }),
    "nats-requests": () => read.text(natsRequestsTitle),
    workers: () => workersTable(read),
    mqtt: () =>
      read.matrix("client", {
        "QoS 0": "MQTT, one way, 64 B, QoS 0",
        "QoS 1": "MQTT, one way, 64 B, QoS 1",
      }),
    validated: () => validatedTable(read),
    "key-value": () => keyValueTable(read),
    clients: () => clientsTable(read),
    "client-payloads": () => read.text(clientPayloadsTitle),
    "large-state": () => read.text(largeStateTitle),
    devices: () => read.text(devicesTitle),
    "kept-types": () => read.text(keptTypesTitle),
    settings: () => read.text(settingsTitle),
    websocket: () => webSocketTable(read),
    console: () => consoleTables(read),
    fleet: () =>
      ["Fleet", "Fleet: restart", "Fleet: restart-mqtt"]
        .map((title) => read.text(title))
        .join("\n\n"),
    record: () => read.text(recordTitle),
    playback: () => read.text(playbackTitle),
    history: () => read.text(historyTitle),
    year: () => read.text(yearTitle),
    "python-client": () => read.text(pythonClientTitle),
    "catch-up": () => read.text(catchUpTitle),
    multicast: () =>
      read.matrix("transport", {
        "64 B, 1 receiver": "Multicast, 1 receiver, 64 B",
        "64 B, 3 receivers": "Multicast, 3 receivers, 64 B",
        "1 kB, 1 receiver": "Multicast, 1 receiver, 1024 B",
        "1 kB, 3 receivers": "Multicast, 3 receivers, 1024 B",
      }),
    "multicast-bytes": () => bytesTable(read),
    mesh: () => meshTables(read),
    http: () => read.text("HTTP gateway"),
    ready: () => read.matrix("types", { ms: "Multicast, until types are ready" }),
    quiet: () =>
      read.matrix("program", {
        "packets/s": "Multicast, idle programs with a state, packets",
        "CPU time, ms/s": "Multicast, idle programs with a state, CPU time",
      }),
    ls: () => read.matrix("network", { "`plexo ls`, ms": "Multicast, plexo ls" }),
    epgm: () =>
      read
        .text("EPGM, at most 100 Mbit/s")
        .split("\n")
        .filter((row, index) => index < 2 || row.includes("B | 3 |"))
        .join("\n"),
    state: () =>
      read.matrix("transport", {
        "snapshot, from the start": newcomer,
        "snapshot, once connected": "Kept values, a newcomer, connected",
        killed,
        blocked: "Kept values, until a halted sender's are stale",
      }),
    durable: () =>
      read.matrix("store", {
        "updates/s": "Durable values, updates",
        "ready to serve, ms": "Durable values, opening",
        "all decoded, ms": "Durable values, restoring",
        "size over live data": "Durable values, size on disk",
      }),
    formats: () => read.text("Formats: a small reading"),
    validation: () => read.matrix("decoder", { ns: "JSON decode with schema validation" }),
    "start-up": () =>
      read.matrix("what", {
        "import, ms": "Start-up",
        "first message over multicast, ms": "Multicast, cold start",
        "heap, bytes": "Heap of an idle type",
      }),
  };
}
