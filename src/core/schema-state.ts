/**
 * How far the readers of a topic are with another schema, and which of them wait for it.
 *
 * | state | meaning | messages with this schema |
 * | --- | --- | --- |
 * | `new` | no message has needed it | |
 * | `loading` | the comparison's code loads | wait, and keep their place among the others |
 * | `searching` | the schema has been requested | wait |
 * | `late` | it has not come in a second | wait for a patient reader, and are unchecked for others |
 * | `unavailable` | the search has ended | are unchecked, or refused by `strict` |
 * | `closed` | the plexus has closed first | are dropped |
 * | `judged` | there is a verdict | follow the verdict |
 */

/** How long a patient reader waits for a schema. */
export const schemaSearchMs = 10_000;

export type SchemaState =
  | "new"
  | "loading"
  | "searching"
  | "late"
  | "unavailable"
  | "closed"
  | "judged";

export type SchemaEvent = "message" | "missing" | "timeout" | "given-up" | "close" | "verdict";

/** The transition function. */
export function nextSchemaState(state: SchemaState, event: SchemaEvent): SchemaState {
  switch (event) {
    case "message":
      return state === "new" ? "loading" : state;
    case "missing":
      return state === "loading" ? "searching" : state;
    case "timeout":
      return state === "searching" ? "late" : state;
    case "given-up":
      return waitsIn(state, true) ? "unavailable" : state;
    case "close":
      return waitsIn(state, true) ? "closed" : state;
    case "verdict":
      return "judged";
  }
}

/** @param isPatient True for a reader that waits as long as the schema is expected. */
export function waitsIn(state: SchemaState, isPatient: boolean): boolean {
  if (state === "late") return isPatient;
  return state === "new" || state === "loading" || state === "searching";
}
