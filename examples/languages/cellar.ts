/** The program that the clients in this folder reach through a gateway. Argument: URL. */
import process from "node:process";
import { Plexus } from "plexo";
import { Count, SetPoint, Temperature } from "./types.ts";

const plexus = await Plexus.open(process.argv[2] ?? "mesh://");
plexus.react(Temperature, ({ tank, celsius }) => console.log(`tank ${tank} has ${celsius} °C`));
plexus.answer(Count, ({ tank }) => {
  if (tank !== "A") throw Count.error("no such tank", { status: 404 });
  return { bottles: 12 };
});
await plexus.transmit(SetPoint, { tank: "A", celsius: 9.5 });

for (const name of ["SIGINT", "SIGTERM"] as const) process.once(name, () => void plexus.close());
console.log("the cellar is open");
