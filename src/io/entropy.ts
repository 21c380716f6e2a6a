/**
 * The only source of random numbers. It uses the global `crypto`, whose first use loads 30 Node
 * modules.
 */

/** 32 random bits, unsigned. */
export function randomUint32(): number {
  return crypto.getRandomValues(new Uint32Array(1))[0] ?? 0;
}

/** A random number from 0 to below 1. */
export function randomFraction(): number {
  return randomUint32() / 2 ** 32;
}
