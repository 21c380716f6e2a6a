/** Overtaking: which control messages may pass the ordinary messages that wait for a slow subscriber. */
import { encodeUtf8 } from "../utf8.ts";
import { isCallFrame, isOrderedFrame } from "./call-kinds.ts";

/** The topic under which responders keep their offers. It has control messages only. */
export const answersTopic = "$plexo.Answers.json";

const topicBytes = encodeUtf8(answersTopic);
/** The length of the topic follows kind, hops and sender. */
const topicAt = 10;
/** A letter carries a note, which has to stay close to its message. */
const letterKind = 6;

/** True for replies, for what controls them, and for the offers by which responders are found. */
export function mayOvertake(message: Uint8Array): boolean {
  if (isCallFrame(message)) return !isOrderedFrame(message);
  if (message[0] === letterKind || message[topicAt] !== topicBytes.length) return false;
  return topicBytes.every((byte, index) => message[topicAt + 1 + index] === byte);
}
