/** Answers how many bottles a tank fills. Start as many as you like: they share the requests. */
import { AnswerError, Plexus } from "plexo";
import { Count } from "./stock.ts";

const url = process.argv[2] ?? "mesh://";
const bottles = new Map([
  ["A", 120],
  ["B", 80],
]);
const plexus = await Plexus.open(url);
await plexus.answer(Count, ({ tank }) => {
  const count = bottles.get(tank);
  if (count !== undefined) return { bottles: count };
  throw new AnswerError("there is no such tank", { data: { tanks: [...bottles.keys()] } });
}).ready;
console.log(`answering over ${url}`);
