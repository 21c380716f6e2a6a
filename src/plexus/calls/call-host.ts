/** What the call router needs from its plexus. */

import type { Ganglion, Junction } from "../../core/ganglion.ts";
import type { Origin } from "../../core/impulse-id.ts";
import type { Incident } from "../../core/incident.ts";
import type { KnownSchemas } from "../../core/known-schemas.ts";
import type { Patience } from "../../core/queue.ts";
import type { AttachedGanglion } from "../attached-ganglion.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";

export interface CallHost {
  readonly plexus: Ganglion;
  readonly origin: Origin;
  /** The name that subscribers see with its kept values; undefined if the plexus is hidden. */
  readonly senderName: string | undefined;
  /** False if its visibility keeps schemas out of its description. */
  readonly announcesSchemas: boolean;
  readonly schemas: KnownSchemas;
  ganglia(): readonly AttachedGanglion[];
  /** The link to the parent plexus, if there is one. */
  junction(): Junction | undefined;
  /** How long a copy for subscribers may wait for room in a queue. */
  readonly patience: Patience;
  /** The synapse of a topic that the plexus knows, or subscribes to by a pattern. */
  findSynapse(topic: string): PlexusSynapse | undefined;
  report(incident: Incident): void;
}
