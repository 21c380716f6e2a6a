/** Classifies the topics that are given as arguments. */

/** Whether this is a complete topic, rather than a pattern or a part of a topic. */
export function isCompleteTopic(topic: string): boolean {
  return !isPattern(topic) && topic.split(".").length >= 3;
}

export function isPattern(topic: string): boolean {
  const parts = topic.split(".");
  return parts.includes("*") || parts.includes(">");
}
