/**
 * The loop check for one message: to which segments it may be forwarded, and which loops it
 * revealed.
 */

import type { Impulse } from "../../core/impulse.ts";
import type { Incident } from "../../core/incident.ts";
import { systemClock } from "../../io/clock.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import type { Finding } from "./loop-breaker.ts";
import { repeatsMax } from "./one-way-loop-breaker.ts";
import type { Segment } from "./segment.ts";

export class LoopCheck {
  readonly #synapse: PlexusSynapse;
  readonly #from: Segment;
  readonly #nowMs: number = systemClock.nowMs();
  readonly #finding: Finding<Segment>;

  constructor(synapse: PlexusSynapse, { bytes }: Impulse, from: Segment) {
    this.#synapse = synapse;
    this.#from = from;
    this.#finding = synapse.breaker.arrived(bytes, from, synapse.routes.networks, this.#nowMs);
  }

  mayForwardTo(segment: Segment): boolean {
    return this.#synapse.breaker.mayForward(this.#from, segment, this.#nowMs);
  }

  /** The incidents for the loops that this message has revealed. */
  get incidents(): readonly Incident[] {
    const { loops, isSuspect } = this.#finding;
    const paused = loops.map((other) => pausedIncident(this.#from, other));
    return isSuspect ? [...paused, suspectIncident(this.#from)] : paused;
  }
}

function pausedIncident(one: Segment, other: Segment): Incident {
  return {
    kind: "forwarding-paused",
    code: "loop-found",
    message:
      `messages loop between ${one.name} and ${other.name}; forwarding between them ` +
      "is paused. If a second bridge joins them, give both ganglia the same segment",
  };
}

function suspectIncident({ name }: Segment): Incident {
  return {
    kind: "forwarding-paused",
    code: "loop-suspected",
    message:
      `identical messages arrive from ${name} more than ${repeatsMax} times a second; forwarding is paused ` +
      "to see whether they stop. If they do, another bridge is returning the forwarded messages: give the " +
      "ganglia that it joins the same segment",
  };
}
