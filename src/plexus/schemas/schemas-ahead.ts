/**
 * Puts a type's schema into the metadata of its first message, ahead of the payload. The schema so takes
 * the path and the permissions of its type, and a reader needs no reply from a sender that may have exited.
 */

import type { Ganglion, Junction } from "../../core/ganglion.ts";
import type { Impulse } from "../../core/impulse.ts";
import { identityOf } from "../../core/schema-identity.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import type { CallHost } from "../calls/call-host.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";

/** How many schemas of one topic are remembered as sent. */
const sentIdsMax = 16;

/**
 * The schema of a message of this process, with the sender's name, as JSON in printable ASCII.
 * Undefined if the plexus withholds its schemas, or the message has none.
 */
export function schemaRecordOf(
  host: CallHost,
  { topic, sentNeuron, schemaId }: Impulse,
): string | undefined {
  if (!host.announcesSchemas || schemaId === undefined) return undefined;
  const schema =
    (sentNeuron && identityOf(sentNeuron.codec).schema) ??
    host.findSynapse(topic)?.servedSchemas?.get(schemaId);
  if (schema === undefined) return undefined;
  const { notation, text, typeName, descriptorSet } = schema;
  const json = JSON.stringify({ notation, text, typeName, descriptorSet, sender: host.senderName });
  return json.replace(
    /[^ -~]/g,
    (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/**
 * Adds its schema to a message of this process, if it is the first with that schema.
 * @param from Where the message has entered this plexus; undefined if it was transmitted here.
 */
export function addSchemaIfFirst(
  host: CallHost,
  synapse: PlexusSynapse,
  impulse: Impulse,
  from?: Ganglion | Junction,
): void {
  const { schemaId } = impulse;
  if (schemaId === undefined || synapse.schemasAhead?.has(schemaId) === true) return;
  // The visibility of the plexus that has transmitted the message decides.
  if (from !== undefined && "arrive" in from) return;
  synapse.schemasAhead ??= new Set();
  evictOldest(synapse.schemasAhead.add(schemaId), sentIdsMax);
  const record = schemaRecordOf(host, impulse);
  if (record !== undefined) impulse.addSchemaRecord(record);
}
