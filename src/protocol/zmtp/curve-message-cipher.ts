/**
 * Encrypts and decrypts frames after the CURVE handshake. Each frame is wrapped in a MESSAGE frame,
 * whose box also holds the flags MORE and COMMAND.
 *
 * Source: RFC 26 (CurveZMQ), "MESSAGE". Two details follow libzmq 4.3.4: the flag for commands, and
 * sending MESSAGE as a message frame instead of a command.
 */
import { PeerError } from "../../util/errors.ts";
import { Chunk } from "../chunk.ts";
import type { Span } from "../span.ts";
import { asciiBytes } from "./ascii.ts";
import { boxTagByteCount, CurveBox } from "./curve-box.ts";
import type { CurveCrypto } from "./curve-crypto.ts";
import { type NonceChecker, type NonceCounter, shortNonceByteCount } from "./curve-nonce.ts";
import { frameFlags, writeFrameHead } from "./frame.ts";
import type { FrameCipher } from "./mechanism.ts";

/** The flags at the beginning of a box. */
const innerFlags = { more: 0x01, command: 0x02 } as const;

const name = asciiBytes("\x07MESSAGE");
const boxAt = name.length + shortNonceByteCount;
const bodyAt = boxAt + boxTagByteCount + 1;
/** The position of the flags in a workspace, after its 32 zero bytes. */
const flagsAt = 32;

export interface CurveMessageCipherOptions {
  /** The shared key of both transient keys. */
  readonly key: Uint8Array;
  readonly isServer: boolean;
  readonly ownNonces: NonceCounter;
  readonly peerNonces: NonceChecker;
}

export class CurveMessageCipher implements FrameCipher {
  readonly addedByteCount: number = bodyAt;
  readonly #sealing: CurveBox;
  readonly #opening: CurveBox;
  readonly #ownNonces: NonceCounter;
  readonly #peerNonces: NonceChecker;

  constructor(crypto: CurveCrypto, options: CurveMessageCipherOptions) {
    const { key, isServer, ownNonces, peerNonces } = options;
    const serverBox = new CurveBox(crypto, key, asciiBytes("CurveZMQMESSAGES"));
    const clientBox = new CurveBox(crypto, key, asciiBytes("CurveZMQMESSAGEC"));
    this.#sealing = isServer ? serverBox : clientBox;
    this.#opening = isServer ? clientBox : serverBox;
    this.#ownNonces = ownNonces;
    this.#peerNonces = peerNonces;
  }

  seal(body: Span, flags: number, target: Uint8Array, offset: number): number {
    const { byteCount } = body;
    const workspace = this.#sealing.workspace(1 + byteCount);
    workspace[flagsAt] =
      (flags & frameFlags.more) | ((flags & frameFlags.command) === 0 ? 0 : innerFlags.command);
    workspace.set(body.bytes, flagsAt + 1);
    const nonce = this.#ownNonces.next();
    const box = this.#sealing.sealWorkspace(workspace, nonce);
    const at = writeFrameHead(target, offset, 0, bodyAt + byteCount);
    target.set(name, at);
    target.set(nonce, at + name.length);
    target.set(box, at + boxAt);
    return at + boxAt + box.length;
  }

  open(body: Span): number {
    const { bytes } = body;
    if (bytes.length < bodyAt || !isMessage(bytes)) {
      throw new PeerError("a frame is not encrypted, although this connection is");
    }
    const nonce = this.#peerNonces.check(bytes.subarray(name.length, boxAt));
    const content = this.#opening.open(bytes.subarray(boxAt), nonce);
    if (content === undefined) {
      throw new PeerError("a frame was not encrypted by the peer, or was changed on its way");
    }
    const flags = content[0] ?? 0;
    body.move(new Chunk(content), 1, content.length);
    return (
      (flags & innerFlags.more) | ((flags & innerFlags.command) === 0 ? 0 : frameFlags.command)
    );
  }
}

function isMessage(bytes: Uint8Array): boolean {
  for (let index = 0; index < name.length; index++) {
    if (bytes[index] !== name[index]) return false;
  }
  return true;
}
