/**
 * Waits for programs that reply after `Network.ready`, on transports that cannot list their peers.
 */
import type { Network } from "plexo/network";

/** The same time that `ready` waits for a known program. */
const waitMsMax = 2_000;
const pollMs = 50;

/**
 * Waits a while if the network seems empty or a description is partial: a program may be busy or
 * far away.
 */
export async function awaitLateReplies(network: Network): Promise<void> {
  const { isComplete, missingCount } = await network.discovered();
  if (isComplete || missingCount > 0) return;
  const deadlineMs = performance.now() + waitMsMax;
  const isAwaited = (): boolean => {
    const { nodes } = network;
    return nodes.length === 0 || nodes.some(({ isPartial }) => isPartial);
  };
  while (isAwaited() && performance.now() < deadlineMs) {
    await new Promise((resolve) => setTimeout(resolve, pollMs));
  }
}
