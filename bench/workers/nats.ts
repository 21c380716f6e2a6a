/** nats.js (`@nats-io/jetstream`): `consume`, with as many loops over its messages as the concurrency. */
import { setTimeout as sleep } from "node:timers/promises";
import { jetstreamManager } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import type { WorkerRival } from "./job.ts";

export const natsWorker: WorkerRival = async (job, done) => {
  const { port, name, concurrency, handlerMs, aheadCount = 0 } = job;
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
  // The limit includes the message that the iterator has yielded last.
  const messages = await consumer.consume({ max_messages: aheadCount + 1 });
  const iterator = messages[Symbol.asyncIterator]();
  const work = async (): Promise<void> => {
    for await (const message of { [Symbol.asyncIterator]: () => iterator }) {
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
      messages.stop();
      await Promise.all(loops);
      await connection.drain();
    },
  };
};
