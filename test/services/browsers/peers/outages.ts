/** Pages whose connection or server fails. */
import { expect, test } from "vitest";
import type { TestBrowser } from "../harness.ts";
import {
  collect,
  connectionErrors,
  doorIn,
  followDoors,
  openScene,
  range,
  startServer,
  statusOf,
} from "./scene.ts";
import { Door, Down, Square, Up } from "./vocabulary.ts";

export function outageTests(browser: TestBrowser): void {
  test.for(["cut", "blackHole"] as const)(
    "after an outage (%s), nothing is missing or doubled in either direction",
    async (failure) => {
      const { plexus, cable, open } = await openScene(browser);
      const tab = await open(connectionErrors);
      const got = await collect(plexus, Up);
      const doors = plexus.state(Door);
      await tab.evaluate(`collect(Down).then(() => { ${followDoors} })`);
      let sent = 0;
      const sendBothWays = async (isOpen: boolean) => {
        const counts = range(100).map(() => sent++);
        for (const count of counts) await plexus.transmit(Down, count);
        await plexus.transmit(Door, { name: "server", isOpen });
        await tab.evaluate(`(async () => {
          for (const count of [${counts.join()}]) await plexus.transmit(Up, count);
          await plexus.transmit(Door, { name: "page", isOpen: ${isOpen} });
        })()`);
      };

      await sendBothWays(false);
      await expect.poll(() => doorIn(tab, "server")).toEqual({ isOpen: false, isStale: false });
      await expect.poll(() => doors.entry("page")?.isStale).toBe(false);
      cable[failure]();
      await sendBothWays(false);
      await expect.poll(() => doorIn(tab, "server")).toEqual({ isOpen: false, isStale: true });
      await expect.poll(() => doors.entry("page")?.isStale).toBe(true);
      if (failure === "cut") expect(await statusOf(tab)).toMatchObject({ state: "reconnecting" });
      await sendBothWays(true);
      cable.restore();
      await sendBothWays(true);

      await expect.poll(() => tab.evaluate("got")).toEqual(range(sent));
      await expect.poll(() => got).toEqual(range(sent));
      await expect.poll(() => doorIn(tab, "server")).toEqual({ isOpen: true, isStale: false });
      await expect
        .poll(() => doors.entry("page"))
        .toMatchObject({ value: { isOpen: true }, isStale: false });
      expect(await statusOf(tab)).toEqual({ state: "connected", gaps: 0 });
    },
  );

  test.for(["crash", "close"])(
    "after a server's %s and restart, the page knows of the gap, and state heals",
    async (end) => {
      const { plexus, site, cable, open } = await openScene(browser);
      const tab = await open(connectionErrors);
      await plexus.transmit(Door, { name: "server", isOpen: false });
      await tab.evaluate(`collect(Down); plexus.answer(Square, (number) => number * number);
      plexus.transmit(Door, { name: "page", isOpen: true }); ${followDoors}`);
      await expect.poll(() => doorIn(tab, "server")).toEqual({ isOpen: false, isStale: false });

      if (end === "close") await plexus.close();
      cable.cut();
      await expect.poll(() => doorIn(tab, "server")).toEqual({ isOpen: false, isStale: true });
      const next = await startServer({ origins: [site.origin] });
      await next.plexus.transmit(Door, { name: "server", isOpen: true });
      const doors = next.plexus.state(Door);
      cable.targetPort = next.port;
      cable.restore();

      await expect.poll(() => statusOf(tab)).toEqual({ state: "connected", gaps: 1 });
      await expect.poll(() => doorIn(tab, "server")).toEqual({ isOpen: true, isStale: false });
      await expect.poll(() => doors.entry("page")?.isStale).toBe(false);
      await next.plexus.ready(Down);
      await next.plexus.transmit(Down, 1);
      await expect.poll(() => tab.evaluate("got")).toEqual([1]);
      expect(await next.plexus.ask(Square, 3)).toBe(9);
    },
  );
}
