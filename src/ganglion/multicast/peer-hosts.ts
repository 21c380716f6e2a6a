/** Tracks the hosts of the peers whose heartbeats have arrived on the current interface. */

export class PeerHosts {
  readonly #hosts = new Map<bigint, string>();
  readonly #isInView: (instanceId: bigint) => boolean;

  constructor(isInView: (instanceId: bigint) => boolean) {
    this.#isInView = isInView;
  }

  handleHeartbeat(instanceId: bigint, host: string): void {
    if (this.#isInView(instanceId)) this.#hosts.set(instanceId, host);
  }

  /** Forgets the peers of the previous interface, which stay in view for some seconds. */
  clear(): void {
    this.#hosts.clear();
  }

  /** Returns the hosts of the current peers, and of the peers that have left since the last call. */
  take(): string[] {
    const hosts = [...new Set(this.#hosts.values())];
    for (const instanceId of this.#hosts.keys()) {
      if (!this.#isInView(instanceId)) this.#hosts.delete(instanceId);
    }
    return hosts;
  }
}
