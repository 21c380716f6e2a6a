/** Names the slow subscriber that delays a type, which may be slow on another topic. */
import { isMulticastDelay, slowLinkRemedy } from "./delay-findings.ts";
import type { Finding } from "./finding.ts";
import { transportsBetween } from "./paths.ts";
import { ageOf, countOf, isRecent, type TopicSnapshot } from "./topic-snapshot.ts";
import { ageText } from "./traffic.ts";

/** A shorter queue is mentioned only if messages are missing. */
const backlogMin = 100;

/** Returns the subscribers that the senders of the type have reported as slow. */
export function slowSubscriberFindings(snapshot: TopicSnapshot): readonly Finding[] {
  const { network, from, nodes } = snapshot;
  return network.types.flatMap(({ topic }) =>
    network.troubles(topic).flatMap((trouble) => {
      const { what, node, peerNode = "", remote, message } = trouble;
      const isOnPath = from.includes(node) || topic === snapshot.topic;
      if (what !== "slow-subscriber" || !isOnPath || !isRecent(trouble)) return [];
      if (isMulticastDelay(trouble)) return [];
      const subscriber = nodes.get(peerNode)?.name ?? `The subscriber at ${remote}`;
      return {
        cause: "queue",
        state: "note",
        text: `${subscriber} has not kept up with ${topic} from ${snapshot.name(node)}`,
        evidence: `${message} (${ageText(ageOf(trouble))})`,
        remedy: slowLinkRemedy,
      } satisfies Finding;
    }),
  );
}

/**
 * Finds head-of-line blocking: the full queue of one reactant stops all topics on its connection.
 * @param missing The finding that the sender's messages do not arrive, which the result replaces.
 */
export function headOfLineFinding(
  sender: string,
  node: string,
  snapshot: TopicSnapshot,
  missing: Finding | undefined,
): Finding | undefined {
  const backlog = longestBacklog(sender, node, snapshot);
  if (backlog === undefined || (missing === undefined && backlog.count < backlogMin))
    return undefined;
  const waits = missing === undefined ? "may wait" : "waits";
  return {
    cause: "queue",
    state: missing?.state ?? "note",
    text: `${snapshot.topic} ${waits} behind ${backlog.topic}, which ${snapshot.name(node)} handles too slowly`,
    evidence: `${countOf(backlog.count, "message waits", "messages wait")} for that reactant; a full queue stops every topic on its connection`,
    remedy: "make that reactant faster, give it concurrency, or give its queue a policy that drops",
  };
}

/** Considers the other topics that reach the listener on the same connection. */
function longestBacklog(
  sender: string,
  node: string,
  { network, nodes, topic: own }: TopicSnapshot,
): { readonly topic: string; readonly count: number } | undefined {
  const [from, to] = [nodes.get(sender), nodes.get(node)];
  if (from === undefined || to === undefined || from === to) return undefined;
  const direct = transportsBetween(from, to);
  const isBridged = direct.length === 0;
  if (!(isBridged ? to.transports : direct).some(hasBackpressure)) return undefined;
  const backlogs = network.types.flatMap(({ topic, senders, listeners }) => {
    const listener = listeners.find((each) => each.node === node);
    // The queue of a responder refuses requests, and stops no connection.
    if (topic === own || !listener?.waitingCount || listener.answerTopic !== undefined) return [];
    const isShared = senders.some((each) =>
      isBridged ? each.node !== node : each.node === sender,
    );
    const drops = network
      .troubles(topic)
      .some((each) => each.node === node && each.isAtReactant && each.what === "queue-full");
    return isShared && !drops ? { topic, count: listener.waitingCount } : [];
  });
  return backlogs.toSorted((one, other) => other.count - one.count)[0];
}

function hasBackpressure(transport: string): boolean {
  return !/^(?:multicast|nats|mqtt)/.test(transport);
}
