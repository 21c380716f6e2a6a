/** Opens a WebSocket client or server by its URL. */

import { checkSockets } from "../../io/check-sockets.ts";
import { connectable, hasLogin, parseAuthority, schemeOf, urlError } from "../url.ts";
import {
  asFile,
  asFlag,
  asList,
  asNumber,
  commonParameters,
  flagIn,
  readParameters,
  type ValuesOf,
} from "../url-parameters.ts";
import type { WebSocketGanglion, WebSocketOptions } from "./index.ts";
import type { WebSocketServerGanglion, WebSocketServerOptions } from "./server.ts";
import { partsOf, portDefaultOf } from "./url-parts.ts";

/** Options for `ws://` and `wss://`: those of the server with `?bind`, else those of the client. */
export type OpenWebSocketOptions =
  | Omit<WebSocketOptions, "url">
  | Omit<WebSocketServerOptions, "bind" | "server" | "path">;

const serverParameters = {
  bind: asFlag,
  tokenFile: asFile,
  origins: asList,
  hosts: asList,
  cert: asFile,
  key: asFile,
  messageBytesMax: asNumber,
  ...commonParameters,
};

const clientParameters = {
  bind: asFlag,
  tokenFile: asFile,
  ca: asFile,
  // A client always keeps trying. Only the `plexo` command gives up without this flag.
  waitForServer: asFlag,
  ...commonParameters,
};

/** @throws {UsageError} (rejects) if the URL or an option is invalid. */
export async function openWebSocketUrl(
  url: string,
  options: OpenWebSocketOptions,
): Promise<WebSocketGanglion | WebSocketServerGanglion> {
  const scheme = schemeOf(url);
  const { place, path } = partsOf(url);
  if (hasLogin(url) || /[?&]\w*token=/i.test(url)) {
    throw urlError(
      url,
      "it has credentials in it, where they would be seen in logs; write ?tokenFile=FILE, or give token as an option",
    );
  }
  if (url.includes("#")) throw urlError(url, "it has a fragment; write # as %23");
  if (path.includes("&")) throw urlError(url, "? begins its parameters, & only separates them");
  const { address, query } = parseAuthority(url, portDefaultOf(url));
  // An invalid `bind` counts as a server's, so that the error is about `bind`.
  const isServer = query.has("bind") && flagIn(query.get("bind")) !== false;
  const values: ValuesOf<typeof serverParameters & typeof clientParameters> = isServer
    ? readParameters(url, query, serverParameters)
    : readParameters(url, query, clientParameters);
  const { bind: _bind, waitForServer: _waits, tokenFile, cert, key, ca, ...others } = values;
  if (!isServer && connectable(place) !== place) {
    throw urlError(
      url,
      "only a server can use all addresses; add ?bind, or name the server's host",
    );
  }
  if (
    scheme === "ws" &&
    (cert ?? key ?? ca ?? ("tls" in options ? options.tls : undefined)) !== undefined
  ) {
    throw urlError(url, "certificates need a URL that begins with wss://");
  }
  if (isServer || (tokenFile ?? ca) !== undefined) checkSockets(scheme);
  const common = {
    ...options,
    ...others,
    ...(tokenFile !== undefined && { token: await readToken(tokenFile, isServer) }),
  };
  if (!isServer) {
    const { WebSocketGanglion } = await import("./index.ts");
    const trust = ca === undefined ? {} : { ca: await readFile(ca, false) };
    return new WebSocketGanglion({ ...common, ...trust, url: `${scheme}://${place}${path}` });
  }
  // "as": the constructor checks the options.
  const serverOptions = {
    ...common,
    ...(cert &&
      key && { tls: { cert: await readFile(cert, false), key: await readFile(key, true) } }),
    bind: address,
    path: path || "/",
  } as WebSocketServerOptions;
  if (scheme === "wss" && serverOptions.tls === undefined) {
    throw urlError(url, "a server needs a certificate: &cert=FILE&key=FILE");
  }
  const { WebSocketServerGanglion } = await import("./server.ts");
  return new WebSocketServerGanglion(serverOptions);
}

async function readToken(path: string, isServer: boolean): Promise<string> {
  const { readTokenFile } = await import("../../io/key-file.ts");
  return await readTokenFile(path, isServer ? "server" : "client");
}

async function readFile(path: string, isSecret: boolean): Promise<string> {
  const { readPemFile, readSecretFile } = await import("../../io/key-file.ts");
  return isSecret ? readSecretFile(path) : readPemFile(path);
}
