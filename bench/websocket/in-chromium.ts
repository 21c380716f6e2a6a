/** Messages into a page, and round trips from it. Each rival has a window and a server process. */
import { launch } from "../../test/services/browsers/launch.ts";
import { openSite, pageFiles } from "../../test/services/browsers/site.ts";
import type { Section } from "../report.ts";
import { sideBySide } from "../side-by-side.ts";
import { EndProcess } from "./end-process.ts";
import { rivalNames } from "./rivals.ts";
import { titles } from "./table.ts";

const burst = 500;

export async function inChromium(made: string, isQuick: boolean): Promise<Section[]> {
  const [rounds, durationMs] = isQuick ? [1, 300] : [9, 1_000];
  const site = await openSite({
    files: await pageFiles(
      `import * as page from "./build/bench/websocket/page.js"; Object.assign(globalThis, page);`,
    ),
  });
  const { browser, close } = await launch("chromium");
  const ends = rivalNames.map((name) => ({ name, server: new EndProcess() }));
  try {
    const tabs = await Promise.all(
      ends.map(async ({ name, server }) => {
        const url = await server.call("serve", name, site.origin);
        const page = await (await browser.createBrowserContext()).newPage();
        await page.goto(site.origin);
        await page.evaluate(`connect("${name}", "${url}")`);
        return { name, page };
      }),
    );
    const measure = (script: string) =>
      sideBySide(
        tabs.map(({ name, page }) => ({
          name,
          run: async () => Number(await page.evaluate(script)),
        })),
        rounds,
      );
    const how = `${made} ${await browser.version()}, ${rounds} rounds.`;
    return [
      {
        title: titles.rate,
        how: `${how} The server sends bursts of ${burst} JSON readings; the page keeps two bursts on their way.`,
        unit: "messages/s",
        higherIsBetter: true,
        figures: await measure(`measure(${burst}, 2, ${durationMs})`),
        targets: [{ ours: "plexo", rival: "Socket.IO", ratio: 4 }],
      },
      {
        title: titles.roundTrip,
        how: `${how} The page sends one message, and waits for the server's message before it sends the next.`,
        unit: "µs",
        higherIsBetter: false,
        figures: await measure(`measure(1, 1, ${durationMs}).then((rate) => 1e6 / rate)`),
        targets: [{ ours: "plexo", rival: "Socket.IO", ratio: 1 }],
      },
    ];
  } finally {
    for (const { server } of ends) server[Symbol.dispose]();
    await close();
    await site.close();
  }
}
