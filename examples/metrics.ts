/** Offers the counters of a plexus to Prometheus: `node build/examples/metrics.js [PORT]`. */
import { createServer } from "node:http";
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { openMetrics, openMetricsContentType } from "plexo/metrics";

const brewery = "dev.brewery";
const Temperature = new Neuron("Temperature", brewery, jsonCodec<{ celsius: number }>());

const plexus = new Plexus();
plexus.react(Temperature, () => {});
await plexus.transmit(Temperature, { celsius: 11.4 });
setInterval(() => void plexus.transmit(Temperature, { celsius: 11.4 }), 1_000);

const port = Number(process.argv[2] ?? 9464);
const server = createServer((_request, response) => {
  response.setHeader("Content-Type", openMetricsContentType).end(openMetrics(plexus));
});
server.listen(port, "127.0.0.1", () => console.log(`http://127.0.0.1:${port}/metrics`));
