/** The kept types that `?discover` creates in the command's own plexus, which no network lists. */

const topics = ["Reading", "Flag", "Text", "Entity"].map((type) => `plexo.devices.${type}.json`);
const decoder = new TextDecoder();

/** Returns those that match one of the patterns; none if no URL has `discover`. */
export function discoveredTopics(via: readonly string[], patterns: readonly string[]): string[] {
  if (!via.some((url) => /[?&]discover(?:[=&]|$)/.test(url))) return [];
  return topics.filter((topic) => patterns.some((pattern) => matches(pattern, topic)));
}

/**
 * The key of a discovered value; undefined for anything else. A plexus has one `keep` for each
 * topic, so that of the command also gets the values that its plexus sends, which are not encoded.
 */
export function discoveredKey(topic: string, given: unknown): string | undefined {
  if (!topics.includes(topic)) return undefined;
  try {
    const value: unknown = given instanceof Uint8Array ? JSON.parse(decoder.decode(given)) : given;
    // "as": a wrong shape throws, or fails the check below.
    const { entity } = value as { readonly entity?: unknown };
    return typeof entity === "string" ? entity : undefined;
  } catch {
    return undefined;
  }
}

function matches(pattern: string, topic: string): boolean {
  const [wanted, given] = [pattern.split("."), topic.split(".")];
  const fits =
    wanted.at(-1) === ">" ? given.length >= wanted.length : given.length === wanted.length;
  return fits && wanted.every((part, index) => [given[index], "*", ">"].includes(part));
}
