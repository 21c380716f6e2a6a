/** plexo: a Plexus with the transport of a URL; raw bytes. */
import { openGanglion, Plexus } from "plexo";
import { neuronOf } from "../pubsub/neuron-of.ts";
import { sendAll } from "../wire/send-all.ts";
import type { StreamRival } from "./job.ts";

const neuron = neuronOf("dev.plexo.bench.Stream.bytes");

export const plexoStream: StreamRival = {
  async publisher({ url, messages }, payload) {
    const plexus = await open(url);
    const send = (): Promise<void> => plexus.transmitRaw(neuron, payload);
    return async () => {
      await plexus.ready(neuron, { receivers: 1 });
      await sendAll({ awaitsEach: payload.length > 1_024, send }, messages);
    };
  },
  async subscriber({ url }, onMessage) {
    (await open(url)).reactRaw(neuron, (bytes) => onMessage(bytes.length));
  },
};

async function open(url: string): Promise<Plexus> {
  // Only a pub/sub publisher drops messages for a slow subscriber by default.
  const options = url.startsWith("pubsub://127") ? ({ queue: { policy: "block" } } as const) : {};
  return new Plexus({ ganglia: [await openGanglion(url, options)] });
}
