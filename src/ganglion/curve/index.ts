/**
 * `plexo/curve`: encryption and mutual authentication for the pair and pub/sub transports. It
 * implements ZeroMQ's CURVE mechanism (CurveZMQ), so the peer can be a libzmq program.
 */

export { type CurveOptions, curve } from "./curve.ts";
export { readCurveFile } from "./curve-file.ts";
export { type CurveKeys, generateCurveKeys } from "./keys.ts";
export type { Curve } from "./option.ts";
