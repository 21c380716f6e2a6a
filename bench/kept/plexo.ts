/** plexo: a neuron with `keep`, and a state of it. */
import { Namespace, Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import type { Link } from "./links.ts";
import type { Reading } from "./reading.ts";
import type { KeptRival } from "./rival.ts";

export function plexoOver(link: Link): KeptRival {
  return {
    async keep({ port, name }, readings) {
      const { ganglion, port: ownPort } = await link.listen(port);
      const plexus = new Plexus({ ganglia: [ganglion], kept: { keysMax: readings.length } });
      const Reading = readingNeuron(name);
      for (const reading of readings) await plexus.transmit(Reading, reading);
      return { port: ownPort, close: () => plexus.close() };
    },
    join({ port, name }) {
      const plexus = new Plexus({ ganglia: [link.connect(port)] });
      // The other end is killed on purpose, and a pair sends messages from before, which nobody wants yet.
      plexus.on("incident", () => {});
      return {
        // Of another type there is nothing, but everybody has been asked.
        connected: () => plexus.state(readingNeuron(`${name}Other`)).ready,
        follow(told) {
          const state = plexus.state(readingNeuron(name));
          state.on("change", ({ isStale }) => told(isStale ? "stale" : "value"));
        },
        close: () => plexus.close(),
      };
    },
  };
}

export function readingNeuron(name: string, durable = false): Neuron<Reading> {
  const namespace = new Namespace("dev.plexo.bench");
  return new Neuron(name, namespace, jsonCodec<Reading>(), { keep: ({ tank }) => tank, durable });
}
