/** The events that a link reports to its ganglion. */

import type { CloseReason } from "../../io/connection.ts";
import type { PeerError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { ClosedLink, UndeliveredFrames } from "./undelivered-frames.ts";

/** @typeParam Link The class of the links. */
export interface LinkOwner<Link extends ClosedLink> {
  /** Frames of earlier links, which are delivered first; undefined if links never pause. */
  readonly undelivered?: UndeliveredFrames<Link>;
  /**
   * The peer waits for admission. Called after its greeting, and again after its READY, which
   * identifies it.
   */
  admissionRequested?(): void;
  /** The handshake is complete. */
  ready(): void;
  /** The link has room for messages again. */
  writable(): void;
  /** A malformed message has arrived, and was dropped. */
  malformed(cause: PeerError): void;
  /** A plexo peer has sent a control message. The bytes are a view, not a copy. */
  controlReceived(message: Uint8Array): Wait;
  /** The peer has joined or left a plexus after the handshake. */
  identityUpdated(): void;
  /** The connection has ended. This is the last call. */
  closed(reason: CloseReason): void;
}
