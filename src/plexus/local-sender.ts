/** Lets a ganglion send values in the name of its plexus. */

import { roles } from "../core/delivery.ts";
import type { Ganglion, Junction } from "../core/ganglion.ts";
import { Impulse } from "../core/impulse.ts";
import { textOfOrigin } from "../core/impulse-id.ts";
import type { LocalSender, Replay } from "../core/local-sender.ts";
import type { Neuron } from "../core/neuron.ts";
import type { Reactant } from "../core/reactant.ts";
import { Receptor } from "../core/receptor.ts";
import { UsageError } from "../util/errors.ts";
import { joinWaits, type Wait } from "../util/waiting/wait.ts";
import type { PlexusHost } from "./host.ts";
import type { PlexusInternals } from "./internals.ts";
import { checkKept } from "./kept/checks.ts";

type SendingPlexus = Pick<Junction, "arrive" | "watches"> &
  Pick<LocalSender, "withdraw" | "markStale" | "state" | "answer"> & {
    readonly internals: PlexusInternals;
  };

export function localSenderOf(
  plexus: SendingPlexus,
  host: PlexusHost,
  from: Ganglion,
): LocalSender {
  const receptors: Receptor[] = [];
  const taken = new Set<string>();
  const returned = new WeakSet<Impulse>();
  /** What a passive program reads from devices is for itself alone. */
  const hides = ({ name }: Neuron): boolean => {
    if (plexus.watches === undefined) return false;
    host.outermost().privateValues.add(`${host.origin.text} ${name}`);
    return true;
  };
  return {
    id: host.origin.text,
    isPassive: () => plexus.watches !== undefined,
    transmit<T>(neuron: Neuron<T>, value: T, returns = false) {
      const impulse = Impulse.ofValue(neuron, value);
      // Always encoded, because that validates a value that has come from outside.
      host.synapseOf(neuron).encode(impulse);
      // A device that nobody subscribes to is no mistake.
      impulse.claim();
      if (hides(neuron)) impulse.keepInProcess();
      const own = returns ? host.ganglia().find(({ ganglion }) => ganglion === from) : undefined;
      if (own === undefined || !own.sends || own.refusalOf(impulse))
        return plexus.arrive(impulse, from, host.patience);
      returned.add(impulse);
      return plexus.arrive(impulse, host.plexus, host.patience);
    },
    hasReturned: (impulse) => returned.has(impulse),
    observe<T>(neuron: Neuron<T>, observer: (value: T, sender: string) => void) {
      const call = (value: T, { label }: Impulse): void =>
        label && observer(value, textOfOrigin(label));
      return host.addReceptor(neuron, observerOf(neuron, call));
    },
    keepStored<T>(neuron: Neuron<T>, value: T, replay: Replay) {
      checkKept("keepStored", neuron);
      hides(neuron);
      host.keep(host.synapseOf(neuron), Impulse.ofValue(neuron, value), replay);
    },
    withdraw: (neuron, key) => plexus.withdraw(neuron, key),
    markStale: (neuron, key) => plexus.markStale(neuron, key),
    publishDenied(topic, what) {
      if (host.findSynapse(topic)?.kept) plexus.internals.cache().denied(topic, what);
    },
    react<T>(neuron: Neuron<T>, reactant: (value: T) => unknown) {
      // A program that only watches, such as `plexo echo`, must not command a device a second time.
      const call = (value: T): unknown =>
        plexus.watches === undefined ? reactant(value) : undefined;
      const receptor = observerOf(neuron, call);
      receptors.push(receptor);
      if (!neuron.isKept) taken.add(neuron.name);
      return host.addReceptor(neuron, receptor);
    },
    state: (neuron) => plexus.state(neuron),
    answer(question, handler) {
      try {
        return plexus.watches === undefined ? plexus.answer(question, handler) : undefined;
      } catch (cause) {
        // The filters of the plexus exclude the question.
        if (cause instanceof UsageError) return undefined;
        throw cause;
      }
    },
    takes: (topic) => taken.has(topic) && plexus.watches === undefined,
    idle() {
      let wait: Wait;
      for (const receptor of receptors)
        if (receptor.isBusy) wait = joinWaits(wait, receptor.idle());
      return wait;
    },
  };
}

/** A command of this program goes to its device at once, and not as a job through a stream. */
function observerOf<T>(neuron: Neuron<T>, call: Reactant<T>): Receptor {
  const receptor = new Receptor(neuron, call, {});
  receptor.role = roles.observer;
  return receptor;
}
