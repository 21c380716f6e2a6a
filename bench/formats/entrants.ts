/** The codecs to measure, each with all three messages. */
import { create } from "@bufbuild/protobuf";
import type { Codec } from "plexo";
import { avroCodec } from "plexo/avro";
import { capnpCodec } from "plexo/capnp";
import { cborCodec } from "plexo/cbor";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { pickleCodec } from "plexo/pickle";
import { protobufCodec } from "plexo/protobuf";
import { structuredCloneCodec } from "plexo/structured-clone";
import * as avro from "./avro-schemas.ts";
import * as capnp from "./messages.capnp.ts";
import { curve, delivery, reading } from "./messages.ts";
import * as protobuf from "./messages_pb.ts";

/** A codec with one of the messages, in the form that this codec needs. */
interface Sample {
  readonly codec: Codec<unknown>;
  readonly value: unknown;
}

export interface FormatEntrant {
  readonly name: string;
  readonly reading: Sample;
  readonly delivery: Sample;
  readonly curve: Sample;
}

export const entrants: readonly FormatEntrant[] = [
  same("json", jsonCodec()),
  same("msgpack", msgpackCodec()),
  same("cbor", cborCodec()),
  same("structured-clone", structuredCloneCodec()),
  same("pickle", pickleCodec()),
  {
    name: "avro",
    reading: sample(avroCodec(avro.reading), reading),
    delivery: sample(avroCodec(avro.delivery), delivery),
    curve: sample(avroCodec(avro.curve), curve),
  },
  {
    name: "protobuf",
    reading: sample(
      protobufCodec(protobuf.ReadingSchema),
      create(protobuf.ReadingSchema, { ...reading }),
    ),
    delivery: sample(
      protobufCodec(protobuf.DeliverySchema),
      create(protobuf.DeliverySchema, { ...delivery, casks: [...delivery.casks] }),
    ),
    curve: sample(
      protobufCodec(protobuf.CurveSchema),
      create(protobuf.CurveSchema, { ...curve, celsius: [...curve.celsius] }),
    ),
  },
  {
    name: "capnp",
    reading: sample(capnpCodec(capnp.Reading, { enums: {} }), reading),
    delivery: sample(capnpCodec(capnp.Delivery, { enums: {} }), {
      ...delivery,
      casks: [...delivery.casks],
    }),
    curve: sample(capnpCodec(capnp.Curve), { ...curve, celsius: [...curve.celsius] }),
  },
];

/** An entrant whose codec takes any data. */
function same(name: string, codec: Codec<unknown>): FormatEntrant {
  return {
    name,
    reading: { codec, value: reading },
    delivery: { codec, value: delivery },
    curve: { codec, value: curve },
  };
}

/**
 * Makes a sample. The type parameter ensures that the value fits the codec; `Sample` itself forgets the
 * type.
 */
function sample<T>(codec: Codec<T>, value: NoInfer<T>): Sample {
  return { codec, value };
}
