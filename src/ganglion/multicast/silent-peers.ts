/** Notices the nodes that have left the view without a close notice. */
import type { Heartbeat } from "../../protocol/consensus/messages/message.ts";

export interface Silence {
  readonly hosts: readonly string[];
  readonly count: number;
  /** True if no node of another host is left, so that the network may have failed. */
  readonly isCutOff: boolean;
}

export class SilentPeers {
  readonly #hosts = new Map<bigint, string>();
  readonly #isInView: (instanceId: bigint) => boolean;

  constructor(isInView: (instanceId: bigint) => boolean) {
    this.#isInView = isInView;
  }

  handleHeartbeat({ instanceId, leaving, intervalMs }: Heartbeat, host: string): void {
    if (leaving) this.#hosts.delete(instanceId);
    // pyplexo announces no interval, and never sends a close notice.
    else if (intervalMs > 0 && this.#isInView(instanceId)) this.#hosts.set(instanceId, host);
  }

  /** Returns the nodes that have fallen silent since the last call, if any. */
  take(ownHost: string | undefined): Silence | undefined {
    const silent = [...this.#hosts].filter(([instanceId]) => !this.#isInView(instanceId));
    if (silent.length === 0) return undefined;
    for (const [instanceId] of silent) this.#hosts.delete(instanceId);
    const hosts = [...new Set(silent.map(([, host]) => host))];
    const isRemote = (host: string): boolean => host !== ownHost;
    const isCutOff = hosts.some(isRemote) && ![...this.#hosts.values()].some(isRemote);
    return { hosts, count: silent.length, isCutOff };
  }
}
