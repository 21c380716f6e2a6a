/** Takes the schema from a sender's first message; see `schemas-ahead.ts`. */

import { isOtherSchema } from "../../core/schema-identity.ts";
import { parseSchemaRecord } from "../../core/schema-record.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import type { SchemaTable } from "./schema-table.ts";

/** How many schemas of other senders a subscriber announces for one topic. */
const announcedMax = 2;

/**
 * Ignores a record that is malformed or has another id, so that the table looks for the real schema.
 * @param mayHaveGroups False if it has come over a direct connection, such as that of an untrusted client.
 */
export function receiveSchema(
  table: SchemaTable,
  synapse: PlexusSynapse,
  id: string,
  record: string,
  mayHaveGroups: boolean,
): void {
  const given = parseSchemaRecord(record);
  const { sender } = given ?? {};
  const schema = table.add(id, given, typeof sender === "string" ? sender : undefined);
  const { neuron } = synapse;
  if (schema === undefined || neuron === undefined || !isOtherSchema(neuron, id)) return;
  // Only one member of a group gets the first message. The others fetch the schema from that member.
  if (!mayHaveGroups) return;
  synapse.receivedSchemas ??= new Map();
  if (synapse.receivedSchemas.has(id)) return;
  evictOldest(synapse.receivedSchemas.set(id, schema), announcedMax);
  synapse.schemaRevision += 1;
}
