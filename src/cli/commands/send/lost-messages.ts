/** Summarizes the messages that a transport accepted but did not deliver. */
import type { Counts, DropReason, Stats } from "plexo";

/** The drop reasons that apply to outgoing messages. */
const reasons = [
  "queue-full",
  "timed-out",
  "aborted",
  "closed",
  "unconfirmed",
  "refused",
  "unsendable",
] as const satisfies readonly DropReason[];

/**
 * Describes how many messages of a topic were lost, and why, from the counters of the transports.
 * Returns undefined if none was lost.
 */
export function describeLoss(
  stats: readonly Pick<Stats, "dropped" | "topics">[],
  topic: string,
): string | undefined {
  const counts = [
    ...reasons.map((reason) => {
      return { reason, count: sum(stats.map(({ dropped }) => dropped[reason] ?? 0)) };
    }),
    { reason: "unclaimed", count: sum(stats.map(({ topics }) => unclaimedOf(topics[topic]))) },
  ];
  const total = sum(counts.map(({ count }) => count));
  if (total === 0) return undefined;
  const parts = counts.filter(({ count }) => count > 0);
  const why = parts.map(({ reason, count }) => `${count} ${reason}`).join(", ");
  // An unconfirmed message may or may not have arrived.
  const isCertain = parts.every(({ reason }) => reason !== "unconfirmed");
  const what = isCertain ? "were not sent" : "may not have arrived";
  return `messages that ${what}: ${total} (${why})`;
}

/**
 * How many messages were published without a subscriber. Subtracts the received messages, which can
 * count as `unclaimed` too.
 */
function unclaimedOf(counts: Counts | undefined): number {
  return Math.max(0, (counts?.dropped.unclaimed ?? 0) - (counts?.received ?? 0));
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
