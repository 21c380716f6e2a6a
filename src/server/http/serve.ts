/** Serves an HTTP gateway at a URL such as `http://127.0.0.1:8080?bind`. */
import { isTopic } from "../../core/topic.ts";
import { hasLogin, parseAuthority, schemeOf, urlError } from "../../ganglion/url.ts";
import {
  asDuration,
  asFile,
  asFlag,
  asList,
  asNumber,
  readParameters,
} from "../../ganglion/url-parameters.ts";
import { isLoopback } from "../../ganglion/websocket/request-filter.ts";
import { allHosts } from "../../io/address.ts";
import { checkServerToken, readSecretFile, readTokenFile } from "../../io/key-file.ts";
import type { Plexus } from "../../plexus/plexus.ts";
import { UsageError } from "../../util/errors.ts";
import { HttpGateway } from "./gateway.ts";
import { listenHttp } from "./listen.ts";
import type { HttpGatewayOptions } from "./options.ts";

/** What `serveHttp` resolves with. */
export interface HttpGatewayServer {
  /** Where it listens, with the port that the system has chosen for port 0. */
  readonly url: string;
  /** Closes the gateway and its connections. The plexus stays open. */
  close(): Promise<void>;
}

const parameters = {
  bind: asFlag,
  tokenFile: asFile,
  publishTokenFile: asFile,
  publishByGet: asList,
  origins: asList,
  hosts: asList,
  cert: asFile,
  key: asFile,
  staleAfter: asDuration,
  messageBytesMax: asNumber,
  requestsPerSecondMax: asNumber,
  clientsMax: asNumber,
  seriesMax: asNumber,
};

/**
 * Starts a server with an `HttpGateway`. The parameters of the URL override `options`.
 * @throws {UsageError} (rejects) if the URL is invalid. @throws {TransportError} if it cannot listen.
 */
export async function serveHttp(
  plexus: Plexus,
  url: string,
  options: HttpGatewayOptions = {},
): Promise<HttpGatewayServer> {
  const scheme = schemeOf(url);
  if (hasLogin(url) || /[?&]\w*token=/i.test(url))
    throw urlError(
      url,
      "it has credentials in it, where they would be seen in logs; write tokenFile=FILE",
    );
  if (!/^https?:\/\/[^/?#]*\/?(?:\?|$)/i.test(url))
    throw urlError(url, "write it as http://127.0.0.1:8080?bind");
  const { address, query } = parseAuthority(url, scheme === "https" ? 443 : 80);
  const { host = allHosts, port = 0 } = address;
  const { bind, tokenFile, publishTokenFile, cert, key, staleAfter, ...others } = readParameters(
    url,
    query,
    parameters,
  );
  if (bind !== true) throw urlError(url, "plexo serves HTTP, but is no HTTP client; add ?bind");
  if ([cert, key].some((file) => (file !== undefined) !== (scheme === "https")))
    throw urlError(url, "TLS needs all of https://, cert=FILE and key=FILE");
  const all = {
    ...options,
    ...others,
    ...(staleAfter !== undefined && { staleAfterMs: staleAfter }),
    ...(tokenFile !== undefined && { token: await readTokenFile(tokenFile, "server") }),
    ...(publishTokenFile !== undefined && {
      publishTokens: await readPublishTokens(publishTokenFile),
    }),
  };
  if (!isLoopback(host) && (all.token ?? all.authorize ?? all.publishTokens) === undefined)
    throw urlError(
      url,
      `other machines can reach ${host}, so it needs a token; add &tokenFile=FILE`,
    );
  const gateway = new HttpGateway(plexus, all, host);
  const listening = listenHttp({ host, port, cert, key }, gateway.handle);
  const { server, origin } = await listening.catch(async (cause: unknown) => {
    await gateway.close();
    throw cause;
  });
  server.maxConnections = Math.max(server.maxConnections, 4 * (all.clientsMax ?? 0));
  return {
    url: origin,
    async close() {
      const closed = new Promise((resolve) => server.close(resolve));
      await gateway.close();
      server.closeAllConnections();
      await closed;
    },
  };
}

/** @throws {UsageError} (rejects) */
export async function readPublishTokens(path: string): Promise<Record<string, string[]>> {
  const tokens = new Map<string, string[]>();
  const malformed = (what: string): UsageError =>
    new UsageError(`${what}; write one line "TOPIC TOKEN" for each device, in UTF-8`, {
      details: { path },
    });
  for (const [index, line] of (await readSecretFile(path, "token")).split("\n").entries()) {
    const [topic = "", token, comment = "#"] = line.trim().split(/\s+/);
    if (topic === "" || topic.startsWith("#")) continue;
    if (!isTopic(topic) || token === undefined || token === "#" || !comment.startsWith("#"))
      throw malformed(`line ${index + 1} of ${path} is malformed`);
    checkServerToken(token, `line ${index + 1} of ${path}`);
    tokens.set(topic, [...(tokens.get(topic) ?? []), token]);
  }
  if (tokens.size === 0) throw malformed(`${path} has no token`);
  return Object.fromEntries(tokens);
}
