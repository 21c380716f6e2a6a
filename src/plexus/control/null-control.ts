/**
 * The stand-in for a ganglion that carries no control messages: it may have peers, but cannot query
 * them.
 */
import type { Talk } from "../../core/talk.ts";

export const nullControl: Talk = {
  name: "mute",
  peers: undefined,
  isOpening: false,
  isShared: true,
  isOverheard: false,
  isHeld: false,
  attend: () => {},
  say: () => undefined,
};
