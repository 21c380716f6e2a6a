/** plexo: a Plexus with a MulticastGanglion on the loopback interface; raw bytes. */
import { type Neuron, Plexus } from "plexo";
import { MulticastGanglion, type MulticastOptions } from "plexo/multicast";
import { freePort } from "../../test/support/free-port.ts";
import { neuronOf } from "./neuron-of.ts";
import type { PubSubRival } from "./rival.ts";

/** @param options Further options of every node. Each run uses another port, and so another network. */
export function plexoMulticast(options: MulticastOptions = {}): PubSubRival {
  const open = (port: number): Plexus => {
    const ganglion = new MulticastGanglion({ ...options, interface: "127.0.0.1", port });
    const plexus = new Plexus({ ganglia: [ganglion] });
    plexus.on("incident", ({ reason, message }) => {
      // Nobody listens yet to the first probes.
      if (reason !== "unclaimed") console.error(message);
    });
    return plexus;
  };
  return {
    async publisher(_port, topics) {
      const port = await freePort();
      const plexus = open(port);
      const neurons = topics.map(neuronOf);
      return {
        port,
        publisher: {
          awaitsEach: false,
          // "as": `type` is below the number of types in the job.
          publish: (type, payload) => plexus.transmitRaw(neurons[type] as Neuron, payload),
          close: () => plexus.close(),
        },
      };
    },
    async subscriber(port, topics, onPayload) {
      const plexus = open(port);
      for (const topic of topics) plexus.reactRaw(neuronOf(topic), (bytes) => onPayload(bytes));
      return { close: () => plexus.close() };
    },
  };
}
