/** Reports patterns that were probably meant to match a topic, but do not. */
import { matches } from "../../../core/topic.ts";
import type { Finding } from "./finding.ts";
import { findSimilarTopic } from "./similar-topic.ts";
import type { TopicSnapshot } from "./topic-snapshot.ts";

/** More findings of this kind would hide the others. */
const findingsMax = 5;

/** Reports the listeners whose patterns almost match the topic. */
export function nearPatterns(snapshot: TopicSnapshot): readonly Finding[] {
  const { topic, to, patterns } = snapshot;
  const findings = patterns.flatMap(({ node, pattern, isListened }): Finding | [] => {
    const miss = isListened && !to.includes(node) ? missOf(pattern, topic) : undefined;
    if (miss === undefined) return [];
    const isOnlyCandidate = miss.isCertain && to.length === 0;
    return {
      cause: "pattern",
      state: to.length > 0 ? "note" : isOnlyCandidate ? "wrong" : "unseen",
      text: `${snapshot.name(node)} listens to ${pattern}, which does not match ${topic}`,
      evidence: miss.evidence,
      remedy: miss.remedy,
    };
  });
  return findings.slice(0, findingsMax);
}

interface Miss {
  readonly evidence: string;
  readonly remedy: string;
  readonly isCertain: boolean;
}

/** Returns undefined if the pattern matches, or is unrelated to the topic. */
function missOf(pattern: string, topic: string): Miss | undefined {
  if (matches(pattern, topic)) return undefined;
  const longer = pattern.endsWith("*") ? `${pattern.slice(0, -1)}>` : `${pattern}.>`;
  if (!pattern.endsWith(">") && matches(longer, topic)) {
    const evidence = "* stands for exactly one part, and the codec is a part of the topic";
    return { evidence, remedy: `write "${longer}"`, isCertain: true };
  }
  const parts = topic.split(".");
  const filled = pattern.split(".").flatMap((part, index) => {
    if (part === ">") return parts.slice(index);
    return part === "*" ? (parts[index] ?? part) : part;
  });
  if (filled.join(".") === topic) {
    const evidence = "> stands for at least one further part";
    return { evidence, remedy: `write "${topic}"`, isCertain: true };
  }
  const similar = findSimilarTopic(topic, [filled.join(".")]);
  if (similar?.isTypo !== true) return undefined;
  const evidence = `they differ ${similar.difference}`;
  return { evidence, remedy: "correct the pattern", isCertain: false };
}
