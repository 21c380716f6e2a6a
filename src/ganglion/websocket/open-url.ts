/** Opens a WebSocket client or server by its URL. */
import { checkSockets } from "../../io/check-sockets.ts";
import {
  checkParameters,
  fileOf,
  flagOf,
  hasLogin,
  parseAddressUrl,
  schemeOf,
  segmentOf,
  urlError,
} from "../url.ts";
import type { WebSocketGanglion, WebSocketOptions } from "../websocket.ts";
import type { WebSocketServerGanglion, WebSocketServerOptions } from "../websocket-server.ts";
import { partsOf, portDefaultOf } from "./url-parts.ts";

/** Options for `ws://` and `wss://`: those of the server with `?bind`, else those of the client. */
export type OpenWebSocketOptions =
  | Omit<WebSocketOptions, "url">
  | Omit<WebSocketServerOptions, "bind" | "server" | "path">;

const serverParameters = ["bind", "tokenFile", "origins", "hosts", "cert", "key", "segment"];
const clientParameters = ["bind", "tokenFile", "ca", "segment"];

/** @throws {UsageError} (rejects) if the URL or an option is invalid. */
export async function openWebSocketUrl(
  url: string,
  options: OpenWebSocketOptions,
): Promise<WebSocketGanglion | WebSocketServerGanglion> {
  const scheme = schemeOf(url);
  const { place, path, query } = partsOf(url);
  if (hasLogin(url) || new URLSearchParams(query).has("token")) {
    throw urlError(
      url,
      "it has credentials in it, where they would be seen in logs; write ?tokenFile=FILE, or give token as an option",
    );
  }
  // `URL` applies rules of its own to the schemes of the web, and would reject the host `*`.
  const { address, parameters } = parseAddressUrl(
    `${scheme}+tcp://${place}?${query}`,
    portDefaultOf(url),
  );
  const isServer = flagOf(url, parameters, "bind") === true;
  checkParameters(url, parameters, isServer ? serverParameters : clientParameters);
  const [tokenFile, cert, key, ca] = ["tokenFile", "cert", "key", "ca"].map((name) =>
    fileOf(url, parameters, name),
  );
  if (
    scheme === "ws" &&
    (cert ?? key ?? ca ?? ("tls" in options ? options.tls : undefined)) !== undefined
  ) {
    throw urlError(url, "certificates need a URL that begins with wss://");
  }
  if (isServer || (tokenFile ?? ca) !== undefined) checkSockets(scheme);
  const common = {
    ...options,
    ...segmentOf(url, parameters),
    ...(tokenFile !== undefined && { token: await readToken(tokenFile) }),
  };
  if (!isServer) {
    const { WebSocketGanglion } = await import("../websocket.ts");
    const trust = ca === undefined ? {} : { ca: await readFile(ca, false) };
    return new WebSocketGanglion({ ...common, ...trust, url: `${scheme}://${place}${path}` });
  }
  const lists = ["origins", "hosts"].flatMap((name): [string, string[]][] => {
    const list = parameters.get(name)?.split(",");
    return list === undefined ? [] : [[name, list]];
  });
  // "as": the constructor checks the options.
  const serverOptions = {
    ...common,
    ...Object.fromEntries(lists),
    ...(cert &&
      key && { tls: { cert: await readFile(cert, false), key: await readFile(key, true) } }),
    bind: address,
    path: path || "/",
  } as WebSocketServerOptions;
  if (scheme === "wss" && serverOptions.tls === undefined) {
    throw urlError(url, "a server needs a certificate: &cert=FILE&key=FILE");
  }
  const { WebSocketServerGanglion } = await import("../websocket-server.ts");
  return new WebSocketServerGanglion(serverOptions);
}

async function readToken(path: string): Promise<string> {
  // `trim` also removes a byte order mark.
  return (await readFile(path, true)).trim();
}

async function readFile(path: string, isSecret: boolean): Promise<string> {
  const { readPemFile, readSecretFile } = await import("../../io/key-file.ts");
  return isSecret ? readSecretFile(path) : readPemFile(path);
}
