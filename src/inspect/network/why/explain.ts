/** Traces a type from its senders to its listeners, and reports where its messages stop. */
import { checkTopic } from "../../../core/topic.ts";
import type { Network } from "../network.ts";
import { findingsAt } from "./arrival-findings.ts";
import { slowSubscriberFindings } from "./backpressure-findings.ts";
import { delayFindings } from "./delay-findings.ts";
import type { Finding, FindingCause, Obstacles } from "./finding.ts";
import { findingsOfReaders } from "./follower-findings.ts";
import { missingSideFindings } from "./missing-side-findings.ts";
import { nearPatterns } from "./pattern-findings.ts";
import { requesterFinding, requestTopicOf } from "./request-findings.ts";
import { connectionFindings } from "./sender-findings.ts";
import { strayTopicFindings } from "./similar-topic-findings.ts";
import { TopicSnapshot } from "./topic-snapshot.ts";

export type { Finding, FindingCause, Obstacles };

/** Options of `explain`. */
export interface ExplainOptions {
  /**
   * Compares the schemas of a listener and a sender, so that findings can name the mismatch.
   * The function must be synchronous: load the schemas first, with `loadSchema` of `plexo/schemas`.
   */
  readonly obstacles?: Obstacles | undefined;
}

const order = ["wrong", "note", "unseen", "ok"];

/**
 * Reports whether the messages of a type arrive now, and if not, why. It compares what the programs
 * of the network have reported in the last four seconds; `diagnose` waits until there is enough
 * data. For a reply type without subscribers, it explains the request type.
 * @returns The findings, sorted by state: `wrong`, `note`, `unseen`, `ok`.
 * @throws {UsageError} if `topic` is not a topic.
 */
export function explain(
  network: Network,
  topic: string,
  { obstacles = () => [] }: ExplainOptions = {},
): readonly Finding[] {
  checkTopic(topic);
  const snapshot = new TopicSnapshot(network, requestTopicOf(network, topic) ?? topic);
  const findings = [
    ...findingsOf(snapshot, obstacles),
    ...slowSubscriberFindings(snapshot),
    ...delayFindings(snapshot),
  ];
  // Several pairs of programs may have the same trouble.
  const distinct = new Map(findings.map((each) => [each.text, each]));
  return [...distinct.values()].toSorted(
    (one, other) => order.indexOf(one.state) - order.indexOf(other.state),
  );
}

function findingsOf(snapshot: TopicSnapshot, obstacles: Obstacles): readonly Finding[] {
  const { from, listeners } = snapshot;
  const arrivals = findingsOfReaders(snapshot, (each) => findingsAt(each, snapshot, obstacles));
  if (from.length === 0) return missingSideFindings("sender", snapshot, arrivals);
  const requests = from.flatMap((each) => requesterFinding(each, snapshot) ?? []);
  if (listeners.length === 0)
    return [...missingSideFindings("receiver", snapshot, []), ...requests];
  const nearMisses = [...strayTopicFindings(snapshot), ...nearPatterns(snapshot)];
  return [...arrivals, ...requests, ...connectionFindings(snapshot, undefined), ...nearMisses];
}
