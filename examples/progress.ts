/** A streamed reply, which the requester cancels when it has enough. */
import { setTimeout } from "node:timers/promises";
import { Neuron, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";

const brewery = "dev.brewery";
const Press = new Neuron("Press", brewery, jsonCodec<{ litres: number }>());
const Pressed = new Neuron("Pressed", brewery, jsonCodec<{ litres: number }>());
const Pressing = new Question(Press, Pressed);

await using plexus = new Plexus();
const stopped = new Promise<void>((resolve) => {
  plexus.answer(Pressing, async function* ({ litres }, { signal }) {
    signal.addEventListener("abort", () => resolve());
    for (let done = 20; done <= litres; done += 20) {
      await setTimeout(50, undefined, { signal });
      yield { litres: done };
    }
  });
});

for await (const { value } of plexus.askAll(Pressing, { litres: 1_000 })) {
  console.log(`pressed: ${value?.litres} litres`);
  // Leaving the loop cancels the request. So does the option `signal`.
  if (value?.litres === 60) break;
}
await stopped;
console.log("the press has stopped");
