/** Finds the schema that a server should store with an outgoing message. */
import type { SchemaText } from "../../codec/schema.ts";
import type { Impulse } from "../../core/impulse.ts";
import { identityOf } from "../../core/schema-identity.ts";
import type { ControlFacade } from "../control-facade.ts";
import type { PlexusHost } from "../host.ts";

/** Returns undefined if the schema is unknown. */
export function schemaToStore(
  host: PlexusHost,
  control: ControlFacade,
  impulse: Impulse,
): SchemaText | Promise<SchemaText | undefined> | undefined {
  const isOwn = impulse.label === undefined || host.origin.isOriginOf(impulse.label);
  if (isOwn && impulse.sentNeuron) return identityOf(impulse.sentNeuron.codec).schema;
  return control.obtain().schemas.obtain(impulse);
}
