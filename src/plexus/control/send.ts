/** Filters, encodes and sends control messages to other plexuses. */

import { encodeKeptMessage } from "../../protocol/kept/control-codec.ts";
import type { KeptMessage } from "../../protocol/kept/control-messages.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { ControlChannel } from "./channel.ts";
import { reservedTopicOf } from "./reserved-topics.ts";
import { onlyPermitted } from "./snapshot-filter.ts";
import { splitSnapshot } from "./split-snapshot.ts";

/** A route of the protocol. In a plexus, all its channels are `ControlChannel`s. */
export interface ChannelRoute {
  readonly channel: ControlChannel;
  readonly peer: string | undefined;
}

/** @returns A promise while the transport has no room for more. */
export function sendControl({ channel, peer }: ChannelRoute, given: KeptMessage): Wait {
  const { control } = channel;
  if (given.kind === "follow" && reservedTopicOf(given.topic)?.invitesPeers) control.call?.();
  const message = onlyPermitted(given, (topic) => channel.carries(topic));
  const messageBytesMax = message.kind === "told" ? control.messageBytesMax?.(peer) : undefined;
  if (message.kind !== "told" || messageBytesMax === undefined) {
    return channel.say(message.topic, encodeKeptMessage(message), peer);
  }
  let wait: Wait;
  for (const part of splitSnapshot(message, messageBytesMax)) {
    wait = channel.say(message.topic, part, peer) ?? wait;
  }
  return wait;
}

/** Sends messages in order, and creates each only when the transport has room for it. */
export async function sendInOrder(
  route: ChannelRoute,
  messages: Iterator<KeptMessage>,
): Promise<void> {
  for (let next = messages.next(); next.done !== true; next = messages.next()) {
    await sendControl(route, next.value);
  }
}
