/** One sentence for each staged fault. The console shows them above its pages. */
import { Neuron, type Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";
import { Temperature, tanks } from "./types.ts";

const caption = jsonCodec(
  z.object({ overview: z.string(), types: z.string(), plot: z.array(z.array(z.string())) }),
);
const Caption = new Neuron("Caption", "plexo.demo", caption, { keep: true });

const outage =
  "Tank B’s thermometer drops out once a minute, and its history then fills the gap in the plot.";
const kill = "The program “shed” gets killed, so tank D turns stale.";
const typo = "The program “panel” misspells Temperature, so it receives nothing.";

export async function publishCaptions(plexus: Plexus): Promise<void> {
  await plexus.transmit(Caption, {
    overview: `${outage} ${kill}`,
    types: `${typo} ${outage} ${kill}`,
    // The rows that the overview ticks at first.
    plot: tanks.map((tank) => [Temperature.name, tank, "celsius"]),
  });
}
