/** LinkOwner: the events that a link reports to its ganglion. */
import type { PeerError } from "../../errors.ts";
import type { CloseReason } from "../../io/connection.ts";
import type { Wait } from "../../waiting/wait.ts";
import type { LeftLink, Leftovers } from "./leftovers.ts";

/** @typeParam Link The class of the links. */
export interface LinkOwner<Link extends LeftLink> {
  /** Frames of earlier links, to be taken first; undefined if links are never held. */
  readonly leftovers?: Leftovers<Link>;
  /**
   * The peer waits to be admitted. Called after its greeting, and again after its READY, which
   * identifies it.
   */
  knocks?(): void;
  /** The handshake is over. */
  ready(): void;
  /** The link has room for messages again. */
  writable(): void;
  /** Something that is not a message has arrived, and was dropped. */
  malformed(cause: PeerError): void;
  /** A plexo peer has said something besides its messages. The bytes are a view. */
  talked(message: Uint8Array): Wait;
  /** The peer was joined to a plexus after the handshake, or let go. */
  introduced(): void;
  /** The connection has ended. This is the last call. */
  closed(reason: CloseReason): void;
}
