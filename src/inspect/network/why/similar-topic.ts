/** Finds the topic that another one was probably meant to be, and describes how they differ. */

import { similarTopic } from "../../../core/topic.ts";
import { nearestTopic } from "../../../util/checks/nearest-topic.ts";

export interface SimilarTopic {
  readonly topic: string;
  readonly cause: "other-codec" | "other-name";
  /** Completes the sentence "they differ …". */
  readonly difference: string;
  readonly remedy: string;
  /** False for names that may differ on purpose. */
  readonly isCertain: boolean;
  /** True if only a few letters differ. */
  readonly isTypo: boolean;
  /** True if one name is only a prefix of the other, so that they may well be two types. */
  readonly isDoubtful?: boolean;
}

const certain = { isCertain: true, isTypo: true } as const;

/** Returns the entry of `topics` that was probably meant to be `topic`. */
export function findSimilarTopic(
  topic: string,
  topics: readonly string[],
): SimilarTopic | undefined {
  const similar = similarTopic(topic, topics);
  if (similar?.difference === "codec") {
    const difference = `in the codec, the last part: ${lastPart(similar.topic)} and ${lastPart(topic)}`;
    const remedy = "give both programs the same codec";
    return { topic: similar.topic, cause: "other-codec", difference, remedy, ...certain };
  }
  const cause = "other-name";
  if (similar !== undefined) {
    const difference = "in characters that look the same, such as ö as one character or two";
    const remedy = "apply normalize() to both names";
    return { topic: similar.topic, cause, difference, remedy, ...certain };
  }
  const near = nearestTopic(topic, topics);
  if (near === undefined) return undefined;
  const { topic: other, kind } = near;
  if (kind === "no-codec") {
    const [short, long] = topic.length < other.length ? [topic, other] : [other, topic];
    const difference = `in the codec, the last part: ${short} lacks ${lastPart(long)}`;
    return { topic: other, cause, difference, remedy: `write ${long}`, ...certain };
  }
  const remedy = "share the module that makes the neuron, or correct the spelling";
  const isCertain = other.toLowerCase() === topic.toLowerCase();
  const difference = differenceOf(other, topic);
  const [isTypo, isDoubtful] = [kind === "slip", kind === "abbreviation"];
  return { topic: other, cause, difference, remedy, isCertain, isTypo, isDoubtful };
}

function differenceOf(one: string, other: string): string {
  if (one.toLowerCase() === other.toLowerCase()) return "in capital letters only";
  const [parts, otherParts] = [one.split("."), other.split(".")];
  const pairs = parts.flatMap((part, index) => {
    const otherPart = otherParts[index];
    return part === otherPart ? [] : `${part} and ${otherPart ?? "nothing"}`;
  });
  return parts.length === otherParts.length ? `in ${pairs.join(", and ")}` : "in their parts";
}

function lastPart(topic: string): string {
  return topic.slice(topic.lastIndexOf(".") + 1);
}
