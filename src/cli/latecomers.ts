/** Latecomers: programs that reply after `ready`, where a transport cannot know who is there. */
import type { Network } from "plexo/network";

/** As long as `ready` waits for a program that is known to be there. */
const waitMsMax = 2_000;
const checkMs = 50;

/** Waits longer before an empty network is believed: its only program may be busy or far away. */
export async function awaitLatecomers(network: Network): Promise<void> {
  const { isComplete, missingCount } = await network.ready;
  if (isComplete || missingCount > 0) return;
  const endMs = performance.now() + waitMsMax;
  const isAwaited = (): boolean => {
    const { nodes } = network;
    return nodes.length === 0 || nodes.some(({ isPartial }) => isPartial);
  };
  while (isAwaited() && performance.now() < endMs) {
    await new Promise((resolve) => setTimeout(resolve, checkMs));
  }
}
