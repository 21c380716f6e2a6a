/** What the call router needs from its plexus. */
import type { Ganglion, Junction } from "../../ganglion/ganglion.ts";
import type { Origin } from "../../identity.ts";
import type { Incident } from "../../incident.ts";
import type { Patience } from "../../queue.ts";
import type { Crossing } from "../crossing.ts";
import type { Joint } from "../joint.ts";

export interface CallHost {
  readonly plexus: Ganglion;
  readonly origin: Origin;
  joints(): readonly Joint[];
  /** The link to the parent plexus, if there is one. */
  junction(): Junction | undefined;
  /** How long a copy for subscribers may wait for room in a queue. */
  readonly patience: Patience;
  /** The synapse of a topic that the plexus knows, or subscribes to by a pattern. */
  findCrossing(topic: string): Crossing | undefined;
  report(incident: Incident): void;
}
