/** Carries control messages between a nested plexus and its parent. */

import type { Talk } from "../../core/talk.ts";
import { defer } from "../defer.ts";

export class NestedControl implements Talk {
  readonly name: string;
  readonly peers: ReadonlySet<string>;
  readonly isOpening = false;
  readonly isShared = false;
  readonly isOverheard = false;
  readonly #isHeld: (() => boolean) | undefined;
  readonly #deliver: (message: Uint8Array, peer: string) => void;

  /**
   * @param side The plexus on this side.
   * @param innerId The id of the inner plexus.
   * @param deliver Passes a message to the other side.
   * @param isHeld Whether messages for this side may be waiting unread on the other side.
   */
  constructor(
    side: "inner" | "outer",
    innerId: string,
    deliver: (message: Uint8Array, peer: string) => void,
    isHeld?: () => boolean,
  ) {
    this.name = `${side} ${innerId}`;
    this.peers = new Set([`${side === "inner" ? "outer" : "inner"} ${innerId}`]);
    this.#deliver = deliver;
    this.#isHeld = isHeld;
  }

  get isHeld(): boolean {
    return this.#isHeld?.() === true;
  }

  attend(): void {}

  say(_topic: string, message: Uint8Array): undefined {
    // Deferred, because the other side may reply synchronously, while this side is still sending.
    defer(() => this.#deliver(message, this.name));
  }
}
