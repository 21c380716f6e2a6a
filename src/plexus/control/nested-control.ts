/** Passage: carries talk between a plexus and one that is joined to it. */
import type { Talk } from "../../ganglion/talk.ts";

export class Passage implements Talk {
  readonly name: string;
  readonly peers: ReadonlySet<string>;
  readonly isOpening = false;
  readonly isShared = false;
  readonly isOverheard = false;
  readonly isHeld = false;
  readonly #hear: (message: Uint8Array, peer: string) => void;

  /**
   * @param side The plexus on this side.
   * @param innerId The id of the inner plexus.
   * @param hear Passes a message to the other side.
   */
  constructor(
    side: "inner" | "outer",
    innerId: string,
    hear: (message: Uint8Array, peer: string) => void,
  ) {
    this.name = `${side} ${innerId}`;
    this.peers = new Set([`${side === "inner" ? "outer" : "inner"} ${innerId}`]);
    this.#hear = hear;
  }

  attend(): void {}

  say(_topic: string, message: Uint8Array): undefined {
    // Later, because the other side may answer at once, while this one is still speaking.
    queueMicrotask(() => this.#hear(message, this.name));
  }
}
