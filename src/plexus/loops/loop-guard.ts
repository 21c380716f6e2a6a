/**
 * The entry point of loop protection between networks whose peers assign no message ids. There, a
 * copy cannot be told from a repeated message, so loops can only be damped.
 */
import type { Impulse } from "../../core/impulse.ts";
import type { Incident } from "../../core/incident.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import { LoopCheck } from "./loop-check.ts";
import type { Segment } from "./segment.ts";

export class LoopGuard {
  readonly #report: (incident: Incident, synapse: PlexusSynapse) => void;

  /** @param report Called for each loop that is detected. */
  constructor(report: (incident: Incident, synapse: PlexusSynapse) => void) {
    this.#report = report;
  }

  /**
   * Records the arrival of a message for which `mayLoop` is true. Other messages need no call.
   * @returns The check that says where the message may go; undefined if it may go anywhere; "echo"
   *   if the segment has only returned a message that was sent to it.
   */
  check(synapse: PlexusSynapse, impulse: Impulse, from: Segment): LoopCheck | "echo" | undefined {
    if (impulse.cameWithoutId) {
      if (from.isEcho(impulse)) return "echo";
      if (synapse.routes.networks.every((segment) => segment === from)) return undefined;
    } else if (impulse.source === undefined) {
      return undefined;
    }
    const check = new LoopCheck(synapse, impulse, from);
    for (const incident of check.incidents) this.#report(incident, synapse);
    return check;
  }
}

/**
 * Whether a message may be part of a loop. That includes messages with an id, because a bridge to
 * networks without ids assigns a new id in each round.
 */
export function mayLoop(synapse: PlexusSynapse, impulse: Impulse): boolean {
  return impulse.cameWithoutId || synapse.hasBreaker;
}
