/** What pages exchange with their server and with each other. */
import { expect, test } from "vitest";
import type { TestBrowser } from "../harness.ts";
import { collect, doorIn, followDoors, openScene, range } from "./scene.ts";
import { Door, Double, Down, Text, Up } from "./vocabulary.ts";

export function trafficTests(browser: TestBrowser): void {
  test("messages, state and requests go from page to page", async () => {
    const { open } = await openScene(browser);
    const [one, other] = [await open(), await open()];
    await other.evaluate("collect(Up)");
    await other.evaluate("plexus.answer(Square, (number) => number * number).ready");
    await one.evaluate(`plexus.transmit(Door, { name: "one", isOpen: true })`);
    await one.evaluate("plexus.ready(Up).then(() => plexus.transmit(Up, 1))");
    await expect.poll(() => other.evaluate("got")).toEqual([1]);
    await other.evaluate(followDoors);
    await expect.poll(() => doorIn(other, "one")).toEqual({ isOpen: true, isStale: false });
    expect(await one.evaluate("plexus.ask(Square, 5)")).toBe(25);

    await one.close();
    await expect.poll(() => doorIn(other, "one")).toEqual({ isOpen: true, isStale: true });
  });

  test("each of ten tabs gets every message once, its own replies, and the state of all", async () => {
    const { plexus, pages, open } = await openScene(browser);
    const tabs = [await open()];
    while (tabs.length < 10) tabs.push(await open({ beside: tabs[0] }));
    expect(pages.clients).toHaveLength(10);
    const got = await collect(plexus, Up);
    await plexus.answer(Double, (number) => 2 * number).ready;
    await Promise.all(tabs.map((tab) => tab.evaluate(`collect(Down); ${followDoors}`)));
    await plexus.ready(Down, { receivers: 10 });

    for (const count of range(100)) await plexus.transmit(Down, count);
    const replies = tabs.map((tab, index) =>
      tab.evaluate(`plexus.transmit(Up, ${index});
        plexus.transmit(Door, { name: "${index}", isOpen: true });
        plexus.ask(Double, ${index})`),
    );
    expect(await Promise.all(replies)).toEqual(range(10).map((index) => 2 * index));
    await expect.poll(() => got.toSorted((one, other) => one - other)).toEqual(range(10));
    for (const tab of tabs) {
      await expect.poll(() => tab.evaluate("got")).toEqual(range(100));
      const fresh = "[...doors.entries()].filter(({ isStale }) => !isStale).length";
      await expect.poll(() => tab.evaluate(fresh)).toBe(10);
    }
  });

  test("only what a page subscribes to is sent to it", async () => {
    const { plexus, cable, open } = await openScene(browser);
    const tab = await open();
    await tab.evaluate("collect(Down)");
    let marks = 0;
    /** Sends 100 kB of text, and then a mark that the page waits for. */
    const bytesOfTexts = async () => {
      const before = cable.bytesToPages;
      for (const _ of range(10)) await plexus.transmit(Text, "x".repeat(10_000));
      await plexus.transmit(Down, marks++);
      await expect.poll(() => tab.evaluate("got")).toEqual(range(marks));
      return cable.bytesToPages - before;
    };
    expect(await bytesOfTexts()).toBeLessThan(10_000);
    await tab.evaluate("globalThis.texts = plexus.react(Text, () => {}); texts.ready");
    expect(await bytesOfTexts()).toBeGreaterThan(100_000);
    // The server has read the end of the subscription when it has the message that follows.
    const got = await collect(plexus, Up);
    await tab.evaluate("texts.unsubscribe(); plexus.transmit(Up, 0)");
    await expect.poll(() => got).toEqual([0]);
    expect(await bytesOfTexts()).toBeLessThan(10_000);
  });

  test.for(["closed", "left"])(
    "the values of a page that is %s are stale without a timeout",
    async (how) => {
      const { plexus, pages, open } = await openScene(browser);
      const tab = await open();
      const doors = plexus.state(Door);
      await tab.evaluate(`plexus.transmit(Door, { name: "page", isOpen: true })`);
      await expect.poll(() => doors.entry("page")?.isStale).toBe(false);
      await (how === "closed" ? tab.close() : tab.goto("about:blank"));
      await expect.poll(() => doors.entry("page")?.stale?.reason).toMatch(/closed|connection-lost/);
      await expect.poll(() => pages.clients).toHaveLength(0);
    },
  );
}
