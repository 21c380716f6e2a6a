/** The topics of a request and its reply, as the user gives them. */
import { UsageError } from "plexo";
import { isCompleteTopic } from "./topic-kinds.ts";

/** @throws {UsageError} if the topic is incomplete. */
export function wholeTopic(topic: string): string {
  if (isCompleteTopic(topic)) return topic;
  throw new UsageError(`${topic} is not a whole topic, such as dev.brewery.Stock.json`, {
    details: { topic },
  });
}

/** Returns the default topic of replies: `dev.brewery.StockAnswer.json`. */
export function defaultReplyTopic(topic: string): string {
  const end = topic.lastIndexOf(".");
  return end === -1 ? topic : `${topic.slice(0, end)}Answer${topic.slice(end)}`;
}
