/**
 * Decides whether an arriving message is a duplicate, and how far it may travel. It uses the
 * message id. For messages without ids, it only prevents forwarding loops.
 */
import type { Ganglion } from "../core/ganglion.ts";
import type { Impulse } from "../core/impulse.ts";
import { hopsMax, type Label, type Origin } from "../core/impulse-id.ts";
import type { Incident } from "../core/incident.ts";
import type { AttachedGanglia } from "./attached-ganglia.ts";
import type { LoopCheck } from "./loops/loop-check.ts";
import { LoopGuard, mayLoop } from "./loops/loop-guard.ts";
import type { PlexusSynapse } from "./plexus-synapse.ts";

export class Deduplicator {
  readonly #ganglia: AttachedGanglia;
  readonly #origin: Origin;
  readonly #loops: LoopGuard;

  /**
   * @param origin The sender id of this plexus. A message that comes back with it is a duplicate.
   * @param report Called when an arriving message reveals a loop.
   */
  constructor(
    ganglia: AttachedGanglia,
    origin: Origin,
    report: (incident: Incident, synapse: PlexusSynapse) => void,
  ) {
    this.#ganglia = ganglia;
    this.#origin = origin;
    this.#loops = new LoopGuard(report);
  }

  /**
   * Records the arrival of a message. Only needed if the message has an id or may be in a loop.
   * @returns Where the message may go: undefined for anywhere; "refused" for nowhere, which counts
   *   as a drop.
   */
  admit(
    synapse: PlexusSynapse,
    impulse: Impulse,
    from: Ganglion,
  ): LoopCheck | "refused" | undefined {
    const { label } = impulse;
    if (label !== undefined) {
      const verdict = this.#inspect(synapse, impulse, label, from);
      if (verdict === "duplicate") return "refused";
      if (verdict === "stays") impulse.keepInProcess();
    }
    const network = mayLoop(synapse, impulse) ? this.#ganglia.of(from)?.network : undefined;
    const loopCheck = network && this.#loops.check(synapse, impulse, network);
    if (loopCheck !== "echo") return loopCheck;
    synapse.dropped("echo");
    return "refused";
  }

  /**
   * Classifies a message by its id: a duplicate, for local delivery only, or free to be forwarded.
   */
  #inspect(
    synapse: PlexusSynapse,
    impulse: Impulse,
    label: Label,
    from: Ganglion,
  ): "duplicate" | "stays" | "travels" {
    const verdict = synapse.checkDuplicate(impulse, label, this.#origin);
    if (verdict === "duplicate") return "duplicate";
    if (verdict === "late") synapse.rare.late += 1;
    if (verdict === "fresh" && label.hops < hopsMax) return "travels";
    const wouldTravel = synapse.routes.ganglia.some(
      ({ ganglion }) => ganglion.external && ganglion !== from,
    );
    if (wouldTravel) synapse.dropped(verdict === "late" ? "late" : "hop-limit");
    return "stays";
  }
}
