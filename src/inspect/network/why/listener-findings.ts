/** Checks what happens to the messages that reach a reactant or a request handler. */

import type { Obstacle } from "../../../codec/schema.ts";
import { verdictOf } from "../../../codec/schema-verdict.ts";
import type { Trouble, TypeListener } from "../network.ts";
import type { Finding, Obstacles } from "./finding.ts";
import { isReplying, responderFindings } from "./request-findings.ts";
import { countOf, isRecent, type TopicSnapshot } from "./topic-snapshot.ts";
import { durationText } from "./traffic.ts";
import { troubleFinding } from "./trouble-finding.ts";

/** A reactant that has finished no call for this long is busy. */
export const busyMsMin = 400;
/**
 * A call counts as hanging after this time, or after twice the longest earlier stall if that is
 * more.
 */
const hangMsMin = 2_000;
/** A shorter queue does not count as a backlog. */
const backlogMin = 10;
/** After this many failures in a row, a reactant counts as broken. */
const failingCountMin = 3;

/** Whether messages arrive now, and are handled without an error. */
export function isWorking(node: string, snapshot: TopicSnapshot): boolean {
  const traffic = snapshot.traffic(node);
  return traffic.isResponder ? isReplying(node, snapshot) : traffic.isSucceeding;
}

/** Returns the problems at a listener, the most specific first. */
export function listenerFindings(
  listener: TypeListener,
  snapshot: TopicSnapshot,
  obstacles: Obstacles,
): readonly Finding[] {
  const { node } = listener;
  const busy = busyFinding(node, snapshot) ?? backlogFinding(node, snapshot);
  const troubles = troublesAt(node, snapshot).flatMap((trouble) => {
    const state = stateOf(trouble, node, busy, snapshot);
    const { isResponder } = snapshot.traffic(node);
    const side = isResponder ? "responding" : "receiving";
    const finding =
      schemaFinding(trouble, listener, snapshot, obstacles) ??
      troubleFinding(trouble, side, snapshot.name(node), snapshot.topic);
    if (state === undefined || finding === undefined) return [];
    return { ...finding, state };
  });
  const misread = meaningFindings(listener, snapshot, obstacles);
  return [...troubles, ...misread, ...(busy ? [busy] : []), ...responderFindings(node, snapshot)];
}

/**
 * Newest first. If very many types fail, some have only a counter, so this builds a trouble from
 * it.
 */
function troublesAt(node: string, snapshot: TopicSnapshot): readonly Trouble[] {
  const troubles = snapshot.troubles.filter((each) => each.node === node).toReversed();
  const { activity, arrived } = snapshot.traffic(node);
  const { failingCount, failedCount = 0, undecodableCount = 0 } = activity;
  if (!failingCount || troubles.some(isFailure)) return troubles;
  const what = failedCount > undecodableCount ? "reactant-failed" : "undecodable";
  const last = new Date(Date.now() - (arrived?.ageMs ?? 0));
  const count = Math.max(failedCount, undecodableCount);
  return [{ node, what, message: "", count, last }, ...troubles];
}

function isFailure({ what }: Trouble): boolean {
  return what === "reactant-failed" || what === "undecodable";
}

/** Undefined for a trouble that no longer matters. */
function stateOf(
  trouble: Trouble,
  node: string,
  busy: Finding | undefined,
  snapshot: TopicSnapshot,
): Finding["state"] | undefined {
  const traffic = snapshot.traffic(node);
  const works = isWorking(node, snapshot);
  const note = isRecent(trouble) ? "note" : undefined;
  // A server refuses a subscription only once, but for good. The next message clears the trouble.
  if (trouble.what === "connection-failed") return works ? undefined : "wrong";
  if (!isFailure(trouble)) return busy?.state === "wrong" && note ? "wrong" : note;
  const { failingCount = 0, failedCount = 0, finishedCount = 0 } = traffic.activity;
  if (works || failingCount === 0) return note;
  const hasNeverWorked = finishedCount <= failedCount;
  return hasNeverWorked || failingCount >= failingCountMin ? "wrong" : "note";
}

/** Values may fit although the schemas differ, so this reports only after a message was refused. */
function schemaFinding(
  { what, count }: Trouble,
  { node, schema: reader }: TypeListener,
  snapshot: TopicSnapshot,
  obstaclesBetween: Obstacles,
): Omit<Finding, "state"> | undefined {
  if (what !== "undecodable" || reader === undefined) return undefined;
  for (const { node: sender, schema: writer } of snapshot.senders) {
    const obstacle = writer && refusalAmong(obstaclesBetween(reader, writer));
    if (obstacle === undefined) continue;
    const [from, to] = [snapshot.name(sender), snapshot.name(node)];
    const place = obstacle.path === "" ? "" : ` at ${obstacle.path}`;
    return {
      cause: "schema",
      text: `${to} cannot read what ${from} sends: their schemas differ${place}`,
      evidence: `${withNames(obstacle, from, to)}; ${countOf(count, "message was", "messages were")} refused`,
      remedy: "give both programs the same version of the type",
    };
  }
  return undefined;
}

