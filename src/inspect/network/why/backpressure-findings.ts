/** Names the slow subscriber that delays a type, which may be slow on another topic. */
import { isMulticastDelay, slowLinkRemedy } from "./delay-findings.ts";
import type { Finding } from "./finding.ts";
import { ageOf, isRecent, type TopicSnapshot } from "./topic-snapshot.ts";
import { ageText } from "./traffic.ts";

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
