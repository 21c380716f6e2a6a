/** Sends an order to the kitchen. Their spans belong to one trace. Start it before or after kitchen. */
import { Neuron, Plexus, stringCodec } from "plexo";
import { tracer } from "./spans.ts";
import { traceContext } from "./tracing.ts";

const Order = new Neuron("Order", "dev.plexo.examples", stringCodec);

const url = process.argv[2] ?? "pair://127.0.0.1:5580";
await using plexus = await Plexus.open(url, { traceContext });
await plexus.ready(Order);
await tracer.startActiveSpan("order", async (span) => {
  await plexus.transmit(Order, "fish and chips");
  span.end();
});
