/**
 * The three types of messages between a front and a writer of podpings. The types are also the
 * addresses.
 */
import { Neuron } from "plexo";
import { type CapnpValue, capnpCodec } from "plexo/capnp";
import * as schema from "./podping.capnp.ts";

const hiveWriter = "org.podcastindex.podping.hivewriter";
const { Medium, Reason } = schema;

/** To a writer: announce that the content at this IRI has changed. */
export const PodpingWrite = new Neuron(
  "PodpingWrite",
  hiveWriter,
  capnpCodec(schema.PodpingWrite, { enums: { medium: Medium, reason: Reason } }),
);
export type PodpingWrite = CapnpValue<schema.PodpingWrite>;

/** From a writer: this change will not be announced. */
export const PodpingWriteError = new Neuron(
  "PodpingWriteError",
  hiveWriter,
  capnpCodec(schema.PodpingWriteError, {
    enums: {
      "podpingWrite.medium": Medium,
      "podpingWrite.reason": Reason,
      errorType: schema.PodpingWriteError_ErrorType,
    },
  }),
);

/** From a writer: these changes have been announced. */
export const PodpingHiveTransaction = new Neuron(
  "PodpingHiveTransaction",
  hiveWriter,
  capnpCodec(schema.PodpingHiveTransaction, {
    enums: { "podpings.medium": Medium, "podpings.reason": Reason },
  }),
);
export type PodpingHiveTransaction = CapnpValue<schema.PodpingHiveTransaction>;
export type Podping = CapnpValue<schema.Podping>;
