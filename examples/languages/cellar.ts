/** The program that the clients in this folder reach through a gateway. Argument: URL. */
import process from "node:process";
import { Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const brewery = new Namespace("dev.brewery");
const reading = z.object({ tank: z.string(), celsius: z.number().meta({ unit: "°C" }) });
const Temperature = new Neuron("Temperature", brewery, jsonCodec(reading), { keep: "tank" });
const SetPoint = new Neuron("SetPoint", brewery, jsonCodec(reading), { keep: "tank" });
const Count = new Question(
  new Neuron("Stock", brewery, jsonCodec(z.object({ tank: z.string() }))),
  new Neuron("Level", brewery, jsonCodec(z.object({ bottles: z.int() }))),
);

const plexus = new Plexus({ ganglia: [await openGanglion(process.argv[2] ?? "multicast://")] });
plexus.react(Temperature, ({ tank, celsius }) => console.log(`tank ${tank} has ${celsius} °C`));
plexus.answer(Count, ({ tank }) => {
  if (tank !== "A") throw Count.error("no such tank", { status: 404 });
  return { bottles: 12 };
});
await plexus.transmit(SetPoint, { tank: "A", celsius: 9.5 });

for (const name of ["SIGINT", "SIGTERM"] as const) process.once(name, () => void plexus.close());
console.log("the cellar is open");
