/** The entrants of the pair benchmarks. */
import type { NatsServer } from "../../test/support/nats-server.ts";
import type { Peers } from "../peers.ts";
import { type Entrant, nodeEntrant, pythonEntrant } from "../wire/entrant.ts";

/** Returns all entrants except those whose software is missing on this machine. */
export function pairEntrants({ natsServer, pyzmq, original }: Peers): readonly Entrant[] {
  return [
    inNode("plexo raw", 1_500_000),
    inNode("plexo typed JSON", 400_000),
    inNode("zeromq PAIR", 150_000),
    ...(natsServer ? [inNode("nats.js", 300_000, natsServer.port)] : []),
    ...(pyzmq ? [pythonEntrant(pyzmq, "pyzmq_pair.py", "pyzmq PAIR", 600_000)] : []),
    ...(original ? [pythonEntrant(original, "original_pair.py", "pyplexo", 8_000)] : []),
    inNode("bare node:net", 3_000_000),
    inNode("bare node:net, JSON", 500_000),
  ];
}

/** Returns the entrants that use a nats-server: the client library alone, and plexo with it. */
export function natsEntrants({ port }: NatsServer): readonly Entrant[] {
  return [
    inNode("nats.js", 200_000, port),
    inNode("plexo raw, NATS", 200_000, port),
    inNode("nats.js, JSON", 200_000, port),
    inNode("plexo typed JSON, NATS", 200_000, port),
  ];
}

/** Returns the entrants that use an MQTT broker: the client library alone, and plexo with it. */
export function mqttEntrants(port: number, qos: 0 | 1): readonly Entrant[] {
  const messages = qos === 0 ? 25_000 : 12_000;
  return [`MQTT.js, QoS ${qos}`, `plexo raw, QoS ${qos}`].map((name) =>
    inNode(name, messages, port),
  );
}

function inNode(name: string, messages: number, port?: number): Entrant {
  return nodeEntrant(new URL("./end.js", import.meta.url), name, messages, port);
}
