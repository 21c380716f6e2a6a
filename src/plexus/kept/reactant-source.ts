/** The values of a replica as a reactant with `kept` gets them. */

import { Impulse } from "../../core/impulse.ts";
import { originOfText } from "../../core/impulse-id.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { Synapse } from "../../core/synapse.ts";
import type { SubscriberView } from "../../protocol/kept/subscriber-view.ts";
import type { ViewedValue } from "../../protocol/kept/viewed-value.ts";
import type { Expiry } from "./expiry.ts";
import type { ReactantSource } from "./kept-reactant.ts";
import type { ServerValue, ServerValues } from "./server-values.ts";
import type { StreamOrder } from "./stream-order.ts";

type Value = ViewedValue<unknown>;

/** The members of a `Replica` that its reactants read. */
interface ReplicaParts {
  readonly neuron: Neuron;
  readonly recorder: Synapse;
  readonly view: SubscriberView<unknown>;
  readonly stored: ServerValues;
  readonly streamOrder: StreamOrder;
  readonly checkingOwn: Promise<void> | undefined;
}

/**
 * @param ownNeuron That of the reactant.
 * @param expiry Applies the `staleAfterMs` of that neuron.
 * @param ownId That of the plexus.
 */
export function reactantSourceOf(
  replica: ReplicaParts,
  ownNeuron: Neuron,
  expiry: Expiry,
  ownId: string,
): ReactantSource {
  const { neuron, recorder, view, stored, streamOrder, checkingOwn } = replica;
  return {
    neuron,
    recorder,
    streamOrder,
    // A handler acts on a value, so it must not get one that another server has deleted.
    start: checkingOwn,
    valuesOf: (key) => expiry.all(key),
    storedOf: (key) => {
      const value = stored.byKey.get(key);
      return value && isSettingInForce(ownNeuron, value) ? value : undefined;
    },
    isUsable: (value) => !value.isStale,
    isOwn: ({ sender }) => sender === ownId,
    isDisputed: ({ key, sender }) =>
      sender !== undefined && view.conflicts?.isDisputed(key, sender) === true,
    impulseOf: (value) => impulseOf(neuron, value),
  };
}

/** Only a durable value outlives its sender, and only until its time limit. */
function isSettingInForce(neuron: Neuron, { impulse, stale }: ServerValue): boolean {
  const limitMs = neuron.staleAfterMs ?? impulse.staleAfterMs ?? Number.POSITIVE_INFINITY;
  return neuron.isDurable && Date.now() - (stale?.sinceMs ?? 0) < limitMs;
}

function impulseOf(neuron: Neuron, viewed: Value): Impulse {
  const { key, value, sender, sequence, version, details } = viewed;
  const impulse = Impulse.ofValue(neuron, value);
  impulse.mark({
    key: neuron.hasKeys ? key : undefined,
    sentAtMs: details.sentAtMs,
    version,
  });
  if (sender !== undefined) impulse.label = { ...originOfText(sender), sequence, hops: 0 };
  return impulse;
}
