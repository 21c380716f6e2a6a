/** Finds the types whose option `mismatch` promises a comparison that cannot take place. */

import type { Neuron } from "./neuron.ts";
import { refusesMismatch } from "./schema-check.ts";

export const jsonSchemaRemedy: string =
  "wrap a valibot schema in toStandardJsonSchema of @valibot/to-json-schema, " +
  "or use zod 4.2 or later instead of zod/mini";

/** The reason and the remedy. Undefined without a validator, because such a type declares no units. */
export function whyMismatchIsIgnored(neuron: Neuron): string | undefined {
  const { codec } = neuron;
  // A custom codec may have its own member with this name.
  const hasValidator =
    codec.validator === "with-json-schema" || codec.validator === "without-json-schema";
  if (!hasValidator || !refusesMismatch(neuron)) return undefined;
  if (codec.isSecret)
    return "encrypted types are not compared; remove the option, and rename the type when a unit changes";
  // A custom codec may copy the members of another one, and add its own schema.
  if (codec.validator === "with-json-schema" || codec.schema) return undefined;
  return `its validator exports no JSON Schema, so no units are compared; in senders and receivers, ${jsonSchemaRemedy}`;
}
