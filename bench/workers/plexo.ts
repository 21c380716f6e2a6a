/** plexo: a service with its default options. */
import { setTimeout as sleep } from "node:timers/promises";
import { Namespace, Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { NatsGanglion } from "plexo/nats";
import type { WorkerRival } from "./job.ts";

export const plexoWorker: WorkerRival = async (job, done) => {
  const { port, name, concurrency, handlerMs } = job;
  const shop = new Namespace("shop");
  const Order = new Neuron("Order", shop, jsonCodec<{ id: number }>());
  const Invoice = new Neuron("Invoice", shop, jsonCodec<{ id: number; cents: number }>());
  const stream = { name, service: "billing", from: "all" } as const;
  const ganglion = new NatsGanglion({ servers: [`127.0.0.1:${port}`], prefix: name, stream });
  const plexus = new Plexus({ ganglia: [ganglion] });
  const work = async ({ id }: { id: number }): Promise<void> => {
    if (handlerMs > 0) await sleep(handlerMs);
    await plexus.transmit(Invoice, { id, cents: 100 });
    done();
  };
  await plexus.react(Order, work, { concurrency }).ready;
  return plexus;
};
