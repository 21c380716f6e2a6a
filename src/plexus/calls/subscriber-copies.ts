/**
 * Publishes a copy of each request and reply as an ordinary message, for subscribers such as
 * loggers.
 */
import type { Impulse } from "../../core/impulse.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { ControlChannel } from "../control/channel.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import type { CallHost } from "./call-host.ts";
import type { NextHop } from "./next-hop.ts";

/**
 * Requests and replies never wait for their copies. A queue without room for a copy counts the
 * drop.
 * @param hops The peers that get the message as a call frame, and publish their own copies.
 * @param from The channel on which the call frame arrived; undefined if it was sent locally.
 * @returns A promise while a local subscriber has no room. It never rejects.
 */
export function publishCopies(
  host: CallHost,
  synapse: PlexusSynapse,
  impulse: Impulse,
  hops: readonly NextHop[],
  from?: ControlChannel,
): Wait {
  const { routes } = synapse;
  const [only] = routes.ganglia;
  // Nearly always the plexus has one ganglion.
  if (
    routes.ganglia.length === 1 &&
    hops.length === 1 &&
    hops[0]?.channel.ganglion === only?.ganglion
  ) {
    if (from === undefined) hops[0]?.carrier.publish?.(impulse, hops[0].peers);
  } else if (routes.ganglia.length > 1 || only?.ganglion !== from?.ganglion) {
    publishOnGanglia(host, synapse, impulse, hops, from);
  }
  const junction = host.junction();
  if (junction !== undefined) {
    const isToParent = (channel: ControlChannel): boolean => channel.ganglion === undefined;
    const isServed =
      (from !== undefined && isToParent(from)) || hops.some(({ channel }) => isToParent(channel));
    // Claim it, so that a request or reply without subscribers does not count as dropped.
    impulse.claim();
    if (!isServed) junction.arrive(impulse, host.plexus, host.patience)?.catch(() => {});
  }
  if (!synapse.hasReceptors) return undefined;
  return synapse.transduce(impulse, from ? undefined : host.patience)?.catch(() => {});
}

function publishOnGanglia(
  host: CallHost,
  synapse: PlexusSynapse,
  impulse: Impulse,
  hops: readonly NextHop[],
  from: ControlChannel | undefined,
): void {
  const segmentOf = ({ ganglion }: ControlChannel): unknown =>
    host.ganglia().find((attached) => attached.ganglion === ganglion)?.network;
  // Ganglia of one segment reach the same peers.
  const served = new Set([
    ...hops.map(({ channel }) => segmentOf(channel)),
    from && segmentOf(from),
  ]);
  impulse.claim();
  for (const attached of synapse.routes.ganglia) {
    const own = hops.filter(({ channel }) => channel.ganglion === attached.ganglion);
    const [first] = own;
    if (attached.ganglion === from?.ganglion) continue;
    if (
      first !== undefined &&
      (first.channel.control.calls !== undefined || !first.channel.isShared)
    ) {
      first.carrier.publish?.(
        impulse,
        own.map(({ peers }) => peers[0]),
      );
    } else if (first !== undefined || !served.has(attached.network)) {
      served.add(attached.network);
      // Without subscribers, pub/sub would count the copy as dropped.
      const { calls } = attached.control ?? {};
      if (calls?.publish !== undefined) calls.publish(impulse, []);
      else if (attached.receivers(synapse.topic) !== 0)
        void attached.forward(impulse, host.patience, synapse);
    }
  }
}