/** The likeliest reason for a refused message. A neuron may refuse every mismatch, and every doubt. */
function refusalAmong(obstacles: readonly Obstacle[]): Obstacle | undefined {
  const verdict = verdictOf(obstacles);
  if (verdict.kind === "mismatch") return verdict.obstacle;
  const refusals = obstacles.filter(({ change }) => change === undefined);
  const doubt = verdict.kind === "doubtful" ? verdict.obstacle : undefined;
  return refusals.find(({ isDoubt }) => !isDoubt) ?? refusals[0] ?? doubt;
}

/** Gives the verdict of a typed subscriber on values that arrive without any error. */
function meaningFindings(
  { node, schema: reader }: TypeListener,
  snapshot: TopicSnapshot,
  obstaclesBetween: Obstacles,
): readonly Finding[] {
  return snapshot.senders.flatMap(({ node: sender, schema: writer }) => {
    const verdict = verdictOf(reader && writer ? obstaclesBetween(reader, writer) : []);
    if (verdict.kind === "compatible") return [];
    const { obstacle } = verdict;
    const [from, to] = [snapshot.name(sender), snapshot.name(node)];
    // Only the subscriber knows whether a value that does not fit has arrived.
    const hasReported = snapshot.troubles.some(
      (each) => each.node === node && each.what === "schema-mismatch",
    );
    const isCertain = verdict.kind === "mismatch" && (!obstacle.dependsOnValue || hasReported);
    return {
      cause: "schema",
      state: isCertain ? "wrong" : "note",
      text: `${to} ${isCertain ? "misreads" : "may misread"} what ${from} sends${obstacle.path && ` at ${obstacle.path}`}`,
      evidence: withNames(obstacle, from, to),
      remedy: "give both programs the same version of the type",
    };
  });
}

function withNames({ reason }: Obstacle, writer: string, reader: string): string {
  return reason.replace(/the (reader|writer)/g, (_, role) => (role === "reader" ? reader : writer));
}

/** Detects a reactant that finishes calls more slowly than messages arrive. */
function backlogFinding(node: string, snapshot: TopicSnapshot): Finding | undefined {
  const traffic = snapshot.traffic(node);
  const growth = traffic.growth((each) => each.waitingCount);
  const { waitingCount } = traffic.latest;
  if (growth <= 0 || waitingCount < backlogMin) return undefined;
  return {
    cause: "reactant-busy",
    state: "note",
    text: `${snapshot.name(node)} falls behind: ${countOf(waitingCount, "message waits", "messages wait")}`,
    evidence: `its queue has grown by ${growth} in the last ${durationText(traffic.watchedMs)}`,
    remedy: "make its calls faster, or raise their concurrency",
  };
}

function busyFinding(node: string, snapshot: TopicSnapshot): Finding | undefined {
  const traffic = snapshot.traffic(node);
  const { stallMs, isResponder, activity, latest } = traffic;
  const { waitingCount } = latest;
  // A reply stream keeps its handler running. The handler is not stuck while it sends parts.
  const partAgeMs = snapshot.replyTraffic(node)?.sent?.ageMs ?? Infinity;
  if (stallMs < busyMsMin || (partAgeMs < stallMs && waitingCount === 0)) return undefined;
  const hasNewer = (traffic.arrived?.ageMs ?? Infinity) < stallMs;
  const longestMs = activity.stall?.longestMs ?? 0;
  const isHanging = (waitingCount > 0 || hasNewer) && stallMs > Math.max(hangMsMin, 2 * longestMs);
  const [what, unit] = isResponder ? ["handler", "request"] : ["reactant", "message"];
  const waiting = `, and ${countOf(waitingCount, `${unit} waits`, `${unit}s wait`)}`;
  const before = longestMs < busyMsMin ? "" : `; it has taken up to ${durationText(longestMs)}`;
  return {
    cause: "reactant-busy",
    state: isHanging ? "wrong" : "note",
    text: `The ${what} of ${snapshot.name(node)} is busy${waitingCount > 0 ? waiting : ""}`,
    evidence: `it has finished no call for ${durationText(stallMs)}${before}`,
    remedy: "check what it awaits; the option concurrency allows several calls at once",
  };
}
