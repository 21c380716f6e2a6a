/** One value in six formats: the codec is the last part of its address. */
import { create } from "@bufbuild/protobuf";
import { type Codec, Neuron, Plexus } from "plexo";
import { avroCodec } from "plexo/avro";
import { capnpCodec } from "plexo/capnp";
import { cborCodec } from "plexo/cbor";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { protobufCodec } from "plexo/protobuf";
import * as z from "zod";
import { Reading as ReadingStruct } from "./formats/reading.capnp.ts";
import { ReadingSchema } from "./formats/reading_pb.ts";

const reading = z.object({ tank: z.string(), celsius: z.number(), flags: z.array(z.string()) });
type Reading = z.infer<typeof reading>;

const avroSchema = {
  type: "record",
  name: "Reading",
  fields: [
    { name: "tank", type: "string" },
    { name: "celsius", type: "double" },
    { name: "flags", type: { type: "array", items: "string" } },
  ],
};

await using plexus = new Plexus();

async function show<T>(codec: Codec<T>, value: T): Promise<void> {
  const Temperature = new Neuron("Temperature", "dev.brewery", codec);
  // A raw reactant gets the bytes as another process would.
  plexus.reactRaw(Temperature, (bytes) =>
    console.log(`${Temperature.name}: ${bytes.length} bytes`),
  );
  await plexus.transmit(Temperature, value);
}

const value: Reading = { tank: "A17", celsius: 11.42, flags: ["calibrated"] };
await show(jsonCodec(reading), value);
await show(msgpackCodec(reading), value);
await show(cborCodec(reading), value);
await show(protobufCodec(ReadingSchema), create(ReadingSchema, value));
await show(capnpCodec(ReadingStruct), value);
await show(avroCodec<Reading>(avroSchema), value);
