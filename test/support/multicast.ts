/** Multicast groups for tests. Each test uses its own, because others may run on this host. */
import { type EpgmNode, type EpgmOptions, openEpgm } from "plexo/epgm";

/**
 * Returns a random group in 239.255.0.0/16, but none of the control channels that plexo has there by
 * default.
 */
export function someGroup(): string {
  const number = (): number => 1 + Math.floor(Math.random() * 254);
  return `239.255.${number()}.${number()}`;
}

export function openOnLoopback(port: number, options: EpgmOptions = {}): Promise<EpgmNode> {
  return openEpgm({ interface: "127.0.0.1", port, graceMs: 0, ...options });
}
