/** Another client passes on the headers of a message with one of another topic, to keep the trace. */
import { connect as connectBare } from "@nats-io/transport-node";
import { Namespace, Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished, test } from "vitest";
import { connect, startServer } from "./server.ts";

const brewery = new Namespace("dev.brewery");
const Temperature = new Neuron("Temperature", brewery, jsonCodec());
const Alert = new Neuron("Alert", brewery, jsonCodec());
const trace = { traceparent: "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01" };

test.each([
  ["a server", {}, {}],
  ["a server, with a trace", {}, { traceContext: () => trace, timestamps: true }],
  ["a stream", { stream: { name: "COPIES" } }, {}],
])("over %s, its messages arrive and displace none", async (_, options, marking) => {
  const server = await startServer({ jetstream: true });
  const worker = await connectBare({ servers: server.address });
  onTestFinished(() => worker.close());
  worker.subscribe(Temperature.name, {
    callback: (_error, { headers }) => {
      // The server itself would drop the message for this one.
      headers.delete("Nats-Msg-Id");
      worker.publish(Alert.name, '"worker"', { headers });
    },
  });
  await worker.flush();
  const subscriber = async () => {
    const plexus = new Plexus({ ...marking, ganglia: [(await connect(server, options)).ganglion] });
    onTestFinished(() => plexus.close());
    const alerts = [];
    await plexus.react(Alert, (alert, impulse) => void alerts.push({ alert, impulse })).ready;
    return { plexus, alerts };
  };
  const [cellar, office] = [await subscriber(), await subscriber()];
  await cellar.plexus.transmit(Temperature, 31);
  await expect.poll(() => cellar.alerts.length + office.alerts.length).toBe(2);
  await cellar.plexus.transmit(Alert, "cellar");
  for (const { alerts } of [cellar, office]) {
    await expect.poll(() => alerts.map(({ alert }) => alert)).toEqual(["worker", "cellar"]);
    const { id, sentAt, trace: arrived } = alerts[0].impulse;
    expect([id, sentAt]).toEqual([undefined, undefined]);
    expect(arrived?.traceparent).toBe(marking.traceContext?.().traceparent);
  }
});
