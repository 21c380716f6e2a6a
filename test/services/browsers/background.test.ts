/** Tabs that Chromium throttles or freezes, and tabs that are blocked. */
import type { Dialog } from "puppeteer-core";
import { expect, test } from "vitest";
import { freeze, hide, soonThrottled, useBrowser } from "./harness.ts";
import {
  connectionErrors,
  doorIn,
  followDoors,
  openScene,
  range,
  statusOf,
} from "./peers/scene.ts";
import { Door, Double, Down, Square, Text } from "./peers/vocabulary.ts";

const browser = useBrowser("chromium", [soonThrottled]);

/** Publishes a door, follows all doors, and responds. `staleCount` counts changes to stale. */
const takePart = `(async () => {
  await collect(Down);
  await plexus.answer(Square, (number) => number * number).ready;
  await plexus.transmit(Door, { name: "page", isOpen: true });
  ${followDoors};
  globalThis.staleCount = 0;
  doors.on("change", ({ isStale }) => { if (isStale) staleCount++; });
})()`;

test("a hidden tab keeps its values fresh, follows state and responds, while its timers stand still", async () => {
  const { plexus, cable, open } = await openScene(browser);
  const tab = await open();
  await tab.evaluate(takePart);
  await plexus.answer(Double, (number) => 2 * number).ready;
  const doors = plexus.state(Door);
  await expect.poll(() => doors.entry("page")?.isStale).toBe(false);
  let staleCount = 0;
  doors.on("change", ({ isStale }) => void (staleCount += Number(isStale)));
  let isOpen = false;
  const expectAlive = async () => {
    isOpen = !isOpen;
    await plexus.transmit(Door, { name: "server", isOpen });
    await expect.poll(() => doorIn(tab, "server")).toEqual({ isOpen, isStale: false });
    expect(await plexus.ask(Square, 4)).toBe(16);
    expect(await tab.evaluate("plexus.ask(Double, 4)")).toBe(8);
  };
  await expectAlive();

  await hide(tab);
  await tab.evaluate(`globalThis.tickMs = performance.now();
    setInterval(() => { tickMs = performance.now(); }, 10)`);
  // The page runs this script, so only throttling can have held its timer back: at first for a
  // second, then for up to a minute. 15 s are more than any timeout of a connection or a value.
  for (const lateMs of [500, 15_000]) {
    await expect
      .poll(() => tab.evaluate("performance.now() - tickMs"), { timeout: 100_000, interval: 200 })
      .toBeGreaterThan(lateMs);
    await expectAlive();
  }
  await tab.bringToFront();
  await expectAlive();
  expect({ server: staleCount, page: await tab.evaluate("staleCount") }).toEqual({
    server: 0,
    page: 0,
  });
  expect(cable.attempts).toBe(1);
});

test("a frozen tab goes stale, and heals when it wakes", async () => {
  const { plexus, open } = await openScene(browser);
  const tab = await open(connectionErrors);
  await tab.evaluate(takePart);
  const doors = plexus.state(Door);
  await expect.poll(() => doors.entry("page")?.isStale).toBe(false);

  const wake = await freeze(tab);
  await expect.poll(() => doors.entry("page")?.isStale).toBe(true);
  await plexus.transmit(Door, { name: "server", isOpen: true });
  for (const count of range(10)) await plexus.transmit(Down, count);
  await wake();

  await expect.poll(() => doors.entry("page")?.isStale).toBe(false);
  await expect.poll(() => doorIn(tab, "server")).toEqual({ isOpen: true, isStale: false });
  await expect.poll(() => tab.evaluate("got")).toEqual(range(10));
  expect(await plexus.ask(Square, 4)).toBe(16);
  expect(await statusOf(tab)).toEqual({ state: "connected", gaps: 0 });
});

test("a blocked tab holds up nobody, and afterwards knows of its gap", async () => {
  const { plexus, open } = await openScene(browser);
  const [slow, quick] = [await open(connectionErrors), await open()];
  for (const tab of [slow, quick]) {
    await tab.evaluate("globalThis.count = 0; plexus.react(Text, () => void count++).ready");
    await tab.evaluate(followDoors);
  }
  const shown = new Promise<Dialog>((resolve) => slow.once("dialog", resolve));
  await slow.evaluate("void setTimeout(alert)");
  const dialog = await shown;

  // Far more than the queue and the sockets of the blocked tab hold.
  const [rounds, perRound, text] = [40, 20, "x".repeat(50_000)];
  for (const round of range(rounds)) {
    await plexus.transmit(Door, { name: String(round), isOpen: true });
    for (const _ of range(perRound)) await plexus.transmit(Text, text);
    await expect.poll(() => quick.evaluate("count"), { interval: 5 }).toBe((round + 1) * perRound);
  }
  expect(await statusOf(quick)).toEqual({ state: "connected", gaps: 0 });

  await dialog.dismiss();
  await expect.poll(() => slow.evaluate("socket.status.getSnapshot().gaps")).toBeGreaterThan(0);
  const fresh = "[...doors.entries()].filter(({ isStale }) => !isStale).length";
  await expect.poll(() => slow.evaluate(fresh)).toBe(rounds);
  expect(await slow.evaluate("count")).toBeLessThan(rounds * perRound);
});
