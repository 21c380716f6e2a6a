/**
 * `plexo/epgm`: reliable multicast, compatible with libzmq's `epgm://` transport.
 *
 * EPGM is PGM (RFC 3208) in UDP. A sender sends each message once, however many receivers there
 * are. A receiver requests missing packets with a NAK, and either gets them or learns that they are
 * lost.
 */

import { decideReach } from "../../io/reach.ts";
import { checkOptions } from "../../util/checks/options.ts";
import type { TransportError } from "../../util/errors.ts";
import { EpgmNode } from "./node.ts";
import { type EpgmOptions, epgmOptionTable } from "./options.ts";

export type { MulticastInterface } from "../../io/multicast-interface.ts";
export type { MalformedReason } from "../../protocol/epgm/packet.ts";
export type { ReceiverCounts } from "../../protocol/epgm/receiver.ts";
export type { SourceCounts } from "../../protocol/epgm/source.ts";
export type { GapReason } from "../../protocol/epgm/source-session.ts";
export type { EpgmChannel } from "./channel.ts";
export type { EpgmGap, EpgmListener, RefusedReason, SourceId } from "./listener.ts";
export type { EpgmNode } from "./node.ts";
export type { ChannelCloseOptions, EpgmChannelOptions, EpgmOptions } from "./options.ts";

/**
 * Opens a node, whose sockets all its channels share. Without `groupKey` or `open`, it stays on this machine.
 * @param failed Called for send errors that belong to no channel.
 * @throws {UsageError} if an option is invalid, or the interface does not exist.
 * @throws {TransportError} if the system provides no socket.
 */
export async function openEpgm(
  options: EpgmOptions = {},
  failed?: (error: TransportError) => void,
): Promise<EpgmNode> {
  checkOptions("openEpgm", options, epgmOptionTable);
  const hasKey = options.groupKey !== undefined;
  const remedy = "give it groupKey, or open: true, which admits every host on the network";
  const reach = decideReach("this EPGM node", { ...options, hasKey }, remedy);
  return await EpgmNode.open({ ...options, interface: reach.interface }, failed);
}
