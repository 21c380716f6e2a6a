/** Describes `ws://` and `wss://` URLs. The code that opens them loads on demand. */
import {
  connectable,
  type GanglionUrls,
  listenAddressOf,
  schemeOf,
  type UrlListener,
  withPort,
} from "../url.ts";
import { flagIn } from "../url-parameters.ts";
import type { WebSocketGanglion } from "./index.ts";
import type { OpenWebSocketOptions } from "./open-url.ts";
import type { WebSocketServerGanglion } from "./server.ts";
import { partsOf, portDefaultOf } from "./url-parts.ts";

export type { OpenWebSocketOptions };

export const webSocketUrls: GanglionUrls<
  "ws" | "wss",
  OpenWebSocketOptions,
  WebSocketGanglion | WebSocketServerGanglion
> = {
  schemes: ["ws", "wss"],
  help: `
  ws://HOST:PORT?bind          serves web pages and other WebSocket clients
    &origins=ORIGIN,ORIGIN       the pages that may connect
    &tokenFile=FILE              required beyond loopback
  ws://HOST:PORT               connects to such a server
    ?tokenFile=FILE              the server's token
    &waitForServer               keeps trying if the server is not there yet
  wss://HOST:PORT              the same with TLS; &cert=FILE&key=FILE to serve,
                               &ca=FILE to trust a private authority`,
  make: async (url, options) => (await import("./open-url.ts")).openWebSocketUrl(url, options),
  worksInBrowsers: true,
  listenerOf,
  closeHandshakeMs: 2_000,
  whyNothingSeen: "a server with authorize shows programs only to clients with seesNetwork",
  connectErrorOf: (ganglion) => {
    // "as": a server has no status.
    return (ganglion as Partial<WebSocketGanglion>).status?.getSnapshot().error;
  },
  untilConnected: async (ganglion) => {
    // "as": a server has no status.
    const { status } = ganglion as Partial<WebSocketGanglion>;
    if (status === undefined) return;
    let unsubscribe: (() => void) | undefined;
    await new Promise<void>((resolve) => {
      unsubscribe = status.subscribe(({ state }) => state === "connecting" || resolve());
    });
    unsubscribe?.();
    const { state, error } = status.getSnapshot();
    if (state === "refused" && error !== undefined) throw error;
  },
  tcpPeersOf: (url) => (isBound(url) ? [] : [withPort(partsOf(url).place, portDefaultOf(url))]),
};

function isBound(url: string): boolean {
  return flagIn(new URLSearchParams(partsOf(url).query).get("bind")) === true;
}

function listenerOf(url: string): UrlListener | undefined {
  if (!isBound(url)) return undefined;
  const { place, path, query } = partsOf(url);
  const kept = query.split("&").filter((each) => each.startsWith("tokenFile="));
  return {
    url: `${schemeOf(url)}://${connectable(place)}${path}${kept.map((each) => `?${each}`).join("")}`,
    ...listenAddressOf(url, place, portDefaultOf(url)),
    mayStandIn: false,
  };
}
