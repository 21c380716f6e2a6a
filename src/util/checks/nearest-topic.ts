/** Finds the known topic that a user probably meant, for "did you mean" hints. */
import { comparedMax, nearest } from "./nearest-name.ts";

export interface NearTopic {
  readonly topic: string;
  /**
   * How the two topics differ:
   * - `slip`: in a few letters, as after a typo;
   * - `part`: in the namespace, or one topic has an extra part;
   * - `abbreviation`: one part is a prefix of the corresponding part;
   * - `no-codec`: one topic lacks the last part, which names the codec.
   */
  readonly kind: "abbreviation" | "part" | "slip" | "no-codec";
}

/** Ordered from the weakest to the strongest evidence that the same topic was meant. */
const kinds: readonly NearTopic["kind"][] = ["abbreviation", "part", "slip", "no-codec"];

/** The topic in `topics` that is most similar to `topic`, if any is similar. */
export function nearestTopic(topic: string, topics: readonly string[]): NearTopic | undefined {
  const near = topics.slice(0, comparedMax).flatMap((each) => {
    const kind = kindOf(topic.toLowerCase().split("."), each.toLowerCase().split("."));
    return kind === undefined ? [] : { topic: each, kind };
  });
  const best = kinds.findLast((kind) => near.some((each) => each.kind === kind));
  const candidates = near.filter(({ kind }) => kind === best);
  const names = candidates.map((each) => each.topic);
  const name = nearest(topic, names) ?? names[0];
  return candidates.find((each) => each.topic === name);
}

function kindOf(
  parts: readonly string[],
  others: readonly string[],
): NearTopic["kind"] | undefined {
  const [short, long] = parts.length < others.length ? [parts, others] : [others, parts];
  if (long.length === short.length + 1) {
    const at = long.findIndex((part, index) => part !== short[index]);
    if (at === short.length) return "no-codec";
    return long.toSpliced(at, 1).every((part, index) => part === short[index]) ? "part" : undefined;
  }
  if (long.length !== short.length) return undefined;
  const different = [...parts.keys()].filter((index) => parts[index] !== others[index]);
  if (different.every((index) => isTypo(parts[index] ?? "", others[index] ?? ""))) return "slip";
  const [first = 0, ...more] = different;
  // The type and its codec are the same.
  const isNamespace = first < parts.length - 2;
  const [part = "", other = ""] = [parts[first], others[first]];
  if (more.length > 0 || differOnlyInDigits(part, other)) return undefined;
  if (isNamespace) return "part";
  return part.startsWith(other) || other.startsWith(part) ? "abbreviation" : undefined;
}

function isTypo(one: string, other: string): boolean {
  return !differOnlyInDigits(one, other) && nearest(one, [other]) !== undefined;
}

/** Whether the names differ only in digits, which is usually intended: `tank1` and `tank2`. */
function differOnlyInDigits(one: string, other: string): boolean {
  return one.replaceAll(/\d+/g, "0") === other.replaceAll(/\d+/g, "0");
}
