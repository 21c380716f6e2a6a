/**
 * Decides whether an arriving message is a duplicate, and how far it may travel. It uses the
 * message id. For messages without ids, it only prevents forwarding loops.
 */
import type { Ganglion } from "../ganglion/ganglion.ts";
import { hopsMax, type Label, type Origin } from "../identity.ts";
import type { Impulse } from "../impulse.ts";
import type { Incident } from "../incident.ts";
import type { Crossing } from "./crossing.ts";
import type { Joints } from "./joints.ts";
import { LoopGuard, mayCircle } from "./loops/loop-guard.ts";
import type { Round } from "./loops/round.ts";

export class Admission {
  readonly #joints: Joints;
  readonly #origin: Origin;
  readonly #loops: LoopGuard;

  /**
   * @param origin The sender id of this plexus. A message that comes back with it is a duplicate.
   * @param report Called when an arriving message reveals a loop.
   */
  constructor(
    joints: Joints,
    origin: Origin,
    report: (incident: Incident, crossing: Crossing) => void,
  ) {
    this.#joints = joints;
    this.#origin = origin;
    this.#loops = new LoopGuard(report);
  }

  /**
   * Records the arrival of a message. Only needed if the message has an id or may be in a loop.
   * @returns Where the message may go: undefined for anywhere; "refused" for nowhere, which counts
   *   as a drop.
   */
  admit(crossing: Crossing, impulse: Impulse, from: Ganglion): Round | "refused" | undefined {
    const { label } = impulse;
    if (label !== undefined) {
      const verdict = this.#inspect(crossing, impulse, label, from);
      if (verdict === "duplicate") return "refused";
      if (verdict === "stays") impulse.keepInProcess();
    }
    const network = mayCircle(crossing, impulse) ? this.#joints.of(from)?.network : undefined;
    const round = network && this.#loops.begin(crossing, impulse, network);
    if (round !== "echo") return round;
    crossing.dropped("echo");
    return "refused";
  }

  /**
   * Classifies a message by its id: a duplicate, for local delivery only, or free to be forwarded.
   */
  #inspect(
    crossing: Crossing,
    impulse: Impulse,
    label: Label,
    from: Ganglion,
  ): "duplicate" | "stays" | "travels" {
    const verdict = crossing.recognise(impulse, label, this.#origin);
    if (verdict === "duplicate") return "duplicate";
    if (verdict === "late") crossing.rare.late += 1;
    if (verdict === "fresh" && label.hops < hopsMax) return "travels";
    const wouldTravel = crossing.routes.joints.some(
      ({ ganglion }) => ganglion.external && ganglion !== from,
    );
    if (wouldTravel) crossing.dropped(verdict === "late" ? "late" : "hop-limit");
    return "stays";
  }
}
