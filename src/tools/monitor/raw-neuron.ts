/** Creates neurons for topics whose types the monitor does not know. */
import { Namespace } from "../../core/namespace.ts";
import { Neuron, type NeuronOptions } from "../../core/neuron.ts";

const asIs = (bytes: Uint8Array): Uint8Array => bytes;

/** Its values are payloads, which are not copied. @throws {UsageError} if the topic is malformed. */
export function rawNeuron(
  topic: string,
  options: NeuronOptions<Uint8Array>,
  decode: (bytes: Uint8Array) => Uint8Array = asIs,
): Neuron<Uint8Array> {
  const parts = topic.split(".");
  const [type = "", name = ""] = parts.slice(-2);
  const namespace = new Namespace(parts.slice(0, -2).join("."));
  return new Neuron(type, namespace, { name, encode: asIs, decode, isRaw: true }, options);
}
