/** Everything that a page and its server can exchange, for the tests that differ in all else. */
import type { Plexus } from "plexo";
import type { Page } from "puppeteer-core";
import { expect } from "vitest";
import { collect, doorIn, followDoors } from "./scene.ts";
import { Door, Double, Down, Square, Up } from "./vocabulary.ts";

/** Checks messages, state and requests, each in both directions. */
export async function expectExchange(plexus: Plexus, tab: Page): Promise<void> {
  const got = await collect(plexus, Up);
  await tab.evaluate("collect(Down)");
  await plexus.transmit(Down, 1);
  await tab.evaluate("plexus.transmit(Up, 2)");
  await expect.poll(() => tab.evaluate("got")).toEqual([1]);
  await expect.poll(() => got).toEqual([2]);

  await plexus.transmit(Door, { name: "server", isOpen: true });
  await tab.evaluate(`plexus.transmit(Door, { name: "page", isOpen: false })`);
  await tab.evaluate(followDoors);
  const doors = plexus.state(Door);
  await expect.poll(() => doorIn(tab, "server")).toEqual({ isOpen: true, isStale: false });
  await expect.poll(() => doors.entry("page")).toMatchObject({ isStale: false });
  await plexus.transmit(Door, { name: "server", isOpen: false });
  await tab.evaluate(`plexus.transmit(Door, { name: "page", isOpen: true })`);
  await expect.poll(() => doorIn(tab, "server")).toEqual({ isOpen: false, isStale: false });
  await expect.poll(() => doors.entry("page")?.value.isOpen).toBe(true);

  await plexus.answer(Double, (number) => 2 * number).ready;
  await tab.evaluate("plexus.answer(Square, (number) => number * number).ready");
  expect(await tab.evaluate("plexus.ask(Double, 7)")).toBe(14);
  expect(await plexus.ask(Square, 7)).toBe(49);
}
