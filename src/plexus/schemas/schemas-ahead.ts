/** Chooses the schema record that a message of a plexus carries, and whether later messages repeat it. */

import type { Ganglion, Junction } from "../../core/ganglion.ts";
import type { Impulse } from "../../core/impulse.ts";
import { identityOf } from "../../core/schema-identity.ts";
import { messageRecordOf } from "../../core/schema-record.ts";
import { SentSchemas } from "../../core/sent-schemas.ts";
import type { CallHost } from "../calls/call-host.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import type { Routes } from "../routes.ts";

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
  const own = { senderName: host.senderName, isUndescribed: !host.announcesSchemas };
  return schema && messageRecordOf(schema, isOwn ? own : known);
}

/**
 * True if a reader can join unseen, and may be unable to fetch the schema. Elsewhere, a repetition
 * would only cost bytes, and could push each message over a size limit that the sender cannot learn.
 */
function mustRepeat(host: CallHost, routes: Routes, schemaId: string, isOwn: boolean): boolean {
  const { sharedMedia } = routes;
  if (sharedMedia.length === 0) return false;
  if (isOwn && !host.announcesSchemas) return true;
  if (host.schemas.get(schemaId)?.isUndescribed === true) return true;
  return sharedMedia.some((medium) => medium.mayRestrictReaders === true);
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
  const isOwn = from === undefined;
  if (!sent.isDue(impulse, mustRepeat(host, synapse.routes, impulse.schemaId, isOwn), from)) return;
  sent.add(impulse, impulse.schemaRecord ?? schemaRecordOf(host, impulse, isOwn), from);
}
