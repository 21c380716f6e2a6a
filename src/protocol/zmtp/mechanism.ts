/**
 * The interface of ZMTP security mechanisms. A mechanism authenticates the peers after the
 * greeting, and decides whether the traffic is encrypted.
 *
 * Source: RFC 37 (ZMTP 3.1), "Authentication and Confidentiality".
 */
import type { PeerError } from "../../util/errors.ts";
import type { Span } from "../span.ts";
import type { Metadata } from "./metadata.ts";
import type { SocketType } from "./socket-type.ts";

/** An outgoing handshake frame. */
export interface HandshakeFrame {
  /** The whole frame, including its header. */
  readonly frame: Uint8Array;
  /**
   * True if the frame admits the peer, which may then finish the handshake and send messages. If
   * the owner controls admission, such a frame is withheld until `admit`.
   */
  readonly admits: boolean;
}

/** The local socket's properties, which a mechanism sends to the peer. */
export interface LocalProperties {
  readonly socketType: SocketType;
  /** The encoded properties, socket type included. */
  readonly metadata: Uint8Array;
}

/** Creates the mechanism of one connection. */
export type MechanismFactory = (local: LocalProperties) => Mechanism;

/** The handshake of one connection. The session handles ERROR itself. */
export interface Mechanism {
  /** The name in the greeting. */
  readonly name: string;
  /** True for the server side of a mechanism that has a server and a client. */
  readonly isServer: boolean;
  /** Called after the greetings. @returns The first frame, if this side sends first. */
  start(): HandshakeFrame | undefined;
  /**
   * Handles the peer's next command.
   * @returns The reply, if any.
   * @throws {PeerError} if the handshake fails.
   */
  receive(name: string, data: Uint8Array): HandshakeFrame | undefined;
  /** The peer's properties; defined once its part of the handshake is over. */
  readonly peerMetadata: Metadata | undefined;
  /**
   * The cipher for the traffic; defined together with `peerMetadata`, if the mechanism encrypts.
   */
  readonly cipher: FrameCipher | undefined;
  /** For error messages: the command that has not arrived yet, and the likely cause. */
  readonly pendingStep: string;
  /** The ERROR reason to send for a failed handshake; undefined to send no ERROR. */
  reasonFor(error: PeerError): string | undefined;
}

/** Encrypts outgoing frames and decrypts incoming frames, each in stream order. */
export interface FrameCipher {
  /** How many bytes encryption adds to a frame body. */
  readonly addedByteCount: number;
  /**
   * Encrypts a frame, and writes the outer frame that wraps it, including the header.
   * @param target Must have room for the outer frame from `offset` on.
   * @param flags The flags of the inner frame.
   * @returns The offset after the outer frame.
   */
  seal(body: Span, flags: number, target: Uint8Array, offset: number): number;
  /**
   * Decrypts the body of an outer frame, and points `body` at the body of the inner frame.
   * @returns The flags of the inner frame.
   * @throws {PeerError} if the frame is forged or replayed.
   */
  open(body: Span): number;
}
