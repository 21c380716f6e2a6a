/** Creates a neuron of raw bytes for a topic whose type the command does not know. */
import { Buffer } from "node:buffer";
import { bytesCodec, Namespace, Neuron, type NeuronOptions, UsageError } from "plexo";

/** Whether this is a complete topic, rather than a pattern or a part of a topic. */
export function isCompleteTopic(topic: string): boolean {
  return !isPattern(topic) && topic.split(".").length >= 3;
}

function isPattern(topic: string): boolean {
  const parts = topic.split(".");
  return parts.includes("*") || parts.includes(">");
}

/** @param topic A complete topic. */
export function rawNeuron(topic: string, options?: NeuronOptions<Uint8Array>): Neuron<Uint8Array> {
  const parts = topic.split(".");
  const [type = "", codecName = ""] = parts.slice(-2);
  const namespace = new Namespace(parts.slice(0, -2).join("."));
  return new Neuron(type, namespace, { ...bytesCodec, name: codecName }, options);
}

/**
 * Returns the neuron that `plexo echo --kept` subscribes to.
 * @throws {UsageError} if it is a pattern, or not a whole topic.
 */
export function keptNeuronOf(topic: string): Neuron<Uint8Array> {
  if (!isCompleteTopic(topic)) {
    const problem = isPattern(topic) ? "is a pattern" : "is not";
    throw new UsageError(
      `--kept takes whole topics, such as dev.brewery.Temperature.json, and ${topic} ${problem}: ` +
        "programs are asked for what they keep of one type at a time. Name each topic, or leave out --kept",
      { details: { topic } },
    );
  }
  // Only the senders know their keys. With the payload as the key, no kept value replaces another.
  const keep = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");
  return rawNeuron(topic, { keep });
}
