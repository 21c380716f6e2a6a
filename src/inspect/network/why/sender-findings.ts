/** Turns the incidents of senders, and the connection errors of programs, into findings. */

import type { NetworkNode, Trouble } from "../network.ts";
import type { Finding, Side } from "./finding.ts";
import { transportsBetween } from "./paths.ts";
import { ageOf, countOf, isRecent, type TopicSnapshot } from "./topic-snapshot.ts";
import { durationText } from "./traffic.ts";
import { troubleFinding } from "./trouble-finding.ts";

/** @param listener The node that should get the messages, if there is one. */
export function senderFinding(
  sender: string,
  listener: string | undefined,
  snapshot: TopicSnapshot,
): Finding | undefined {
  const [from, to] = [sender, listener ?? ""].map((each) => snapshot.nodes.get(each));
  const others = from && to ? transportsElsewhere(from, to) : [];
  for (const trouble of snapshot.troubles.toReversed()) {
    const { node, ganglion = "" } = trouble;
    if (node !== sender || others.includes(ganglion) || !isRecent(trouble)) continue;
    const finding = troubleFinding(trouble, "sending", snapshot.name(sender), snapshot.topic);
    if (finding === undefined) continue;
    const isFew = listener !== undefined && hasArrivedSince(trouble, listener, snapshot);
    return { ...finding, state: isFew ? "note" : "wrong" };
  }
  return encodingFinding(sender, snapshot);
}

/** A program that catches the rejections of `transmit` has no incident, only a count. */
function encodingFinding(sender: string, snapshot: TopicSnapshot): Finding | undefined {
  const traffic = snapshot.traffic(sender);
  const count = traffic.growth(({ activity }) => activity?.unencodableCount);
  if (count <= 0) return undefined;
  return {
    cause: "not-sent",
    state: traffic.isSending ? "note" : "wrong",
    text: `${snapshot.name(sender)} transmits values that do not fit the codec of ${snapshot.topic}`,
    evidence: `${countOf(count, "value was", "values were")} rejected in the last ${durationText(traffic.watchedMs)}`,
    remedy: "transmit rejects with a CodecError that names the field: log it",
  };
}

/** An incident that affected only a few messages does not explain why none arrives. */
function hasArrivedSince(trouble: Trouble, listener: string, snapshot: TopicSnapshot): boolean {
  const { isReceiving, arrived, latest, watchedMs } = snapshot.traffic(listener);
  if (isReceiving) return true;
  if (arrived !== undefined) return arrived.ageMs <= ageOf(trouble);
  return ageOf(trouble) > watchedMs && trouble.count < latest.deliveredCount;
}

/**
 * Returns the sender's transports that do not lead to the listener, provided that another one does.
 */
function transportsElsewhere(from: NetworkNode, to: NetworkNode): readonly string[] {
  const used = transportsBetween(from, to);
  return used.length === 0 ? [] : from.transports.filter((each) => !used.includes(each));
}

/**
 * Returns the connection errors of the programs that use the type. The missing sender or receiver
 * may be behind one of these connections.
 * @param missing Undefined if the type has both a sender and a receiver.
 */
export function connectionFindings(
  snapshot: TopicSnapshot,
  missing: Side | undefined,
): readonly Finding[] {
  const users = missing === "sender" ? snapshot.to : snapshot.from;
  return [...new Set(users)].flatMap((node) => {
    const troubles = snapshot.connectionTroubles(node);
    const last = troubles.findLast((each) => {
      return each.what !== "connection-lost" && !isResolved(each, snapshot.nodes.get(node));
    });
    if (last === undefined) return [];
    const isRefusal = last.what === "peer-refused";
    if (missing === undefined && !isRefusal) return [];
    const who = missing === undefined ? "another program" : `a program, perhaps the ${missing}`;
    return {
      cause: "connection",
      state:
        missing === undefined
          ? "note"
          : concernsOtherPeer(last, missing, snapshot)
            ? "unseen"
            : "wrong",
      text: isRefusal
        ? `${snapshot.name(node)} has refused ${who}`
        : `A connection of ${snapshot.name(node)} has failed`,
      evidence: last.message,
      remedy: remedyOf(last.code),
    } satisfies Finding;
  });
}

/**
 * Whether the missing side has had a working connection, so that the error may concern another
 * peer.
 */
function concernsOtherPeer(trouble: Trouble, missing: Side, snapshot: TopicSnapshot): boolean {
  const meansNoConnection = ["cannot-connect", "address-in-use", "pair-taken"];
  if (trouble.what === "peer-refused" || meansNoConnection.includes(trouble.code ?? ""))
    return false;
  const { latest, arrived } = snapshot.traffic(trouble.node);
  if (missing === "receiver") return (latest.receiverCount ?? 0) > 0;
  return arrived !== undefined && arrived.ageMs < ageOf(trouble);
}

/** A program reconnects within this time. */
const retryMs = 6_000;

/** Whether a program has probably connected to the peer that it could not reach earlier. */
function isResolved({ code, ganglion, last }: Trouble, node: NetworkNode | undefined): boolean {
  if (code !== "cannot-connect") return false;
  const index = node?.transports.indexOf(ganglion ?? "") ?? -1;
  const hasPeers = (node?.links[index]?.hears ?? []).length > 0;
  return hasPeers || Date.now() - last.getTime() > retryMs;
}

/** Returns the remedy for a failed connection. */
export function remedyOf(code: string | undefined): string {
  if (code === "address-in-use")
    return "stop the program that has the port, or choose another port";
  if (code === "pair-taken") {
    return "a pair has two peers at most: stop the other program, or use pubsub://";
  }
  return "compare the URLs and keys of both programs";
}
