import { answersTopic } from "../../protocol/questions/overtaking.ts";

export { answersTopic };

/** The topic under which plexuses describe themselves. It has no messages, only talk. */
export const networkTopic = "$plexo.Network.json";

/** True for what is only talked about. */
export function isOnlyTalk(topic: string): boolean {
  return topic === networkTopic || topic === answersTopic;
}
