/** Handles stock requests, prints alerts, and publishes an encrypted recipe and the captions. */
import { AnswerError } from "plexo";
import { publishCaptions } from "../captions.ts";
import { every, join } from "../program.ts";
import { Alert, Count, Recipe } from "../types.ts";

const plexus = await join("office");
const bottles = { A: 1320, B: 860, C: 2140 };

plexus.answer(Count, ({ tank }) => {
  if (tank === "D") throw new AnswerError("tank D has not been bottled yet");
  return { bottles: bottles[tank] };
});
plexus.react(Alert, ({ tank, problem }) => console.log(`tank ${tank}: ${problem ?? "cool again"}`));
plexus.react(Recipe, ({ name }) => console.log(`brewing ${name}`));
await publishCaptions(plexus);
every(5000, () => plexus.transmit(Recipe, { name: "Cellar Pils", hops: ["Saaz", "Tettnang"] }));
