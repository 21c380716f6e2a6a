/** Derives incident codes from the messages of plexo 0.2, which sends no codes. */
import type { IncidentCode } from "../../core/incident.ts";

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
