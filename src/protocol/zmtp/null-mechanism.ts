/** The NULL security mechanism: no authentication and no encryption. */
import { PeerError } from "../../util/errors.ts";
import { encodeCommand } from "./command.ts";
import type { HandshakeFrame, LocalProperties, Mechanism } from "./mechanism.ts";
import { type Metadata, parseMetadata } from "./metadata.ts";

/**
 * The whole handshake is one READY with metadata from each peer. Neither waits for the other.
 *
 * Source: RFC 37 (ZMTP 3.1), "The NULL Security Mechanism".
 */
export class NullMechanism implements Mechanism {
  readonly name = "NULL";
  readonly isServer = false;
  readonly cipher = undefined;
  readonly #local: LocalProperties;
  #peerMetadata: Metadata | undefined;

  constructor(local: LocalProperties) {
    this.#local = local;
  }

  start(): HandshakeFrame {
    return { frame: encodeCommand("READY", this.#local.metadata), admits: true };
  }

  receive(name: string, data: Uint8Array): undefined {
    if (name !== "READY") {
      throw new PeerError(`command ${name} in the NULL handshake, READY or ERROR expected`, {
        details: { name },
      });
    }
    this.#peerMetadata = parseMetadata(data);
  }

  get peerMetadata(): Metadata | undefined {
    return this.#peerMetadata;
  }

  get pendingStep(): string {
    return `its READY arrived: perhaps it accepts no ${this.#local.socketType} peer`;
  }

  reasonFor(error: PeerError): string {
    return error.message;
  }
}
