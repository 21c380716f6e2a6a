/** `worker.js URL`: books each sale by printing its id. */
import process from "node:process";
import { Plexus } from "plexo";
import { Sale } from "./types.ts";

const plexus = await Plexus.open(`${process.argv[2]}&service=booking&from=all`);
await plexus.react(Sale, ({ id }) => console.log(id), { concurrency: 20 }).ready;
console.log("ready");
