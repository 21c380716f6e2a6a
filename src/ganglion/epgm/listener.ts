/** The callbacks through which a channel reports to the application. */

import type { DropReason } from "../../core/incident.ts";
import type { MalformedReason } from "../../protocol/epgm/packet.ts";
import type { GapReason } from "../../protocol/epgm/source-session.ts";
import type { OptionTable } from "../../util/checks/options.ts";
import type { TransportError } from "../../util/errors.ts";

/** The id of a source (sender). It changes each time the sender starts. */
export type SourceId = string;

/** Callbacks of a channel. None of them may throw. */
export interface EpgmListener {
  /**
   * A complete message arrived. Copy parts that you keep for long: they may be views of datagrams.
   */
  readonly message?: ((parts: readonly Uint8Array[], source: SourceId) => void) | undefined;
  /** Packets of a source, and the messages they belonged to, are permanently lost. */
  readonly gap?: ((gap: EpgmGap) => void) | undefined;
  /** A source has closed, and everything it sent has arrived or was declared lost. */
  readonly finished?: ((source: SourceId) => void) | undefined;
  /** A datagram was ignored; see `RefusedReason`. */
  readonly refused?: ((reason: RefusedReason) => void) | undefined;
  /** One of your own messages was dropped by the queue's policy, or because the channel closed. */
  readonly dropped?: ((parts: readonly Uint8Array[], reason: DropReason) => void) | undefined;
  /**
   * @internal The channel has room, for a caller with its own queue; see `EpgmChannel.hasRoom`. May
   *   also be called if the channel already had room.
   */
  readonly room?: (() => void) | undefined;
  /** The operating system refused to send or receive. */
  readonly failed?: ((error: TransportError) => void) | undefined;
}

export const epgmListenerTable: OptionTable<EpgmListener> = {
  message: "a function",
  gap: "a function",
  finished: "a function",
  refused: "a function",
  dropped: "a function",
  room: "a function",
  failed: "a function",
};

/**
 * Why a datagram was ignored. `unsealed`: it is not encrypted, but there is a group key. `forged`:
 * it is encrypted with another key. `sealed`: it is encrypted, but there is no group key. Others:
 * it is not an EPGM packet.
 */
export type RefusedReason = "unsealed" | "forged" | "sealed" | MalformedReason;

/** Describes a permanent loss. */
export interface EpgmGap {
  readonly source: SourceId;
  readonly reason: GapReason;
  /** The number of missing packets; 0 if a message was cut for another reason. */
  readonly packetCount: number;
}
