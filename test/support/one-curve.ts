/**
 * One pair of keys for all ends of a test: each end accepts it from clients, and expects it from
 * servers.
 */
import { type Curve, curve, generateCurveKeys } from "../../src/ganglion/curve/index.ts";

export function oneCurve(): Promise<Curve> {
  const keys = generateCurveKeys();
  return curve({ keys, clients: [keys.publicKey], servers: { "*": keys.publicKey } });
}
