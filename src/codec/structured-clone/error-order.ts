/**
 * Moves the stack of a serialized error before its cause. Node 20 writes the stack after the cause,
 * which Node 22 and later reject. All versions accept the stack first.
 */

/** A cause, and the stack that follows it. */
export interface CauseFirst {
  readonly causeAt: number;
  readonly stackAt: number;
  readonly end: number;
}

/** Patches `bytes` in place. `errors` lists a nested error before the one that contains it. */
export function putStacksFirst(bytes: Uint8Array, errors: readonly CauseFirst[]): void {
  for (const { causeAt, stackAt, end } of errors) {
    // Copy, because `slice` would return a view for a Buffer.
    const stack = new Uint8Array(bytes.subarray(stackAt, end));
    bytes.copyWithin(causeAt + stack.length, causeAt, stackAt);
    bytes.set(stack, causeAt);
  }
}
