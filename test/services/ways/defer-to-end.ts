/** Clean-ups for what the tests of a suite share. */
import { afterAll } from "vitest";
import type { DriverOptions } from "./driver.ts";

/** @returns A function that registers a clean-up for the end of the current suite. */
export function deferToEnd(): DriverOptions["defer"] {
  const cleanUps: (() => unknown)[] = [];
  afterAll(async () => {
    for (const cleanUp of cleanUps) await cleanUp();
  });
  return (cleanUp) => void cleanUps.unshift(cleanUp);
}
