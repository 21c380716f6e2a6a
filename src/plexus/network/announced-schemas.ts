/** Chooses the schemas that a plexus announces for a topic. */

import type { SchemaText } from "../../codec/schema.ts";
import { identityOf } from "../../core/schema-identity.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import type { AnnouncedSchemas, IdentifiedSchema } from "./description.ts";

export type SchemaSource = Pick<
  PlexusSynapse,
  | "neuron"
  | "otherCodecs"
  | "sentSchemaIds"
  | "servedSchemas"
  | "receivedSchemas"
  | "schemaRevision"
>;

/** Stands where no one schema describes all messages of a sender. */
const noSchema: SchemaText = { notation: "", text: "" };
/** How many further versions are announced: those that were used last. */
const versionsMax = 8;

/**
 * The schema that describes every message of the plexus, and the other schemas whose ids its
 * messages or stored values may have. Undefined if there is none.
 */
export function announcedSchemasOf(source: SchemaSource): AnnouncedSchemas | undefined {
  if (source.neuron?.codec.isSecret === true) return undefined;
  const served = Array.from(source.servedSchemas ?? [], ([id, schema]) => ({ id, ...schema }));
  const main = mainOf(source, served);
  const versions = served.filter(({ id }) => id !== main?.id).slice(-versionsMax);
  const schemas = versions.length === 0 ? main : { ...(main ?? noSchema), versions };
  // They could make the description too long for a reader that needs a schema of this sender.
  if (schemas !== undefined && served.length === 0 && source.receivedSchemas !== undefined) {
    const received = Array.from(source.receivedSchemas, ([id, schema]) => ({ id, ...schema }));
    return { ...schemas, received };
  }
  return schemas && hasOnlyCopies(source) ? { ...schemas, isRaw: true } : schemas;
}

/** Whether its schemas have come with the bytes that it sends or has restored. */
function hasOnlyCopies({ neuron, otherCodecs, sentSchemaIds }: SchemaSource): boolean {
  const codecs = [neuron?.codec, ...(otherCodecs ?? [])];
  // A client's responder has a raw codec too, but reads by that codec's schema.
  if (sentSchemaIds === undefined && codecs.some((codec) => codec?.isRaw && codec.schema))
    return false;
  return codecs.every((codec) => codec === undefined || codec.isRaw);
}

function mainOf(
  { neuron, sentSchemaIds }: SchemaSource,
  served: readonly IdentifiedSchema[],
): IdentifiedSchema | undefined {
  if (sentSchemaIds === undefined) {
    if (neuron === undefined) return served.length === 1 ? served[0] : undefined;
    const { id, schema } = identityOf(neuron.codec);
    return id === undefined || schema === undefined ? undefined : { id, ...schema };
  }
  const sent = served.filter(({ id }) => sentSchemaIds.has(id));
  if (sent.length < sentSchemaIds.size) return undefined;
  return sent.length === 1 || sent.every(isSelfDescribing) ? sent.at(-1) : undefined;
}

/** JSON names its members, so only a unit or a numeric enum could make another version's schema mislead. */
function isSelfDescribing({ notation, text }: SchemaText): boolean {
  return notation === "json-schema" && !/"(unit|x-enum-varnames)"/.test(text);
}
