/**
 * The type of the `curve` option. It has its own file so that transports can use it without loading
 * the ciphers.
 */

import type { StreamAddress } from "../../io/address.ts";
import type { MechanismFactory } from "../../protocol/zmtp/mechanism.ts";
import { UsageError } from "../../util/errors.ts";

/**
 * A node's key pair and its trusted public keys, ready for use. Create it with `await curve({ … })`
 * from `plexo/curve`. Any number of ganglia (transports) can share it.
 */
export interface Curve {
  /** The public key that identifies this node. */
  readonly publicKey: string;
  /**
   * Returns the factory for the security mechanism of a connection.
   * @param address The address of an outgoing connection; undefined for an incoming one.
   * @throws {UsageError} if the server key for this address is unknown.
   * @internal
   */
  mechanismAt(address: StreamAddress | undefined): MechanismFactory;
}

/**
 * @throws {UsageError} if `given` is not a `Curve`; most likely it is a promise that was not
 *   awaited.
 */
export function checkCurve(given: Curve): Curve {
  if (typeof given.mechanismAt === "function") return given;
  throw new UsageError("the option curve is invalid; give it `await curve({ … })` of plexo/curve");
}
