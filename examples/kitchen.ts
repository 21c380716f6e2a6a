/** Cooks what the waiter orders, in a span that continues the waiter's. */
import { Neuron, Plexus, stringCodec } from "plexo";
import { tracer } from "./spans.ts";
import { aroundHandler } from "./tracing.ts";

const Order = new Neuron("Order", "dev.plexo.examples", stringCodec);

const url = process.argv[2] ?? "pair://127.0.0.1:5580?bind";
await using plexus = await Plexus.open(url, { aroundHandler });
await new Promise<void>((resolve) => {
  plexus.react(Order, (dish) => {
    tracer.startActiveSpan("cook", (span) => {
      console.log(`cooking ${dish}`);
      span.end();
      resolve();
    });
  });
});
