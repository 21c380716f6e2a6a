/** The TypeScript peer of the Python scripts in this folder. Argument: URL. */
import process from "node:process";
import { Neuron, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";

const brewery = "dev.brewery";
const reading = z.object({ tank: z.string(), celsius: z.number() });
const stock = z.object({ id: z.string(), tank: z.string() });
const level = z.union([
  z.object({ id: z.string(), bottles: z.number() }),
  z.object({ id: z.string(), error: z.string() }),
]);
const Temperature = new Neuron("Temperature", brewery, jsonCodec(reading));
const Alert = new Neuron("Alert", brewery, jsonCodec(z.object({ text: z.string() })));
const Stock = new Neuron("Stock", brewery, jsonCodec(stock));
const Level = new Neuron("Level", brewery, jsonCodec(level));

const url = process.argv[2] ?? "pubsub://127.0.0.1:5570?peers=127.0.0.1:5571";
const plexus = await Plexus.open(url);

plexus.react(Temperature, async ({ tank, celsius }) => {
  console.log(`tank ${tank} has ${celsius} °C`);
  if (celsius <= 18) return;
  await plexus.ready(Alert); // Python may not have subscribed yet.
  await plexus.transmit(Alert, { text: `tank ${tank} is too warm` });
});

// A thrown error would not reach Python, so the reply carries the error.
plexus.answer(new Question(Stock, Level), ({ id, tank }) =>
  tank === "A" ? { id, bottles: 12 } : { id, error: "no such tank" },
);

for (const name of ["SIGINT", "SIGTERM"] as const) process.once(name, () => void plexus.close());
console.log("the office is open");
