/** Channels and routes: how the kept-value protocol sees a ganglion and its peers. */

export interface Channel {
  /** The name by which peers on this channel know this plexus. */
  readonly name: string;
  /**
   * The plexuses whose messages can arrive on the channel; undefined if the transport cannot list
   * them.
   */
  readonly peers: ReadonlySet<string> | undefined;
  /** The peers of all connections, including send-only ones; undefined if the same as `peers`. */
  readonly neighbours?: ReadonlySet<string> | undefined;
  /** True while the channel is opening, so `peers` may be incomplete. */
  readonly isOpening: boolean;
  /** True while the opening channel reads values from its server. The timeout does not apply then. */
  readonly isLoading?: boolean | undefined;
  /** True while `peers` may lack slow peers, although the channel has opened. */
  readonly isDiscovering?: boolean | undefined;
  /** True if `peers` may lack one that cannot be reached. */
  readonly hasUnreachable?: boolean | undefined;
  /** True while a channel has no connection to its server. */
  readonly isDisconnected?: boolean | undefined;
  /** True if a connected peer does not support control messages. */
  readonly hasStrangers?: boolean | undefined;
  /** True if a broadcast costs no more than a unicast. */
  readonly isShared: boolean;
  /** True if unicasts reach all peers, although only the addressee processes them. */
  readonly isBroadcastOnly: boolean;
  /** True for a broker, which takes a `SubscriberQuery` or a `HeartbeatBatch` only to those it concerns. */
  readonly isDirected?: boolean | undefined;
  /** True while reading from the channel is paused, because a reactant is slow. */
  readonly isPaused: boolean;
  /**
   * True while the connection stands for a sender's heartbeats, which the peer withholds. False if the
   * peer withholds them, but the connection is in doubt. Otherwise undefined.
   */
  covers?(topic: string, sender: string): boolean | undefined;
  /** A shorter interval for renewing subscriptions, so that they share packets with the channel's own probes. */
  readonly renewalMs?: number | undefined;
  /** Whether the channel may carry messages of the topic. */
  carries(topic: string): boolean;
  /**
   * False if no sender of the topic is behind the channel, so subscriptions need not go there.
   * Default: true.
   */
  mayKeep?(topic: string): boolean;
  /** True if messages are not forwarded between this channel and another. Default: false. */
  isSameSegment?(other: Channel): boolean;
}

/** Whether a message that has arrived on `from` may be forwarded to `to`. */
export function relays(from: Channel | undefined, to: Channel): boolean {
  return from !== to && from?.isSameSegment?.(to) !== true;
}

/** Whether subscriptions to the topic are sent on the channel. */
export function takesSubscriptions(channel: Channel, topic: string): boolean {
  return channel.mayKeep?.(topic) !== false && channel.carries(topic);
}

/** Where a message came from, or where it goes. */
export interface Route {
  readonly channel: Channel;
  /** One peer on the channel; undefined for all peers. */
  readonly peer: string | undefined;
}
