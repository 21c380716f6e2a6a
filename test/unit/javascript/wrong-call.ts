/** Tests of wrong calls in programs without types, and of the resulting errors. */
import { expect, test } from "vitest";

/** Passes any value, even if the compiler expects a different type. */
export function js(value: unknown): never {
  // "as": `never` is assignable to every type, so the compiler does not complain.
  return value as never;
}

export type WrongCall = readonly [title: string, call: () => unknown, message: string | RegExp];

/**
 * Defines a test for each call: it must throw, or reject with, a UsageError with exactly this message,
 * or one that matches.
 */
export function testWrongCalls(calls: readonly WrongCall[]): void {
  test.each(calls)("%s", async (_, call, message) => {
    expect(await failureOf(call)).toMatchObject({
      name: "UsageError",
      code: "PLEXO_USAGE",
      message: typeof message === "string" ? message : (expect.stringMatching(message) as unknown),
    });
  });
}

async function failureOf(call: () => unknown): Promise<unknown> {
  try {
    await call();
    return undefined;
  } catch (cause) {
    return cause;
  }
}
