/** A private child confirms a message when its transport takes it. Its exit code reports a later loss. */
import type { Plexus } from "plexo";
import { isReserved } from "../../../plexus/control/reserved-topics.ts";

/** @returns A function that tells whether a message has been refused, or left behind at the end. */
export function watchLosses(plexus: Plexus, ending: AbortSignal): () => boolean {
  let hasLost = false;
  plexus.on("incident", ({ kind, reason, topic }) => {
    if (kind !== "dropped" || topic === undefined || isReserved(topic)) return;
    // Before the end, these reasons also stand for a subscriber that has left.
    const isLeftBehind = ending.aborted && (reason === "closed" || reason === "unconfirmed");
    hasLost ||= isLeftBehind || reason === "refused" || reason === "unsendable";
  });
  return () => hasLost;
}
