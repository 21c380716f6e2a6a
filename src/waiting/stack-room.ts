/**
 * 64 KiB as arguments. V8 needs 40 KiB of stack to compile a function, which it does at the first
 * call, and again after a long time without one.
 */
let probe: readonly unknown[] | undefined;

/**
 * Overflows the stack now if it is almost full, before a step that must not be interrupted by that.
 * Takes microseconds, so it is only for the handling of failures.
 * @throws {RangeError}
 */
export function checkStackRoom(): void {
  probe ??= Array.from({ length: 8_192 });
  Reflect.apply(Boolean, undefined, probe);
}
