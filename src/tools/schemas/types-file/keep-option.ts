/** Writes the options of a neuron whose values are kept. */
import type { KeptDescription } from "../../../plexus/network/description.ts";
import type { Declarations } from "./declarations.ts";
import { keyOf, quoted } from "./escape.ts";
import { isPlainVariable } from "./identifiers.ts";

export interface KeepOption {
  /** The options argument of the neuron; undefined if its `keep` cannot be written. */
  readonly options: string | undefined;
  /** What the user has to add, as paragraphs of a comment. */
  readonly notes: readonly string[];
}

/** The type of a neuron's values. */
interface ValueType {
  readonly name: string;
  readonly declarations: Declarations;
}

const durableNote =
  "Its senders store the values. To do the same, add `durable: true`, and give your plexus a `store` or a NATS stream.";

export function keepOptionOf(kept: KeptDescription | undefined, type: ValueType): KeepOption {
  if (kept === undefined) return { options: undefined, notes: [] };
  const { hasKeys, keyField, isDurable, staleAfterMs } = kept;
  const keep = hasKeys ? keyFunctionOf(keyField, type) : "true";
  const expiry = staleAfterMs === undefined ? "" : `, staleAfterMs: ${staleAfterMs}`;
  // With `durable`, a plexus without a store could not send the type.
  const notes = isDurable ? [durableNote] : [];
  if (keep !== undefined) return { options: `{ keep: ${keep}${expiry} }`, notes };
  const keyNote =
    "Its programs keep one value per key, but plexo cannot tell how they compute the key. " +
    `To use \`state\`, add the options \`{ keep: (value) => …${expiry} }\`.`;
  return { options: undefined, notes: [keyNote, ...notes] };
}

function keyFunctionOf(
  field: string | undefined,
  { name, declarations }: ValueType,
): string | undefined {
  if (field === undefined) return undefined;
  const member = keyOf(field) === field ? `.${field}` : `[${quoted(field)}]`;
  if (declarations.isUnknown(name)) {
    return `(value) => (value as { ${keyOf(field)}: string })${member}`;
  }
  // The sender's codec may add or convert the field, so that the schema has no such string.
  if (!declarations.hasStringMember(name, field)) return undefined;
  return isPlainVariable(field) ? `({ ${field} }) => ${field}` : `(value) => value${member}`;
}
