/** Splits a topic into its parts. */

export interface TopicParts {
  readonly namespace: string;
  readonly name: string;
  readonly codec: string;
}

export function partsOf(topic: string): TopicParts {
  const parts = topic.split(".");
  // A non-plexo client may use a topic that has no codec.
  const codec = parts.length > 1 ? (parts.pop() ?? "") : "";
  const name = parts.pop() ?? "";
  return { namespace: parts.join("."), name, codec };
}
