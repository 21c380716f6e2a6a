/** A private child confirms a message when its transport takes it. Its exit code reports a later loss. */
import type { Plexus } from "plexo";
import { isReserved } from "../../../plexus/control/reserved-topics.ts";

/** @returns A function that tells whether a message has been refused, or left behind at the end. */
export function watchLosses(plexus: Plexus, ending: AbortSignal): () => boolean {
  let hasLost = false;
  plexus.on("incident", ({ kind, reason, topic }) => {
    // A connection counts its unconfirmed messages without their topics.
    const isOfProgram = topic === undefined ? reason === "unconfirmed" : !isReserved(topic);
    if (kind !== "dropped" || !isOfProgram) return;
    // Before the end, these reasons also stand for a subscriber that has left.
    const isLeftBehind = ending.aborted && (reason === "closed" || reason === "unconfirmed");
    hasLost ||= isLeftBehind || reason === "refused" || reason === "unsendable";
  });
  return () => hasLost;
}
