/**
 * Finds out whether senders whose connection has closed can be reached by another route. Every
 * reachable plexus acknowledges the probe, so a sender is unreachable once all others have replied.
 *
 * Any closed connection starts a probe for senders that have sent no heartbeat yet, because their
 * route is unknown. plexo's own topics always wait 1.5 heartbeats, so that requests survive a
 * reconnect.
 */
import type { Channel } from "./channel.ts";
import type { FollowAck, PlexusId } from "./control-messages.ts";
import { InitialSync } from "./initial-sync.ts";

export class RouteProbe {
  /** The senders that have not been seen since their connection closed. */
  readonly senders: Set<PlexusId>;
  /** The number of the `Follow` that serves as the probe. */
  readonly followNumber: number;
  readonly #replies: InitialSync;

  constructor(senders: Iterable<PlexusId>, followNumber: number, nowMs: number) {
    this.senders = new Set(senders);
    this.followNumber = followNumber;
    this.#replies = new InitialSync(nowMs, true);
  }

  handleFollowAck(
    message: FollowAck,
    nowMs: number,
    currentChannels: () => readonly Channel[],
  ): void {
    this.senders.delete(message.from);
    this.#replies.handleFollowAck(message, Number.POSITIVE_INFINITY, nowMs, currentChannels);
  }

  /**
   * Returns the unreachable senders, or undefined while replies are missing. Without proof there are
   * none, and the senders time out as usual.
   */
  result(channels: readonly Channel[], nowMs: number): Iterable<PlexusId> | undefined {
    const connected = (): Channel[] => channels.filter(({ isDisconnected }) => !isDisconnected);
    // The plexus that the last check waited for may have left with its channel.
    this.#replies.channelClosed();
    const result = this.#replies.result(connected, nowMs);
    if (!result.isOver) return undefined;
    return result.isSure ? this.senders : [];
  }
}
