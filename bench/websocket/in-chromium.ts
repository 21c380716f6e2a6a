/** Messages into a page, and round trips from it. Each rival has a window and a server process. */
import { launch } from "../../test/services/browsers/launch.ts";
import { openSite, pageFiles } from "../../test/services/browsers/site.ts";
import type { Section } from "../report.ts";
import { sideBySide } from "../side-by-side.ts";
import { type RivalName, rivalNames } from "./rivals.ts";
import { type RunningServer, runServer } from "./running-server.ts";
import { titles } from "./table.ts";

const burst = 500;

interface Contest {
  readonly names: readonly RivalName[];
  /** Those that are compared with Socket.IO. */
  readonly ours: readonly RivalName[];
  readonly titles: { readonly rate: string; readonly roundTrip: string };
  readonly rateRatio: number;
  readonly rounds: number;
}

const ofPlexus: Contest = { names: rivalNames, ours: ["plexo"], titles, rateRatio: 4, rounds: 9 };

export async function inChromium(
  made: string,
  isQuick: boolean,
  contest: Contest = ofPlexus,
): Promise<Section[]> {
  const [rounds, durationMs] = isQuick ? [1, 300] : [contest.rounds, 1_000];
  const site = await openSite({
    files: await pageFiles(
      `import * as page from "./build/bench/websocket/page.js"; Object.assign(globalThis, page);`,
    ),
  });
  const { browser, close } = await launch("chromium");
  const servers: RunningServer[] = [];
  const targets = (ratio: number) =>
    contest.ours.map((ours) => ({ ours, rival: "Socket.IO", ratio }));
  try {
    const tabs = await Promise.all(
      contest.names.map(async (name) => {
        const server = await runServer(name, site.origin);
        servers.push(server);
        const page = await (await browser.createBrowserContext()).newPage();
        await page.goto(site.origin);
        await page.evaluate(`connect("${name}", "${server.url}")`);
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
        title: contest.titles.rate,
        how: `${how} The server sends bursts of ${burst} JSON readings; the page keeps two bursts on their way.`,
        unit: "messages/s",
        higherIsBetter: true,
        figures: await measure(`measure(${burst}, 2, ${durationMs})`),
        targets: targets(contest.rateRatio),
      },
      {
        title: contest.titles.roundTrip,
        how: `${how} The page sends one message, and waits for the server's message before it sends the next.`,
        unit: "µs",
        higherIsBetter: false,
        figures: await measure(`measure(1, 1, ${durationMs}).then((rate) => 1e6 / rate)`),
        targets: targets(1),
      },
    ];
  } finally {
    for (const server of servers) server[Symbol.dispose]();
    await close();
    await site.close();
  }
}
