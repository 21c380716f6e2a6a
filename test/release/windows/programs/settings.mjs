// Prints the stored set-point, replaces it with the argument, and runs until it is killed.
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { fileStore } from "plexo/store";
import * as z from "zod";

const codec = jsonCodec(z.object({ tank: z.string(), celsius: z.number() }));
const SetPoint = new Neuron("SetPoint", "dev.brewery", codec, { keep: "tank", durable: true });

const plexus = await Plexus.open("mesh://", { store: fileStore("./Zustände") });
const state = plexus.state(SetPoint);
await state.ready;
console.log(`found ${state.entry("Gärtank")?.value.celsius}`);
await plexus.transmit(SetPoint, { tank: "Gärtank", celsius: Number(process.argv[2]) });
console.log("saved");
