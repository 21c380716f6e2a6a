/** Legacy codes: plexo 0.2 sends no codes with its troubles, so they are derived from its phrases. */
import type { IncidentCode } from "../incident.ts";

/** `plexo why` of that release searches for the same phrases, so messages have to keep them. */
const phrases: readonly (readonly [RegExp, IncidentCode])[] = [
  [/queue of a reactant/, "reactant-queue"],
  [/cannot connect/, "cannot-connect"],
  [/EADDRINUSE|in use/, "address-in-use"],
  [/has a peer already/, "pair-taken"],
];

export function legacyCodeOf(message: string): IncidentCode | undefined {
  return phrases.find(([phrase]) => phrase.test(message))?.[1];
}
