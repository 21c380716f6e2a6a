/** A state is ready only once, which may be while a server or a publisher is still starting. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Neuron } from "../../core/neuron.ts";
import type { State } from "../../core/state.ts";
import { Plexus } from "../../plexus/plexus.ts";

/** The first is after a WebSocket server has stopped waiting for its earlier clients. */
const recheckDelaysMs = [6_500, 60_000];

/**
 * Whether a state that was incomplete when it became ready is found complete later.
 * @param stateOf Returns the state; undefined once it is closed.
 */
export async function becomesComplete(
  plexus: Plexus,
  neuron: Neuron<Uint8Array>,
  stateOf: () => State<Uint8Array> | undefined,
): Promise<boolean> {
  try {
    if ((await stateOf()?.ready)?.isComplete) return false;
    for (const delayMs of recheckDelaysMs) {
      await sleep(delayMs, undefined, { ref: false });
      if (stateOf() === undefined) break;
      const keys = await allKeysOf(plexus, neuron);
      if (keys?.every((key) => stateOf()?.entry(key) !== undefined)) return true;
    }
  } catch {
    // Only closing rejects.
  }
  return false;
}

/** Undefined if a new state is incomplete too. */
async function allKeysOf(plexus: Plexus, neuron: Neuron): Promise<string[] | undefined> {
  const probe = new Plexus({ name: plexus.name, visibility: "hidden" });
  try {
    plexus.infuse(probe);
    const state = probe.state(neuron);
    return (await state.ready).isComplete ? [...state.keys()] : undefined;
  } finally {
    await probe.close();
  }
}
