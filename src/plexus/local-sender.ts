/** Lets a ganglion send values in the name of its plexus. */
import type { Ganglion, Junction } from "../ganglion/ganglion.ts";
import type { LocalSender } from "../ganglion/local-sender.ts";
import { Impulse } from "../impulse.ts";
import type { Neuron } from "../neuron.ts";
import type { PlexusHost } from "./host.ts";
import { checkKept } from "./kept/checks.ts";

export type SendingPlexus = Pick<Junction, "arrive" | "watches"> &
  Pick<Ganglion, "react"> &
  Pick<LocalSender, "withdraw" | "markStale">;

export function localSenderOf(
  plexus: SendingPlexus,
  host: PlexusHost,
  from: Ganglion,
): LocalSender {
  return {
    transmit<T>(neuron: Neuron<T>, value: T) {
      const impulse = Impulse.ofValue(neuron, value);
      // Always encoded, because that validates a value that has come from outside.
      host.synapseOf(neuron).encode(impulse);
      // A device that nobody subscribes to is no mistake.
      impulse.claim();
      return plexus.arrive(impulse, from, host.patience);
    },
    keepStored<T>(neuron: Neuron<T>, value: T, isStale: boolean) {
      checkKept("keepStored", neuron);
      host.keep(host.synapseOf(neuron), Impulse.ofValue(neuron, value), { isStale });
    },
    withdraw: (neuron, key) => plexus.withdraw(neuron, key),
    markStale: (neuron, key) => plexus.markStale(neuron, key),
    // A program that only watches, such as `plexo echo`, must not command a device a second time.
    react: (neuron, reactant) =>
      plexus.react(neuron, (value) => (plexus.watches === undefined ? reactant(value) : undefined)),
  };
}
