/** Recognizes the types whose silence is normal. */
import type { Network, NetworkType } from "../network.ts";
import type { Timing } from "./traffic.ts";

/** The types of `plexo/mqtt`. Only `Reading` is sent regularly. */
const deviceTopic =
  /^plexo\.devices\.(?:Reading|Entity|Flag|Text|DeviceEvent|Press|Set(?:Flag|Number|Text)|CommandRefused|ArmFallback|Fallback(?:Lease|Armed)?)\.json$/;
/** The commands of `plexo/mqtt` for one kind of device. */
const commandTopic = /^plexo\.devices\.\w+\.Set\w+\.json$/;

/** A few messages, as from a form, make no schedule. */
const scheduleCountMin = 20;
/** A regular sender is overdue within this many intervals, or within `regularMsMin`. */
const regularIntervalCount = 6;
const regularMsMin = 5_000;

/** True for requests, replies, and the commands and events of devices. */
export function isOnDemand(network: Network, topic: string): boolean {
  if (deviceTopic.test(topic)) return !topic.endsWith(".Reading.json");
  const isRequest = network.type(topic)?.listeners.some(({ answerTopic }) => answerTopic);
  const isReply = network.types.some((type) => repliesWith(type, topic));
  return isRequest === true || isReply || commandTopic.test(topic);
}

/** True for an event or a setting whose `count` messages have followed no schedule. */
export function mayPause(network: Network, topic: string, count: number, timing: Timing): boolean {
  const { kept } = network.type(topic) ?? {};
  const isSetting = kept !== undefined && kept.staleAfterMs === undefined;
  const isEvent = isOnDemand(network, topic) || (isSetting && kept.isDurable);
  if (count < scheduleCountMin) return isEvent || isSetting;
  const { overdueMs = 0, intervalMs = 0 } = timing;
  return isEvent && overdueMs > Math.max(regularMsMin, regularIntervalCount * intervalMs);
}

/** True if two names differ on purpose, however similar they are. */
export function areRelated(network: Network, topic: string, other: string): boolean {
  if (deviceTopic.test(topic) && deviceTopic.test(other)) return true;
  return repliesWith(network.type(topic), other) || repliesWith(network.type(other), topic);
}

function repliesWith(type: NetworkType | undefined, replyTopic: string): boolean {
  return type?.listeners.some(({ answerTopic }) => answerTopic === replyTopic) === true;
}
