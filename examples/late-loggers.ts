/** One sensor, and loggers that join while it runs: each gets what is published from then on. */
import { Neuron } from "plexo";
import { jsonCodec } from "plexo/json";
import { PubSubGanglion } from "plexo/pubsub";

interface Reading {
  readonly celsius: number;
}

const examples = "dev.plexo.examples";
const Temperature = new Neuron("Temperature", examples, jsonCodec<Reading>());

// Here all of them run in one process, but sockets connect them as if they were separate processes.
const address = { host: "127.0.0.1", port: Number(process.argv[2] ?? "5570") };
const sensor = new PubSubGanglion({ bind: address });
await sensor.opened;

const loggers: PubSubGanglion[] = [];
for (const celsius of [11.4, 11.9, 12.3]) {
  const logger = new PubSubGanglion({ peers: [address] });
  loggers.push(logger);
  const name = `logger ${loggers.length}`;
  const subscription = logger.react(Temperature, (reading) => {
    console.log(`${name}: ${reading.celsius} °C`);
  });
  // Wait until the sensor knows this subscription: the logger gets nothing that is published before.
  await subscription.ready;
  await sensor.transmit(Temperature, { celsius });
}

// Close the sensor first: it waits until all loggers have received everything.
for (const each of [sensor, ...loggers]) await each.close();
