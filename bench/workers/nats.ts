/** nats.js (`@nats-io/jetstream`): `consume`, with as many loops over its messages as the concurrency. */
import { jetstreamManager } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import type { WorkerRival } from "./job.ts";

/** @param hasIds Whether the stream can recognise an invoice that is sent again, as with plexo. */
export function natsWorker(hasIds: boolean): WorkerRival {
  return async ({ port, name, concurrency }, done) => {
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
    // As many as plexo pulls ahead at most.
    const messages = await consumer.consume({ max_messages: 250 });
    const iterator = messages[Symbol.asyncIterator]();
    const work = async (): Promise<void> => {
      for await (const message of { [Symbol.asyncIterator]: () => iterator }) {
        const invoice = JSON.stringify({ id: message.json<{ id: number }>().id, cents: 100 });
        const options = hasIds ? { msgID: `invoice.${message.seq}` } : {};
        await client.publish(`${name}.shop.Invoice.json`, invoice, options);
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
}
