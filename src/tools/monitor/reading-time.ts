/** The time that plots, exports and replays give to a message. */
import type { MessageEvent } from "./events.ts";

/** When the message was sent, as far as the observer knows; otherwise when it was observed. */
export function readingTimeOf({ timeMs, ageMs, storedAtMs }: MessageEvent): number {
  return storedAtMs ?? timeMs - (ageMs ?? 0);
}
