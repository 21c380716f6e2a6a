/** The ZMTP handshake: the exchange of greetings, followed by the security mechanism's commands. */
import { type PeerError, TransportError } from "../../util/errors.ts";
import {
  encodeGreeting,
  GreetingReader,
  greetingByteCount,
  greetingStartByteCount,
  type ZmtpRevision,
} from "./greeting.ts";
import type { FrameCipher, HandshakeFrame, Mechanism, MechanismFactory } from "./mechanism.ts";
import {
  encodeMetadata,
  type Metadata,
  type PlexoIdentity,
  plexoIdentity,
  propertyText,
  socketTypeProperty,
} from "./metadata.ts";
import { checkSocketType, type SocketType } from "./socket-type.ts";

/**
 * When the peer is admitted. `at once`: as soon as the protocol allows. `by owner`: the handshake
 * withholds the admitting frame until the owner calls `admit`.
 */
export type Admission = "at once" | "by owner";

/** What is known about the peer after its part of the handshake. */
export interface Peer {
  readonly revision: ZmtpRevision;
  readonly socketType: string;
  /** Undefined for a non-plexo peer. */
  readonly plexo: PlexoIdentity | undefined;
  readonly metadata: Metadata;
}

export interface HandshakeOptions {
  readonly socketType: SocketType;
  readonly plexo: PlexoIdentity | undefined;
  readonly timeoutMs: number;
  readonly admission: Admission;
  readonly mechanism: MechanismFactory;
}

/** Runs the handshake of one connection. It has no deadline before `start`. */
export class Handshake {
  readonly #socketType: SocketType;
  readonly #timeoutMs: number;
  readonly #mechanism: Mechanism;
  readonly #greeting = new GreetingReader();
  #greetingRest: Uint8Array | undefined;
  readonly #send: (bytes: Uint8Array) => void;
  #admitted: boolean;
  /** The frame that admits the peer, withheld until `admit`. */
  #withheldFrame: Uint8Array | undefined;
  #deadlineMs = Number.POSITIVE_INFINITY;

  constructor(options: HandshakeOptions, send: (bytes: Uint8Array) => void) {
    const { socketType, plexo } = options;
    this.#socketType = socketType;
    this.#timeoutMs = options.timeoutMs;
    this.#mechanism = options.mechanism({
      socketType,
      metadata: encodeMetadata(socketType, plexo),
    });
    this.#admitted = options.admission === "at once";
    this.#send = send;
  }

  /**
   * Sends the start of the greeting. The rest follows once the peer's greeting has begun. This
   * order makes libzmq send its whole greeting, including its mechanism; libzmq would not do so
   * after seeing a different mechanism.
   */
  start(nowMs: number): void {
    this.#deadlineMs = nowMs + this.#timeoutMs;
    const greeting = encodeGreeting(this.#mechanism.name, this.#mechanism.isServer);
    this.#send(greeting.subarray(0, greetingStartByteCount));
    this.#greetingRest = greeting.subarray(greetingStartByteCount);
  }

  /**
   * Consumes the missing bytes of the peer's greeting from the start of `chunk`.
   * @returns The number of bytes consumed.
   * @throws {PeerError} if the greeting is invalid or incompatible.
   */
  receiveGreeting(chunk: Uint8Array): number {
    const taken = this.#greeting.push(chunk);
    if (this.#greeting.begun) {
      if (this.#greetingRest !== undefined) this.#send(this.#greetingRest);
      this.#greetingRest = undefined;
    }
    if (this.#greeting.complete) {
      this.#greeting.checkMechanism(this.#mechanism.name);
      this.#sendOrWithhold(this.#mechanism.start());
    }
    return taken;
  }

  get greeted(): boolean {
    return this.#greeting.complete;
  }

  /**
   * Handles a command that arrives after the greeting.
   * @returns The peer, if this was its last handshake command.
   * @throws {PeerError} if the command is unexpected, or the peer is incompatible.
   */
  receive(name: string, data: Uint8Array): Peer | undefined {
    this.#sendOrWithhold(this.#mechanism.receive(name, data));
    const metadata = this.#mechanism.peerMetadata;
    if (metadata === undefined) return undefined;
    const socketType = propertyText(metadata, socketTypeProperty);
    return {
      revision: this.#greeting.revision,
      socketType: checkSocketType(this.#socketType, socketType),
      plexo: plexoIdentity(metadata),
      metadata,
    };
  }

  /** The cipher for the traffic; defined once the peer is known, if the mechanism encrypts. */
  get cipher(): FrameCipher | undefined {
    return this.#mechanism.cipher;
  }

  /** The ERROR reason to send for a failed handshake; undefined to send no ERROR. */
  reasonFor(error: PeerError): string | undefined {
    return this.#mechanism.reasonFor(error);
  }

  /** Admits the peer by sending the withheld frame. Later frames are not withheld. */
  admit(): void {
    this.#admitted = true;
    if (this.#withheldFrame !== undefined) this.#send(this.#withheldFrame);
    this.#withheldFrame = undefined;
  }

  /** True while a frame waits for `admit`. */
  get isWithholding(): boolean {
    return this.#withheldFrame !== undefined;
  }

  get deadlineMs(): number {
    return this.#deadlineMs;
  }

  /** @throws {TransportError} if the handshake takes too long. */
  wake(nowMs: number): void {
    if (nowMs < this.#deadlineMs) return;
    throw new TransportError(
      `the peer's handshake timed out after ${this.#timeoutMs} ms, before ${this.#missingStep}`,
      {
        details: { timeoutMs: this.#timeoutMs, greetingBytes: this.#greeting.byteCount },
      },
    );
  }

  /** The error to report if the peer closes the connection now. */
  endError(): TransportError {
    return new TransportError(`the peer ended the connection before ${this.#missingStep}`, {
      details: { greetingBytes: this.#greeting.byteCount },
    });
  }

  #sendOrWithhold(outgoing: HandshakeFrame | undefined): void {
    if (outgoing === undefined) return;
    if (outgoing.admits && !this.#admitted) this.#withheldFrame = outgoing.frame;
    else this.#send(outgoing.frame);
  }

  // libzmq closes without giving a reason if the mechanism or the socket type is incompatible.
  get #missingStep(): string {
    if (this.#greeting.byteCount === 0) return "it sent anything";
    if (this.#mechanism.peerMetadata !== undefined) return "it was admitted";
    return this.#greeting.complete
      ? this.#mechanism.pendingStep
      : `its greeting was complete (${this.#greeting.byteCount} of ${greetingByteCount} bytes arrived): perhaps it uses a different security mechanism`;
  }
}
