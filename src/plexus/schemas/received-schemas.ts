/** Takes the schema from a message; see `core/sent-schemas.ts`. */

import type { Impulse } from "../../core/impulse.ts";
import { isOtherSchema } from "../../core/schema-identity.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import type { CallHost } from "../calls/call-host.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";

/** How many schemas of other senders a subscriber announces for one topic. */
const announcedMax = 2;

/** Call it before a reader gets the message. */
export function receiveSchema(host: CallHost, synapse: PlexusSynapse, impulse: Impulse): void {
  const schema = host.schemas.receive(impulse);
  const { neuron } = synapse;
  const { schemaId: id, source } = impulse;
  if (schema === undefined || neuron === undefined || !isOtherSchema(neuron, id)) return;
  // Its sender shows it only to the readers of its type, and repeats it for them.
  if (host.schemas.get(id)?.isUndescribed) return;
  // Only one member of a group gets the message. The others can fetch the schema from that member.
  // A direct connection, such as that of an untrusted client, has no groups.
  const attached = host.ganglia().find(({ ganglion }) => ganglion === source);
  if (attached?.control?.isShared === false) return;
  synapse.receivedSchemas ??= new Map();
  if (synapse.receivedSchemas.has(id)) return;
  evictOldest(synapse.receivedSchemas.set(id, schema), announcedMax);
  synapse.schemaRevision += 1;
}
