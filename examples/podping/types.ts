/**
 * The three types of messages between a front and a writer of podpings. The types are also the
 * addresses.
 */
import { Neuron } from "plexo";
import { type CapnpValue, capnpCodec } from "plexo/capnp";
import * as schema from "./podping.capnp.ts";

const hiveWriter = "org.podcastindex.podping.hivewriter";

/** To a writer: announce that the content at this IRI has changed. */
export const PodpingWrite = new Neuron("PodpingWrite", hiveWriter, capnpCodec(schema.PodpingWrite));
export type PodpingWrite = CapnpValue<schema.PodpingWrite>;

/** From a writer: this change will not be announced. */
export const PodpingWriteError = new Neuron(
  "PodpingWriteError",
  hiveWriter,
  capnpCodec(schema.PodpingWriteError),
);

/** From a writer: these changes have been announced. */
export const PodpingHiveTransaction = new Neuron(
  "PodpingHiveTransaction",
  hiveWriter,
  capnpCodec(schema.PodpingHiveTransaction),
);
export type PodpingHiveTransaction = CapnpValue<schema.PodpingHiveTransaction>;
export type Podping = CapnpValue<schema.Podping>;
