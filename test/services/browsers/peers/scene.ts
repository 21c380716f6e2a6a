/** A server and the site of its pages, with a cable between them. */
import { readFileSync } from "node:fs";
import { type Neuron, Plexus } from "plexo";
import { WebSocketServerGanglion } from "plexo/websocket/server";
import type { Page } from "puppeteer-core";
import { expect, onTestFinished } from "vitest";
import { Cable } from "../cable.ts";
import { servePage, type TabOptions, type TestBrowser } from "../harness.ts";
import type { Site } from "../site.ts";

type ServerOptions = Partial<ConstructorParameters<typeof WebSocketServerGanglion>[0]>;

export const pageSource = readFileSync(new URL("page.ts", import.meta.url), "utf8").replace(
  "./vocabulary.ts",
  "./test/services/browsers/peers/vocabulary.ts",
);

/** What browsers log, whatever the page does, when a WebSocket cannot connect or breaks. */
export const connectionErrors: TabOptions = {
  expectedErrors: /WebSocket connection to|establish a connection|was interrupted/,
};

export interface Server {
  readonly pages: WebSocketServerGanglion;
  readonly plexus: Plexus;
  readonly port: number;
}

export interface Scene extends Server {
  readonly site: Site;
  readonly cable: Cable;
  /** Opens a page that connects through the cable, and waits until it is connected. */
  readonly open: (options?: TabOptions) => Promise<Page>;
}

export async function openScene(browser: TestBrowser, givenSite?: Site): Promise<Scene> {
  const site = givenSite ?? (await servePage(pageSource));
  const server = await startServer({ origins: [site.origin] });
  const cable = await Cable.open();
  cable.targetPort = server.port;
  const url = new URL(server.pages.url);
  url.port = String(cable.port);
  return {
    ...server,
    site,
    cable,
    async open(options) {
      const tab = await browser.open(pageUrl(site, { url: url.href }), options);
      await expect.poll(() => statusOf(tab)).toMatchObject({ state: "connected" });
      return tab;
    },
  };
}

/** Starts a server, by default at a free port. It closes when the test ends. */
export async function startServer(options: ServerOptions): Promise<Server> {
  const place = options.server === undefined ? { bind: { host: "127.0.0.1", port: 0 } } : {};
  const pages = new WebSocketServerGanglion({ ...place, ...options });
  const plexus = new Plexus({ ganglia: [pages] });
  onTestFinished(() => plexus.close({ lingerMs: 0 }));
  await pages.opened;
  return { pages, plexus, port: Number(new URL(pages.url).port) };
}

export function pageUrl(site: Site, query: { url: string; token?: string }): string {
  return `${site.origin}/?${new URLSearchParams(query).toString()}`;
}

/** The status of the page's connection, with the message of its error. */
export function statusOf(tab: Page): Promise<unknown> {
  return tab.evaluate(`{
    const { state, gaps, error } = socket.status.getSnapshot();
    ({ state, gaps, error: error?.message });
  }`);
}

/** Subscribes. @returns The messages so far. */
export async function collect<T>(plexus: Plexus, neuron: Neuron<T>): Promise<T[]> {
  const got: T[] = [];
  await plexus.react(neuron, (value) => void got.push(value)).ready;
  return got;
}

/** A door in the page's state `doors`. */
export function doorIn(tab: Page, name: string): Promise<unknown> {
  return tab.evaluate(`{
    const entry = doors.entry(${JSON.stringify(name)});
    entry && { isOpen: entry.value.isOpen, isStale: entry.isStale };
  }`);
}

export const followDoors = "globalThis.doors = plexus.state(Door); doors.ready";

export function range(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index);
}
