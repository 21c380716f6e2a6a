/**
 * A transport of your own: the threads of one process, joined by a BroadcastChannel.
 *
 *     node build/examples/threads.js
 */
import { BroadcastChannel, isMainThread, Worker, workerData } from "node:worker_threads";
import { Neuron, Plexus } from "plexo";
import { CustomGanglion } from "plexo/custom";
import { jsonCodec } from "plexo/json";

const Total = new Neuron("Total", "dev.brewery", jsonCodec<{ litres: number }>());

function joinThreads(): CustomGanglion {
  const channel = new BroadcastChannel("brewery");
  const ganglion = new CustomGanglion({
    send: (message) => channel.postMessage(message),
    close: () => channel.close(),
  });
  channel.onmessage = (event) => {
    // "as": only ganglia send on this channel, and they send bytes.
    void ganglion.receive((event as { readonly data: Uint8Array }).data);
  };
  return ganglion;
}

const plexus = new Plexus({ ganglia: [joinThreads()] });
if (isMainThread) {
  const total = plexus.axon(Total).once();
  const worker = new Worker(new URL(import.meta.url), { workerData: [30, 50] });
  worker.on("error", console.error);
  console.log(`a worker has counted ${(await total).litres} litres`);
} else {
  const litres = (workerData as readonly number[]).reduce((sum, each) => sum + each, 0);
  await plexus.transmit(Total, { litres });
}
await plexus.close();
