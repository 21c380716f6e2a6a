/** The options of a pair. They have their own file because `index.ts` loads sockets. */

import { type QueueOptions, queueOptionTable } from "../../core/queue.ts";
import type { StreamAddress } from "../../io/address.ts";
import type { OptionTable } from "../../util/checks/options.ts";
import { type StreamOptions, streamAddressTable, streamOptionTable } from "../wire/options.ts";

/** Options of a pair, without its address. */
export interface PairLimits extends StreamOptions {
  /**
   * The send queue, used while the peer is absent or slow. Default: 1000 messages, policy `block`.
   */
  readonly queue?: QueueOptions | undefined;
}

/** Options of a pair that listens. */
export interface ListeningPairOptions extends PairLimits {
  /**
   * The address to listen on. Port 0 selects any free port. For a Unix-domain socket, the pair
   * creates the file, replaces a stale one, and removes it on close.
   */
  readonly bind: StreamAddress;
  readonly connect?: undefined;
}

/** Options of a pair that connects. */
export interface ConnectingPairOptions extends PairLimits {
  /** The address of the peer, which may start later. */
  readonly connect: StreamAddress;
  readonly bind?: undefined;
}

/** Options of a pair, with either `bind` or `connect`. */
export type PairOptions = ListeningPairOptions | ConnectingPairOptions;

/** All options but the address. */
export const pairLimitTable: OptionTable<PairLimits> = {
  ...streamOptionTable,
  queue: queueOptionTable,
};

/** What a caller without type checking may pass: both addresses, or none. */
export interface AnyPairOptions extends PairLimits {
  readonly bind?: StreamAddress | undefined;
  readonly connect?: StreamAddress | undefined;
}

export const pairOptionTable: OptionTable<AnyPairOptions> = {
  bind: streamAddressTable,
  connect: streamAddressTable,
  ...pairLimitTable,
};
