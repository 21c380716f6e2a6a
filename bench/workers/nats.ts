/** nats.js (`@nats-io/jetstream`): one loop for each slot, which pulls a job when it is free. */
import { setTimeout as sleep } from "node:timers/promises";
import { jetstreamManager } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import type { WorkerRival } from "./job.ts";

export const natsWorker: WorkerRival = async (job, done) => {
  const { port, name, concurrency, handlerMs } = job;
  const connection = await connect({ servers: `127.0.0.1:${port}` });
  const manager = await jetstreamManager(connection);
  const client = manager.jetstream();
  await manager.consumers.add(name, {
    durable_name: "billing",
    ack_policy: "explicit",
    filter_subject: `${name}.shop.Order.json`,
    max_ack_pending: 500,
  });
  const consumer = await client.consumers.get(name, "billing");
  let remainingCount = job.warmUp + job.orders;
  const work = async (): Promise<void> => {
    while (remainingCount-- > 0) {
      const message = await consumer.next();
      if (message === null) throw new Error("the stream has too few orders");
      const invoice = JSON.stringify({ id: message.json<{ id: number }>().id, cents: 100 });
      if (handlerMs > 0) await sleep(handlerMs);
      await client.publish(`${name}.shop.Invoice.json`, invoice);
      message.ack();
      done();
    }
  };
  const loops = Array.from({ length: concurrency }, work);
  return {
    async close() {
      await Promise.all(loops);
      await connection.drain();
    },
  };
};
