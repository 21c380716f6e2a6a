/**
 * Checks where an upgrade request comes from. Loopback alone protects nothing: any website can open
 * a WebSocket to it, and can point a name of its own at it (DNS rebinding).
 */

import type { UpgradeRequest } from "../../io/websocket-listener.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";

export interface RequestFilterOptions {
  readonly origins?: readonly string[] | undefined;
  readonly hosts?: readonly string[] | undefined;
  readonly bindHost: string | undefined;
  /** Other names of `bindHost`. */
  readonly aliases?: readonly string[];
  /** True if a token or `authorize` checks each client. */
  readonly isProtected: boolean;
}

export class RequestFilter {
  readonly #origins: ReadonlySet<string> | undefined;
  readonly #hosts: ReadonlySet<string>;
  readonly #allowsAddresses: boolean;
  readonly #isProtected: boolean;

  /** @throws {UsageError} if an origin or a host is malformed. */
  constructor({ origins, hosts, bindHost, aliases = [], isProtected }: RequestFilterOptions) {
    this.#origins = origins && new Set(origins.map(checkOrigin));
    const implied = [...(this.#origins ?? [])].map((origin) => new URL(origin).hostname);
    this.#hosts = new Set(
      hosts?.map((host) => (host === "*" && isProtected ? host : checkHost(host))) ?? [
        "localhost",
        bindHost?.toLowerCase() ?? "localhost",
        ...aliases.map((alias) => alias.toLowerCase()),
        ...implied,
      ],
    );
    this.#allowsAddresses = hosts === undefined;
    this.#isProtected = isProtected;
  }

  /** @returns Why the request is forbidden; undefined if it is not. */
  refusalOf({ headers, socket }: UpgradeRequest): string | undefined {
    const host = headers.host?.toLowerCase() ?? "";
    const name = host.replace(/:\d+$/, "");
    const isAddress = /^(?:\d+\.\d+\.\d+\.\d+|\[[\da-f:.]+\])$/.test(name);
    const isListed = [host, name, "*"].some((each) => this.#hosts.has(each));
    if (!isListed && !(isAddress && this.#allowsAddresses)) {
      return `the host ${host} is not in the server's option hosts`;
    }
    const { origin } = headers;
    // The scheme is unknown behind a proxy that ends TLS.
    const isOwn = origin === `http://${host}` || origin === `https://${host}`;
    if (origin !== undefined && !(this.#origins?.has(origin) ?? isOwn)) {
      return `the origin ${origin} is not in the server's option origins`;
    }
    const isProxied = ["forwarded", "x-forwarded-for", "x-real-ip"].some((each) => each in headers);
    const isLocal = !isProxied && isLoopback(socket.remoteAddress ?? "") && isLoopback(name);
    if (isLocal || this.#isProtected) return undefined;
    return "the server has no token and no authorize function, so it accepts only direct connections to loopback";
  }
}

export function isLoopback(host: string): boolean {
  return /^(?:(?:[\w-]+\.)*localhost|(?:::ffff:)?127\.\d+\.\d+\.\d+|::1|\[::1\])$/i.test(host);
}

function checkOrigin(given: string): string {
  const url = typeof given === "string" && URL.canParse(given) ? new URL(given) : undefined;
  // Apps such as Tauri have schemes of their own, for which `URL` gives no origin.
  const origin = url && `${url.protocol}//${url.host}`;
  const isBare = url?.href === origin || url?.href === `${origin}/`;
  if (origin !== undefined && url?.host && isBare && !origin.includes("*")) return origin;
  const expected = "a scheme, a host and a port, such as http://localhost:5173, without wildcards";
  throw wrongArgument("an element of the option origins", given, expected);
}

function checkHost(given: string): string {
  if (typeof given === "string" && /^(?:[\w.-]+|\[[\da-f:.]+\])(?::\d+)?$/i.test(given)) {
    return given.toLowerCase();
  }
  throw wrongArgument(
    "an element of the option hosts",
    given,
    "a host such as brewery.example:8443",
  );
}
