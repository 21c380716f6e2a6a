/** Stores the camera's recipe, and asks it about three bottles. Arguments: URL, folder of the store. */
import process from "node:process";
import { create } from "@bufbuild/protobuf";
import { Neuron, Plexus, Question } from "plexo";
import { protobufCodec } from "plexo/protobuf";
import { fileStore } from "plexo/store";
import { InspectionSchema, InspectSchema, RecipeSchema, VerdictSchema } from "./camera_pb.ts";

const Recipe = new Neuron("Recipe", "dev.bottling", protobufCodec(RecipeSchema), {
  keep: true,
  durable: true,
});
const Inspection = new Neuron("Inspection", "dev.bottling", protobufCodec(InspectionSchema));
const Inspect = new Question(
  new Neuron("Inspect", "dev.bottling", protobufCodec(InspectSchema)),
  new Neuron("Verdict", "dev.bottling", protobufCodec(VerdictSchema)),
);

const [url = "mesh://", folder = "plexo-store"] = process.argv.slice(2);
await using plexus = await Plexus.open(url, { store: fileStore(folder) });
await plexus.react(Inspection, ({ bottle, millilitres, jpeg }) => {
  console.log(`bottle ${bottle} holds ${millilitres} ml, in a JPEG of ${jpeg.length} bytes`);
}).ready;

if (plexus.state(Recipe).entry() === undefined) {
  await plexus.transmit(Recipe, create(RecipeSchema, { millilitresMin: 700 }));
  console.log("stored the recipe");
}
await plexus.ready(Inspect.asked);
for (const bottle of [1n, 2n, 3n]) {
  const { isGood } = await plexus.ask(Inspect, create(InspectSchema, { bottle }));
  console.log(`bottle ${bottle} is ${isGood ? "good" : "rejected"}`);
}
