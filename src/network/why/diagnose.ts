/** Diagnose: watches a type until its samples show whether it arrives, and explains the result. */
import { systemClock } from "../../io/clock.ts";
import type { Network } from "../network.ts";
import { type ExplainOptions, explain, type Finding } from "./explain.ts";
import { busyMsMin, isWorking } from "./listener.ts";
import { Picture } from "./picture.ts";
import { requestTopicOf } from "./requests.ts";
import { reportMs } from "./traffic.ts";

const checkMs = 150;
/** Each program has sent a second sample by then. */
const watchMsMin = 1_000;
/** By then, a sender that has just stopped is overdue, and a reactant that has just begun hangs. */
const watchMs = 3_200;
/** For messages that were sent, and may still arrive. */
const watchMsMax = 5_000;

/**
 * Watches a type for up to five seconds, and then returns what `explain` says. It ends as soon as
 * the result is clear. Call it after `network.ready`.
 * @throws {UsageError} (rejects) if `topic` is not a topic.
 */
export async function diagnose(
  network: Network,
  topic: string,
  options?: ExplainOptions,
): Promise<readonly Finding[]> {
  const startMs = systemClock.nowMs();
  for (let wasLate = false; ; ) {
    const findings = explain(network, topic, options);
    const picture = new Picture(network, requestTopicOf(network, topic) ?? topic);
    const watchedMs = picture.nowMs - startMs;
    // After a blocked event loop, reports wait in the sockets.
    if (watchedMs >= (wasLate ? 2 * watchMsMax : neededMs(findings, picture))) return findings;
    const sleptMs = systemClock.nowMs();
    await new Promise<void>((resolve) => systemClock.startTimer(checkMs, resolve));
    wasLate = systemClock.nowMs() - sleptMs > reportMs;
  }
}

/** For how long the type has to be watched before these findings stand. */
function neededMs(findings: readonly Finding[], picture: Picture): number {
  const { from, to, listeners } = picture;
  const isWrong = findings.some(({ state }) => state === "wrong");
  // A program behind a bridge may be reported a little later.
  const isMissing = findings.some(({ cause }) => cause.startsWith("nobody-"));
  if (isWrong && !isMissing && listeners.every(({ deliveredCount }) => deliveredCount === 0))
    return 0;
  if (listeners.length === 0) return watchMsMin;
  // With several listeners, the failure of another one may not be known yet.
  if (isWrong && to.length === 1) return watchMsMin;
  const isSending = from.some((node) => picture.traffic(node).isSending);
  const mayArrive = findings.some(
    ({ cause, state }) => cause === "connection" && state === "unseen",
  );
  if (isSending && mayArrive) return watchMsMax;
  const isClear = to.every(
    (node) => isWorking(node, picture) && picture.traffic(node).stallMs < busyMsMin,
  );
  return isClear && (isSending || from.length === 0) ? watchMsMin : watchMs;
}
