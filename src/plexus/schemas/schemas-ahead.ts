/** Chooses the schema record that a message of a plexus carries; `core/sent-schemas.ts` decides when. */

import type { Ganglion, Junction } from "../../core/ganglion.ts";
import type { Impulse } from "../../core/impulse.ts";
import { identityOf } from "../../core/schema-identity.ts";
import { messageRecordOf } from "../../core/schema-record.ts";
import { SentSchemas } from "../../core/sent-schemas.ts";
import type { CallHost } from "../calls/call-host.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";

/** The record of a schema that this plexus sends, or else has met; undefined if it knows none. */
export function schemaRecordOf(
  host: CallHost,
  { topic, sentNeuron, schemaId }: Pick<Impulse, "topic" | "sentNeuron" | "schemaId">,
  isOwn: boolean,
): string | undefined {
  if (schemaId === undefined) return undefined;
  const known = host.schemas.get(schemaId);
  const schema =
    (sentNeuron && identityOf(sentNeuron.codec).schema) ??
    host.findSynapse(topic)?.servedSchemas?.get(schemaId) ??
    known?.schema;
  return schema && messageRecordOf(schema, isOwn ? host.senderName : known?.senderName);
}

/**
 * Adds its schema to a message that leaves this plexus, unless all readers have had it.
 * @param from Where the message has entered this plexus; undefined if it was transmitted here.
 */
export function addSchemaIfDue(
  host: CallHost,
  synapse: PlexusSynapse,
  impulse: Impulse,
  from?: Ganglion | Junction,
): void {
  if (impulse.schemaId === undefined) return;
  const sent = (synapse.sentSchemas ??= new SentSchemas());
  if (!sent.isDue(impulse, synapse.routes.isShared, from)) return;
  const isOwn = impulse.source === undefined && !(from !== undefined && "arrive" in from);
  sent.add(impulse, impulse.schemaRecord ?? schemaRecordOf(host, impulse, isOwn), from);
}
