/** The talk of a ganglion that carries none: others may be there, and cannot be asked. */
import type { Talk } from "../../ganglion/talk.ts";

export const muteTalk: Talk = {
  name: "mute",
  peers: undefined,
  isOpening: false,
  isShared: true,
  isOverheard: false,
  isHeld: false,
  attend: () => {},
  say: () => undefined,
};
