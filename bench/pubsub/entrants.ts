/** The entrants of the pub/sub benchmarks. */
import type { Peers } from "../peers.ts";
import { type Entrant, nodeEntrant, pythonEntrant } from "../wire/entrant.ts";

/** Returns all entrants except those whose software is missing on this machine. */
export function pubSubEntrants({ natsServer, pyzmq, original }: Peers): readonly Entrant[] {
  return [
    inNode("plexo raw", 1_000_000),
    inNode("zeromq PUB/SUB", 100_000),
    ...(natsServer ? [inNode("nats.js", 300_000, natsServer.port)] : []),
    ...(pyzmq ? [pythonEntrant(pyzmq, "pyzmq_pubsub.py", "pyzmq PUB/SUB", 200_000)] : []),
    ...(original ? [pythonEntrant(original, "original_pubsub.py", "pyplexo", 8_000)] : []),
    inNode("bare node:net", 2_000_000),
  ];
}

/**
 * Returns plexo over TCP and over multicast. Multicast limits its rate, so it gets as many messages as
 * it can send in about a second.
 */
export function multicastEntrants(payloadBytes: number): readonly Entrant[] {
  const messages = Math.ceil(10_000_000 / (payloadBytes + 64));
  return [
    inNode("plexo raw", messages * 5),
    inNode("plexo raw, multicast", messages),
    inNode("plexo raw, multicast at 1 Gbit/s", messages),
  ];
}

function inNode(name: string, messages: number, port?: number): Entrant {
  return nodeEntrant(new URL("./end.js", import.meta.url), name, messages, port);
}
