/** Which pages a server admits, with the headers that real browsers send. */
import { expect, test } from "vitest";
import { serve, servePage, type TestBrowser } from "../harness.ts";
import { pageFiles } from "../site.ts";
import { expectExchange } from "./exchange.ts";
import { connectionErrors, pageSource, pageUrl, startServer, statusOf } from "./scene.ts";
import { Door, Double, Down, Square, Up } from "./vocabulary.ts";

const refusal = (reason: RegExp) => ({
  state: "refused",
  error: expect.stringMatching(reason) as unknown,
});

export function accessTests(browser: TestBrowser): void {
  test("a page of a foreign origin is refused, and its status says why", async () => {
    const [own, foreign] = [await servePage(pageSource), await servePage(pageSource)];
    const { pages } = await startServer({ origins: [own.origin] });
    const tab = await browser.open(pageUrl(foreign, { url: pages.url }), connectionErrors);
    // A browser does not show the server's response to the page, which therefore keeps trying.
    await expect
      .poll(() => statusOf(tab))
      .toMatchObject({
        state: "connecting",
        error: expect.stringContaining(`origin ${foreign.origin}`) as unknown,
      });
    expect(pages.clients).toHaveLength(0);
    await tab.goto(pageUrl(own, { url: pages.url }));
    await expect.poll(() => statusOf(tab)).toMatchObject({ state: "connected" });
  });

  test("a page needs the server's token", async () => {
    const site = await servePage(pageSource);
    const token = "a token with spaces, ä and = in it";
    const { pages } = await startServer({ origins: [site.origin], token });
    const { url } = pages;
    const tab = await browser.open(pageUrl(site, { url, token: "wrong" }), connectionErrors);
    await expect.poll(() => statusOf(tab)).toMatchObject(refusal(/token/i));
    await tab.goto(pageUrl(site, { url, token }));
    await expect.poll(() => statusOf(tab)).toMatchObject({ state: "connected" });
  });

  test("a page logs in with a cookie, at the HTTP server that serves it", async () => {
    const site = await servePage(pageSource);
    const { plexus, pages } = await startServer({
      server: site.server,
      path: "/plexo",
      origins: [site.origin],
      authorize: ({ headers }) =>
        headers.cookie === "session=ada"
          ? { user: "ada", send: [Up, Door, Double], receive: [Down, Door], answer: [Square] }
          : undefined,
    });
    const tab = await browser.open(pageUrl(site, { url: pages.url }), connectionErrors);
    await expect.poll(() => statusOf(tab)).toMatchObject({ state: "refused" });

    // Cookies ignore ports, so another site can play the login form.
    const login = await serve({
      files: await pageFiles(""),
      headers: { "set-cookie": "session=ada; HttpOnly; SameSite=Strict" },
    });
    await tab.goto(login.origin);
    await tab.goto(pageUrl(site, { url: pages.url }));
    await expect.poll(() => statusOf(tab)).toMatchObject({ state: "connected" });
    expect(pages.clients).toMatchObject([{ user: "ada" }]);
    await expectExchange(plexus, tab);
  });
}
