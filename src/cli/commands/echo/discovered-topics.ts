/** The kept types that `?discover` creates in the command's own plexus, which no network lists. */

/** Returns those that match one of the patterns; none if no URL has `discover`. */
export async function discoveredTopics(
  via: readonly string[],
  patterns: readonly string[],
): Promise<readonly string[]> {
  if (!via.some((url) => /[?&]discover(?:[=&]|$)/.test(url))) return [];
  const { Entity, Flag, Reading, Text } = await import("plexo/mqtt");
  const topics = [Reading, Flag, Text, Entity].map(({ name }) => name);
  return topics.filter((topic) => patterns.some((pattern) => matches(pattern, topic)));
}

function matches(pattern: string, topic: string): boolean {
  const [wanted, given] = [pattern.split("."), topic.split(".")];
  const fits =
    wanted.at(-1) === ">" ? given.length >= wanted.length : given.length === wanted.length;
  return fits && wanted.every((part, index) => [given[index], "*", ">"].includes(part));
}
