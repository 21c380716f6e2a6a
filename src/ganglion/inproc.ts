/** The in-process transport. Subscribers receive the transmitted value itself, without encoding. */

import type { Junction } from "../core/ganglion.ts";
import type { Impulse } from "../core/impulse.ts";
import type { Neuron } from "../core/neuron.ts";
import type { Patience } from "../core/queue.ts";
import { Synapse } from "../core/synapse.ts";
import type { TopicPattern } from "../core/topic.ts";
import { checkOptions } from "../util/checks/options.ts";
import { joinWaits, type Wait } from "../util/waiting/wait.ts";
import { GanglionBase } from "./base.ts";
import { type GanglionOptions, ganglionOptionTable } from "./options.ts";

/**
 * A transport that delivers messages inside the process by function calls. Every plexus already
 * does this, so you need this class only without a plexus.
 */
export class InprocGanglion extends GanglionBase<Synapse> {
  readonly external = false;

  constructor(options: GanglionOptions = {}) {
    checkOptions("InprocGanglion", options, ganglionOptionTable);
    super(options, "inproc");
  }

  protected override makeSynapse(topic: string, neuron: Neuron | undefined): Synapse {
    return new Synapse(topic, neuron, this);
  }

  protected override conduct(synapse: Synapse, impulse: Impulse, patience: Patience): Wait {
    if (synapse.hasReceptors) impulse.claim();
    else if (this.junction === undefined) synapse.dropped("unclaimed");
    // Forward first, so that messages transmitted by local reactants cannot overtake this one.
    const forwarded = this.junction?.arrive(impulse, this, patience);
    return joinWaits(synapse.transduceToAudience(impulse, patience), forwarded);
  }

  /** @internal */
  override transduce(impulse: Impulse, patience?: Patience): Wait {
    const synapse = this.synapseForArrival(impulse.topic);
    if (typeof synapse === "string") return undefined;
    return synapse.transduceToAudience(impulse, patience);
  }

  protected override interestChanged(target: TopicPattern, wanted: boolean): void {
    this.junction?.wantedBelow(this, target, wanted);
  }

  protected override junctionChanged(): void {
    for (const target of this.interests) this.junction?.wantedBelow(this, target, true);
  }

  protected override junctionWants(): void {
    // Nothing to do: the plexus receives every message transmitted here, which costs only one call.
  }

  protected override async inEffect(target: TopicPattern, from?: Junction): Promise<void> {
    if (from === undefined) await this.junction?.inEffect(target, this);
  }

  protected override receivers(topic: string): number {
    return this.synapses.receptorCount(topic);
  }

  protected override isReady(topic: string, receivers = 0): boolean {
    return this.receivers(topic) >= receivers;
  }

  protected override async flushed(): Promise<void> {}

  protected override async shut(): Promise<void> {}

  override ref(): void {}
  override unref(): void {}
}
