/** Builds the `curve` option of transports from a key pair and the trusted public keys. */

import { formatAddress, type StreamAddress } from "../../io/address.ts";
import { curveCryptoOf } from "../../io/curve-crypto.ts";
import { constantTimeEqual } from "../../protocol/zmtp/curve-box.ts";
import { CurveClient } from "../../protocol/zmtp/curve-client.ts";
import type { CurveCrypto } from "../../protocol/zmtp/curve-crypto.ts";
import { CurveServer } from "../../protocol/zmtp/curve-server.ts";
import { encodeZ85 } from "../../protocol/zmtp/z85.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { checkOptions, type OptionTable } from "../../util/checks/options.ts";
import { PeerError, UsageError } from "../../util/errors.ts";
import { loadCiphers } from "./ciphers.ts";
import { type CurveKeys, parseKey } from "./keys.ts";
import type { Curve } from "./option.ts";

/** Options of `curve`. Each key is a Z85 string of 40 characters. */
export interface CurveOptions {
  /** This node's key pair, from `generateCurveKeys`. */
  readonly keys: CurveKeys;
  /**
   * The public keys of the clients that may connect. `"*"` allows any client that knows this node's
   * public key. Default: none.
   */
  readonly clients?: readonly string[] | undefined;
  /**
   * The public keys of the servers that this node connects to, by address:
   * `{ "10.0.0.2:5570": key }`. Socket paths must be absolute. The key at `"*"` applies to all
   * other servers.
   */
  readonly servers?: Readonly<Record<string, string>> | undefined;
  /**
   * Which side of a connection is the CURVE server, whose public key the client must know: the side
   * that binds (listens) or the side that connects. Both peers must agree. Default: `binder`.
   */
  readonly serverIs?: "binder" | "connector" | undefined;
}

/** The options without the keys, because validation errors show the invalid value. */
type CheckedOptions = Omit<CurveOptions, "keys"> & { readonly keys: undefined };

const curveOptionTable: OptionTable<CheckedOptions> = {
  keys: "an object",
  clients: "an array",
  servers: "an object",
  serverIs: "a string",
};

/** Stands for all clients, and for all addresses that have no key of their own. */
const all = "*";

/**
 * Creates the `curve` option for the pair and pub/sub transports, which encrypts their connections
 * and authenticates both peers.
 *
 * @throws {UsageError} (rejects) if a key is invalid, the secret and public key are not a pair, or
 *   the package `@noble/ciphers` is not installed.
 */
export async function curve(options: CurveOptions): Promise<Curve> {
  checkOptions<CheckedOptions>("curve", { ...options, keys: undefined }, curveOptionTable);
  const given: Partial<CurveOptions> = { ...options };
  const { keys, clients = [], servers = {}, serverIs = "binder" } = given;
  if (serverIs !== "binder" && serverIs !== "connector") {
    throw wrongArgument("the option serverIs of curve", serverIs, '"binder" or "connector"');
  }
  const secretKey = parseKey("keys.secretKey", keys?.secretKey);
  const publicKey = parseKey("keys.publicKey", keys?.publicKey);
  const allow = clientAuthorizerOf(clients);
  const serverKeys = serverKeysOf(servers);
  const crypto = curveCryptoOf(await loadCiphers());
  checkKeys(crypto, secretKey, publicKey);
  return {
    publicKey: encodeZ85(publicKey),
    mechanismAt(address) {
      const isServer = (address === undefined) === (serverIs === "binder");
      if (isServer)
        return (local) => new CurveServer(crypto, { secretKey, publicKey, allow }, local);
      const serverKey = serverKeyAt(serverKeys, address);
      return (local) => new CurveClient(crypto, { secretKey, publicKey, serverKey }, local);
    },
  };
}

/**
 * Returns a function that authorizes client keys. A Set needs no constant-time lookup here: public
 * keys are not secret, and the handshake has proved that the client owns the secret key.
 */
function clientAuthorizerOf(clients: readonly string[]): (clientKey: Uint8Array) => void {
  if (clients.includes(all)) return () => {};
  const allowed = new Set(clients.map((key) => encodeZ85(parseKey("a client's key", key))));
  return (clientKey) => {
    const key = encodeZ85(clientKey);
    if (allowed.has(key)) return;
    throw new PeerError(`its key ${key} is not one of the clients that may connect here`, {
      details: { key },
    });
  };
}

function serverKeysOf(servers: Readonly<Record<string, string>>): Map<string, Uint8Array> {
  return new Map(
    Object.entries(servers).map(([address, key]) => [
      address,
      parseKey(`the server key for ${address}`, key),
    ]),
  );
}

function serverKeyAt(
  keys: ReadonlyMap<string, Uint8Array>,
  address: StreamAddress | undefined,
): Uint8Array {
  const name = address === undefined ? all : formatAddress(address);
  const key = keys.get(name) ?? keys.get(all);
  if (key !== undefined) return key;
  const known = [...keys.keys()].join(", ") || "none";
  throw new UsageError(
    `curve has no server key for ${name}, where this node is the client; there are keys for: ${known}`,
    { details: { address, known: [...keys.keys()] } },
  );
}

function checkKeys(crypto: CurveCrypto, secretKey: Uint8Array, publicKey: Uint8Array): void {
  if (constantTimeEqual(crypto.publicKeyOf(secretKey), publicKey)) return;
  throw new UsageError("keys.secretKey and keys.publicKey do not belong together");
}
