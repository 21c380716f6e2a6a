import type { OutputChunk } from "rolldown";
import { beforeAll, expect, test, vi } from "vitest";
import { loadPage } from "../../support/runtimes/load-page.ts";

/** The program in `page.ts` as one script, made of the built package as users get it. */
let script: OutputChunk;
let page: typeof import("./page.ts");
const warn = vi.fn();

beforeAll(async () => {
  const loaded = await loadPage("test/unit/runtimes/page.ts", warn);
  [script, page] = [loaded.script, loaded.page as typeof page];
});

test("a bundle for browsers contains no module of Node", () => {
  expect(script.moduleIds.length).toBeGreaterThan(3);
  expect(script.imports).toEqual([]);
});

test("a page sends to itself", async () => {
  expect(await page.sendInProcess()).toEqual([11.4]);
});

test("a page sends over a channel", async () => {
  expect(await page.sendOverChannel()).toBe(19.8);
});

test("an incident that nobody listens to goes to the console", async () => {
  await page.failUnheard();
  await expect.poll(() => warn).toHaveBeenCalledOnce();
  expect(warn).toHaveBeenCalledWith(expect.stringMatching(/^PlexoIncident: .*the tank is empty/s));
});

test("a URL that needs sockets is refused with a word on what to use", async () => {
  await expect(page.openSocket()).rejects.toThrow(/^pair:\/\/ needs sockets, .* WebSocketGanglion/);
});
