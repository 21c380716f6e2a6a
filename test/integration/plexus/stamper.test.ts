import { afterEach, expect, test } from "vitest";
import { stringCodec } from "../../../src/codec/string.ts";
import type { Ganglion } from "../../../src/core/ganglion.ts";
import { Namespace } from "../../../src/core/namespace.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { PairGanglion } from "../../../src/ganglion/pair/index.ts";
import { PubSubGanglion } from "../../../src/ganglion/pubsub/index.ts";
import type { TcpAddress } from "../../../src/io/address.ts";
import { Plexus, type PlexusOptions } from "../../../src/plexus/plexus.ts";
import { incidentsOf } from "../../support/pairs.ts";

const Ale = new Neuron("Ale", new Namespace("dev.plexo.test"), stringCodec);
const traceparent = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";
const trace = { traceparent, tracestate: "rojo=00f067aa0ba902b7", baggage: "tenant=7" };
const anyPort = { host: "127.0.0.1", port: 0 };

let plexuses: Plexus[] = [];

afterEach(async () => {
  for (const plexus of plexuses.reverse()) await plexus.close();
  plexuses = [];
});

function plexusOf(options: PlexusOptions, ...ganglia: Ganglion[]): Plexus {
  const plexus = new Plexus({ ...options, ganglia });
  plexuses.push(plexus);
  return plexus;
}

/** The next message of a plexus: its trace, and whether it was sent since `sinceMs`. */
function next(plexus: Plexus, sinceMs: number) {
  return new Promise((resolve) => {
    plexus.react(Ale, (value, { trace: found, sentAt }) => {
      const isOnTime = sentAt && sentAt.getTime() >= sinceMs && sentAt.getTime() <= Date.now();
      resolve([value, found, isOnTime]);
    });
  });
}

test("trace and time of sending reach the process itself, a pair, and pub/sub behind it", async () => {
  const sinceMs = Date.now();
  const publisher = new PubSubGanglion({ bind: anyPort });
  const listener = new PairGanglion({ bind: anyPort });
  await Promise.all([publisher.opened, listener.opened]);
  const bridge = plexusOf({}, publisher, listener);
  // "as": both listen at a TCP port.
  const connect = listener.address as TcpAddress;
  const peers = [publisher.address as TcpAddress];
  const marks = { traceContext: () => trace, timestamps: true };
  const near = plexusOf(marks, new PairGanglion({ connect }));
  const far = plexusOf({}, new PubSubGanglion({ peers }));
  const arrivals = [near, bridge, far].map((plexus) => next(plexus, sinceMs));
  await bridge.ready(Ale, { receivers: 1 });
  await near.ready(Ale);
  await near.transmit(Ale, "pale");
  const each = ["pale", trace, true];
  expect(await Promise.all(arrivals)).toEqual([each, each, each]);
});

test("without these options a message has neither", async () => {
  const plexus = plexusOf({});
  const arrival = next(plexus, 0);
  await plexus.transmit(Ale, "pale");
  expect(await arrival).toEqual(["pale", undefined, undefined]);
});

test("if traceContext throws, the message goes without a trace, and an incident tells", async () => {
  const traceContext = () => {
    throw new Error("no context here");
  };
  const plexus = plexusOf({ traceContext });
  const incidents = incidentsOf(plexus);
  const arrival = next(plexus, 0);
  await plexus.transmit(Ale, "pale");
  expect(await arrival).toEqual(["pale", undefined, undefined]);
  expect((await incidents.next("transmit-failed")).message).toMatch(
    /without its trace.*no context/,
  );
});
