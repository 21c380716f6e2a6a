import { CurveClient } from "../../../src/protocol/zmtp/curve-client.ts";
import type { CurveCrypto } from "../../../src/protocol/zmtp/curve-crypto.ts";
import { CurveServer } from "../../../src/protocol/zmtp/curve-server.ts";
import { encodeGreeting } from "../../../src/protocol/zmtp/greeting.ts";
import { PeerError } from "../../../src/util/errors.ts";
import { asciiTokens, type FuzzTarget } from "../target.ts";
import { sessionOf } from "./zmtp-session.ts";

/**
 * Encryption that leaves the data unchanged, and accepts every box whose tag is zero. Random inputs
 * would never get past real encryption, to the code behind it.
 */
export const clearCrypto: CurveCrypto = {
  randomBytes: (byteCount) => new Uint8Array(byteCount),
  publicKeyOf: (secretKey) => secretKey.slice(),
  // No shared secret exists for keys that begin with this byte.
  agree: (_, publicKey) => (publicKey[0] === 0xfe ? undefined : new Uint8Array(32)),
  hsalsa: () => {},
  salsa20(_key, _nonce, data, output = new Uint8Array(data.length)) {
    output.set(data);
    return output;
  },
  poly1305: () => new Uint8Array(16),
};

const key = new Uint8Array(32);
const tokens = [
  encodeGreeting("CURVE"),
  new Uint8Array(16),
  ...asciiTokens("\x05HELLO", "\x07WELCOME", "\x08INITIATE", "\x05READY", "\x07MESSAGE"),
];

export const curveServer: FuzzTarget = sessionOf(
  {
    socketType: "PAIR",
    admission: "by owner",
    mechanism: (own) =>
      new CurveServer(clearCrypto, { secretKey: key, publicKey: key, allow: allowMost }, own),
  },
  tokens,
);

export const curveClient: FuzzTarget = sessionOf(
  {
    socketType: "SUB",
    mechanism: (own) =>
      new CurveClient(clearCrypto, { secretKey: key, publicKey: key, serverKey: key }, own),
  },
  tokens,
);

function allowMost(clientKey: Uint8Array): void {
  if (clientKey[0] === 0xff) throw new PeerError("this client is not allowed");
}
