/**
 * The topics that plexo itself uses, and how their control messages are treated. The table does not
 * depend on which features have started: a bridge filters offers without a request service.
 */
import { networkTopic } from "../../protocol/kept/network-topic.ts";
import { answersTopic } from "../../protocol/requests/control-priority.ts";

export { networkTopic };

/**
 * A reserved topic has no ordinary messages: its values travel only in snapshots. Topic filters do
 * not apply to it, but to the topic that each of its values describes; see `onlyPermitted`.
 */
export interface ReservedTopic {
  /** True if each connection is a channel of its own, so that a plexus relays between its peers. */
  readonly isPerConnection: boolean;
  /** True if a new subscription asks passive peers to join; see `Talk.call`. */
  readonly invitesPeers: boolean;
}

const reservedTopics: ReadonlyMap<string, ReservedTopic> = new Map([
  [networkTopic, { isPerConnection: true, invitesPeers: true }],
  [answersTopic, { isPerConnection: false, invitesPeers: false }],
]);

/** Returns undefined for an ordinary topic. */
export function reservedTopicOf(topic: string): ReservedTopic | undefined {
  return reservedTopics.get(topic);
}

export function isReserved(topic: string): boolean {
  return reservedTopics.has(topic);
}
