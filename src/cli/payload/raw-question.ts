/** Creates a `Question` of raw bytes for request and reply types that the command does not know. */
import { type Neuron, Question, UsageError } from "plexo";
import { isCompleteTopic, rawNeuron } from "./raw-neuron.ts";

/** @throws {UsageError} if a topic is incomplete, or both are the same. */
export function rawQuestion(topic: string, answerTopic: string): Question<Uint8Array, Uint8Array> {
  return new Question(neuronOf(topic), neuronOf(answerTopic));
}

/** @throws {UsageError} */
function neuronOf(topic: string): Neuron<Uint8Array> {
  if (isCompleteTopic(topic)) return rawNeuron(topic);
  throw new UsageError(`${topic} is not a whole topic, such as dev.brewery.Stock.json`, {
    details: { topic },
  });
}

/** Returns the default topic of replies: `dev.brewery.StockAnswer.json`. */
export function defaultReplyTopic(topic: string): string {
  const end = topic.lastIndexOf(".");
  return end === -1 ? topic : `${topic.slice(0, end)}Answer${topic.slice(end)}`;
}
