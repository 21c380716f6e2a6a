/** Bridges the time from a call of `state` until its code has loaded. */

import type { Impulse } from "../core/impulse.ts";
import type { Neuron } from "../core/neuron.ts";
import { Receptor } from "../core/receptor.ts";
import type { StateSource } from "../core/state.ts";
import { evictOldest } from "../util/collections/evict-oldest.ts";
import type { Wait } from "../util/waiting/wait.ts";
import type { ControlLoader } from "./control/loader.ts";
import { isReserved } from "./control/reserved-topics.ts";
import type * as controlCode from "./control-services.ts";
import type { PlexusHost } from "./host.ts";
import type { EarlyMessage } from "./kept/kept-values.ts";

/** How many messages a state buffers while its code is loading. */
const earlyMax = 10_000;

export class LoadingStates {
  /** Resolves when all states have their sources. Undefined while none is waiting for its code. */
  wait: Wait;

  /** Loads the source of a new state, and buffers the messages of its topic meanwhile. */
  sourceOf<T>(
    neuron: Neuron<T>,
    host: PlexusHost,
    control: ControlLoader<typeof controlCode, controlCode.ControlServices>,
  ): Promise<StateSource<T>> {
    // Non-plexo senders do not repeat the messages that arrive while the code is loading.
    const early = new Set<EarlyMessage>();
    const buffer = (value: T, impulse: Impulse): void => {
      if (control.services?.kept.hasReplica(neuron.name) === true) return;
      early.add({ value, impulse });
      evictOldest(early, earlyMax);
    };
    const buffering = isReserved(neuron.name)
      ? undefined
      : host.addReceptor(neuron, new Receptor(neuron, buffer, {}));
    const pending = control
      .load()
      .then(({ kept }) => kept.sourceOf(neuron, early))
      .finally(() => buffering?.unsubscribe());
    if (buffering !== undefined) this.#holdTransmitsUntil(pending);
    return pending;
  }

  /** States get their sources in the order of their creation, so the newest one stands for all. */
  #holdTransmitsUntil(pending: Promise<unknown>): void {
    const release = (): void => {
      if (this.wait === loading) this.wait = undefined;
    };
    const loading = pending.then(release, release);
    this.wait = loading;
  }
}
