/** The options of a mesh. They have their own file because `index.ts` loads sockets. */

import type { QueueOptions } from "../../core/queue.ts";
import type { Seed } from "../../protocol/mesh/membership.ts";
import type { OptionTable } from "../../util/checks/options.ts";
import { type PubSubOptions, pubSubLimitTable } from "../pubsub/options.ts";

type Omitted = "curve" | "socketMode" | "retryMinMs" | "retryMaxMs" | "subscribersMax";

/** Options of a mesh. */
export interface MeshOptions extends Omit<PubSubOptions, Omitted | "bind" | "peers"> {
  /** Separates meshes on one network: up to 32 letters, digits, `.`, `_` and `-`. Default: empty. */
  readonly name?: string | undefined;
  /**
   * Seeds, for programs that beacons do not reach. One without `port` works while any member runs on
   * that host. One seed is enough, because members tell each other their peers.
   */
  readonly peers?: readonly Seed[] | undefined;
  /** The name or IPv4 address of the only interface to use. Default: all with a key or `open`, else loopback. */
  readonly interface?: string | undefined;
  /** The TCP port. Default: the first free one from 5600 to 5663. */
  readonly port?: number | undefined;
  /**
   * The shared secret, at least 32 random bytes. Default: the key in the file that the environment
   * variable `PLEXO_KEY` names. With a key, the mesh reaches other machines.
   */
  readonly groupKey?: Uint8Array | undefined;
  /** True to reach other machines without a key. Any host on a private network can then join. Default: false. */
  readonly open?: boolean | undefined;
  /** False to send and heed no beacons, so that only seeds find peers. Default: true. */
  readonly discovery?: boolean | undefined;
  /** The send queue for each peer. Default: 1000 messages, policy `block`. */
  readonly queue?: QueueOptions | undefined;
  /**
   * With the policy `block`, senders wait this long for a peer that takes nothing. Its further messages
   * are then dropped and counted, until it reads again. A passive subscriber that reads slowly delays
   * other subscribers no longer either. Default: 3,000 ms.
   */
  readonly stallMs?: number | undefined;
}

/** A function, because a bundler would keep a destructuring at the top level in every page. */
function sharedLimits() {
  const {
    curve: _curve,
    socketMode: _socketMode,
    retryMinMs: _retryMinMs,
    retryMaxMs: _retryMaxMs,
    subscribersMax: _subscribersMax,
    ...limits
  } = pubSubLimitTable;
  return limits;
}

/** All options that are not part of the address. */
export const meshLimitTable: OptionTable<Omit<MeshOptions, "name" | "peers">> = {
  ...sharedLimits(),
  interface: "a string",
  port: "a number",
  groupKey: "a Uint8Array",
  open: "a boolean",
  discovery: "a boolean",
  stallMs: "a number",
};

export const meshOptionTable: OptionTable<MeshOptions> = {
  name: "a string",
  peers: "an array",
  ...meshLimitTable,
};
