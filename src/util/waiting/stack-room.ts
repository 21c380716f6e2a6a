/**
 * An argument list that takes 64 KiB of stack. V8 needs 40 KiB to compile a function, which it does
 * at the first call, and again after a long time without calls.
 */
let probe: readonly unknown[] | undefined;

/**
 * Overflows the stack now if it is almost full, ahead of a step that an overflow must not
 * interrupt. Takes microseconds, so use it only on failure paths.
 * @throws {RangeError}
 */
export function checkStackRoom(): void {
  probe ??= Array.from({ length: 8_192 });
  Reflect.apply(Boolean, undefined, probe);
}
