/** Neurons for tests of the core. */
import { Namespace } from "../../src/core/namespace.ts";
import { Neuron } from "../../src/core/neuron.ts";
import { CountingCodec } from "./counting-codec.ts";

export const namespace: Namespace = new Namespace("dev", "brewery");

/** A neuron for text with its own codec, whose work can be counted. */
export function textNeuron(type = "Text"): Neuron<string> & { readonly codec: CountingCodec } {
  const codec = new CountingCodec();
  return Object.assign(new Neuron(type, namespace, codec), { codec });
}
