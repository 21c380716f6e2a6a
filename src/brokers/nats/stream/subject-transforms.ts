/**
 * Detects subject transforms that divert a topic. Since nats-server 2.10, a stream can store a
 * message under another subject than it was published to. A consumer of the original subject then
 * gets nothing. Source: NATS ADR-30 and ADR-36.
 */
import type { StreamConfig, SubjectTransformConfig } from "@nats-io/jetstream";
import { covers, overlaps } from "../../shared/minimal-subscriptions.ts";

export type SubjectRules = Partial<
  Pick<StreamConfig, "subjects" | "subject_transform" | "sources">
>;

/**
 * Finds a transform that moves messages away from `subject`.
 * @returns undefined if there is none, or if some messages may still be stored under `subject`.
 */
export function findDivertingTransform(
  { subjects = [], subject_transform: own, sources = [] }: SubjectRules,
  subject: string,
): SubjectTransformConfig | undefined {
  const isFrom = ({ src }: SubjectTransformConfig): boolean => overlaps(src || ">", subject);
  const isTo = (transform: SubjectTransformConfig): boolean =>
    overlaps(withoutNumbers(targetOf(transform)), withoutNumbers(subject));
  // The stream's own transform also applies to what it copies from its sources.
  if (own !== undefined && isTo(own)) return undefined;
  if (own !== undefined && covers(own.src || ">", subject)) return own;
  if (subjects.some((each) => overlaps(each, subject))) return undefined;
  const transforms = sources.map(({ subject_transforms: list = [] }) => list);
  if (transforms.some((list) => list.length === 0 || list.some(isTo))) return undefined;
  return transforms.flat().find(isFrom);
}

/** A pattern that matches every subject that the transform can produce. */
function targetOf({ src, dest }: SubjectTransformConfig): string {
  // A transform without a destination only filters.
  if (!dest) return src || ">";
  const tokens: string[] = [];
  for (const token of dest.split(".")) {
    if (/^\$\d+$|^\{\{\s*wildcard\b/i.test(token)) tokens.push("*");
    else if (/^\{\{\s*partition\b/i.test(token)) tokens.push("0");
    // Functions such as `split` produce several tokens.
    else if (token.includes("{{")) return [...tokens, ">"].join(".");
    else tokens.push(token);
  }
  return tokens.join(".");
}

/** Makes all numbers equal, since a partition may be any of them. */
function withoutNumbers(pattern: string): string {
  return pattern.replaceAll(/(?<=^|\.)\d+(?=\.|$)/g, "0");
}
