/** One value in several formats: the codec is the last part of its address. */
import { type Codec, Neuron, Plexus } from "plexo";
import { cborCodec } from "plexo/cbor";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import * as z from "zod";

const brewery = "dev.brewery";
const reading = z.object({ tank: z.string(), celsius: z.number(), flags: z.array(z.string()) });
type Reading = z.infer<typeof reading>;

const codecs: readonly Codec<Reading>[] = [
  jsonCodec(reading),
  msgpackCodec(reading),
  cborCodec(reading),
];

await using plexus = new Plexus();
for (const codec of codecs) {
  const Temperature = new Neuron("Temperature", brewery, codec);
  // A raw reactant gets the bytes as another process would.
  plexus.reactRaw(Temperature, (bytes) =>
    console.log(`${Temperature.name}: ${bytes.length} bytes`),
  );
  await plexus.transmit(Temperature, { tank: "A17", celsius: 11.42, flags: ["calibrated"] });
}
