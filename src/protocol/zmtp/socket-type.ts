/** Checks which socket types may connect. Source: RFC 37, "The Socket-Type Property". */
import { PeerError } from "../../util/errors.ts";

/** The socket types that plexo implements. */
export type SocketType = "PAIR" | "PUB" | "SUB";

const compatibleTypes: Readonly<Record<SocketType, readonly string[]>> = {
  PAIR: ["PAIR"],
  PUB: ["SUB", "XSUB"],
  SUB: ["PUB", "XPUB"],
};

/**
 * @param peer The type that the peer sent. libzmq accepts peers without one; plexo does not.
 * @returns `peer`.
 * @throws {PeerError} if the type is missing, or incompatible with `own`.
 */
export function checkSocketType(own: SocketType, peer: string | undefined): string {
  if (peer !== undefined && compatibleTypes[own].includes(peer)) return peer;
  const given = peer === undefined ? "no socket type" : `socket type ${peer}`;
  throw new PeerError(
    `the peer has ${given}; ${own} accepts only ${compatibleTypes[own].join(" or ")}`,
    {
      details: { own, peer, taken: compatibleTypes[own] },
    },
  );
}
