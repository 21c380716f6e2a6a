/** Patterns: those that were probably meant to match a topic, and do not. */
import { matches } from "../../topic.ts";
import type { Finding } from "./finding.ts";
import { namesakeOf } from "./names.ts";
import type { Picture } from "./picture.ts";

/** More would hide the rest. */
const findingsMax = 5;

/** Listeners whose patterns just miss the type. */
export function nearPatterns(picture: Picture): readonly Finding[] {
  const { topic, to, patterns } = picture;
  const findings = patterns.flatMap(({ node, pattern, isListened }): Finding | [] => {
    const miss = isListened && !to.includes(node) ? missOf(pattern, topic) : undefined;
    if (miss === undefined) return [];
    const isOnlyHope = miss.isCertain && to.length === 0;
    return {
      cause: "pattern",
      state: to.length > 0 ? "note" : isOnlyHope ? "wrong" : "unseen",
      text: `${picture.name(node)} listens to ${pattern}, which does not match ${topic}`,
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

/** Undefined if the pattern matches, or is about something else. */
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
  const namesake = namesakeOf(topic, [filled.join(".")]);
  if (namesake?.isSlip !== true) return undefined;
  const evidence = `they differ ${namesake.difference}`;
  return { evidence, remedy: "correct the pattern", isCertain: false };
}
