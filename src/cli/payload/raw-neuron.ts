/** Creates a neuron of raw bytes for a topic whose type the command does not know. */
import { bytesCodec, Namespace, Neuron } from "plexo";

/** Whether this is a complete topic, rather than a pattern or a part of a topic. */
export function isCompleteTopic(topic: string): boolean {
  return !isPattern(topic) && topic.split(".").length >= 3;
}

export function isPattern(topic: string): boolean {
  const parts = topic.split(".");
  return parts.includes("*") || parts.includes(">");
}

/**
 * Unlike the monitor's, it copies its payloads, and is not announced as raw.
 * @param topic A complete topic.
 */
export function rawNeuron(topic: string): Neuron<Uint8Array> {
  const parts = topic.split(".");
  const [type = "", codecName = ""] = parts.slice(-2);
  const namespace = new Namespace(parts.slice(0, -2).join("."));
  return new Neuron(type, namespace, { ...bytesCodec, name: codecName });
}
