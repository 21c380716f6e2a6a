/** The interface for a transport's URLs, and the parsing that transports share. */

import type { Ganglion } from "../core/ganglion.ts";
import { portMax, type StreamAddress } from "../io/address.ts";
import { UsageError } from "../util/errors.ts";
import type { Curve } from "./curve/option.ts";

type OpeningGanglion = Ganglion & { readonly opened: Promise<void> };

/**
 * What the `plexo` command needs to know about a transport, apart from opening it. A transport omits the
 * members that do not apply to it. The functions get a URL with one of its schemes, or the name of its
 * ganglion. They do not validate the URL: `make` does.
 */
export interface UrlTraits {
  /** Where a program with this URL accepts connections; undefined if it only connects. */
  readonly listenerOf?: (url: string) => UrlListener | undefined;
  /** The TCP addresses that this URL connects to, each as `HOST:PORT`. */
  readonly tcpPeersOf?: (url: string) => readonly string[];
  /** The multicast interface that this URL names; undefined if it names none. */
  readonly multicastOf?: (url: string) => UrlMulticast | undefined;
  /** True if `PLEXO_KEY` applies to a URL without `key`. */
  readonly takesSharedKey?: boolean;
  /** Why no message can arrive over this URL, and which URL to use instead; undefined if one can. */
  readonly whyCannotReceive?: (url: string) => string | undefined;
  /** Why no message can be sent over this URL, and which URL to use instead; undefined if one can. */
  readonly whyCannotSend?: (url: string) => string | undefined;
  /** How long `plexo send` waits for receivers to describe themselves, if the default is too long. */
  readonly discoveryMs?: number;
  /** How long a listening command waits for peers to close. A reset would lose its last acknowledgement. */
  readonly closeHandshakeMs?: number;
  /** True if requests can go to NATS subjects, whose responders may not be plexo programs. */
  readonly hasSubjects?: boolean;
  /** True if a peer gets the messages of all topics, whether it has subscribed or not. */
  readonly sendsAllTopics?: boolean;
  /** What else may be why a connected observer sees no program at all. */
  readonly whyNothingSeen?: string;
  /** For a transport whose `opened` resolves although it could not connect: why it could not. */
  readonly connectErrorOf?: (ganglion: Ganglion) => Error | undefined;
  /** For such a transport: resolves when it is connected, and rejects if the server refuses it. */
  readonly untilConnected?: (ganglion: Ganglion) => Promise<void>;
}

/** A program that accepts connections, as its own URL describes it. */
export interface UrlListener {
  /** The URL that connects to the program, and to its peers. */
  readonly url: string;
  /** The URL that connects to its peers alone; undefined if it has none. */
  readonly peersUrl?: string | undefined;
  /** `127.0.0.1:5570`, or the path of a Unix-domain socket, which may be relative. */
  readonly address: string;
  /** True if `address` is a path. */
  readonly isPath: boolean;
  /** True if an observer should listen in the program's place while the address is free. */
  readonly mayStandIn: boolean;
}

/** The interface in a multicast URL. */
export interface UrlMulticast {
  readonly interface: string;
  /** Undefined unless the URL has an IPv4 network and a port. */
  readonly ipv4: { readonly network: string; readonly port: number } | undefined;
}

/** How one transport's URLs are opened and described. */
export interface GanglionUrls<
  Scheme extends string = string,
  Options = object,
  Made extends OpeningGanglion = OpeningGanglion,
> extends UrlTraits {
  readonly schemes: readonly Scheme[];
  /** The lines about these URLs in `plexo help`. */
  readonly help: string;
  /** True if the transport needs no sockets of the operating system. */
  readonly worksInBrowsers?: boolean;
  /**
   * Creates the ganglion, and loads its module only now. The ganglion need not be open yet.
   * @param url Trimmed. Its scheme is one of `schemes`, in upper or lower case.
   * @throws {UsageError} that says what is wrong with the URL or the options, and how to fix it.
   */
  make(url: string, options: Options): Promise<Made>;
}

/** The address and the parameters, which follow the scheme. */
interface UrlParts {
  readonly address: StreamAddress;
  readonly query: URLSearchParams;
}

/**
 * The parameters of a URL without an address, such as `pubsub://?peers=…`; undefined for other
 * URLs.
 */
export function parseAddressless(
  url: string,
): { readonly address: undefined; readonly query: URLSearchParams } | undefined {
  const [, query] = /^[^:]*:\/\/\?([^#]*)$/.exec(url) ?? [];
  return query === undefined
    ? undefined
    : { address: undefined, query: new URLSearchParams(query) };
}

/** True if the URL names Unix-domain sockets, not TCP addresses. */
export function isIpc(url: string): boolean {
  return schemeOf(url).endsWith("+ipc");
}

export function parseAddressUrl(url: string, portDefault: number): UrlParts {
  return isIpc(url) ? splitIpc(url) : splitTcp(url, portDefault);
}

/** Like `parseAddressUrl` for TCP, but permits a path, which it ignores. */
export function parseAuthority(url: string, portDefault: number): UrlParts {
  return splitTcp(url, portDefault, true);
}

function splitTcp(url: string, portDefault: number, mayHavePath = false): UrlParts {
  const scheme = schemeOf(url);
  const [, place, given] = /:\/\/([^/?#&@]+)&([^?#@]*)$/.exec(url) ?? [];
  if (place !== undefined) {
    throw urlError(
      url,
      `? begins its parameters, & only separates them: ${scheme}://${place}?${given}`,
    );
  }
  const parts = splitUrl(url, scheme);
  if (
    parts.username !== "" ||
    parts.password !== "" ||
    parts.hash !== "" ||
    (parts.pathname.length > 1 && !mayHavePath)
  ) {
    throw urlError(url, `a ${scheme} URL is ${scheme}://HOST:PORT and parameters, nothing else`);
  }
  if (parts.hostname === "") throw urlError(url, `it names no host: ${scheme}://HOST:PORT`);
  const host = hostOf(url, parts.hostname);
  const port = parts.port === "" ? portDefault : Number(parts.port);
  return { address: { host, port }, query: parts.searchParams };
}

function splitUrl(url: string, scheme: string): URL {
  try {
    // `URL` has special rules for the schemes of the web: it would guess a missing host, for example.
    return new URL(url.replace(/^(?:ws|http)/i, "x"));
  } catch (cause) {
    throw urlError(url, explainInvalidUrl(url, scheme), cause);
  }
}

/** Explains why `URL` rejects the text, because its error gives no reason. */
function explainInvalidUrl(url: string, scheme: string): string {
  const [, zone] = /:\/\/\[[^\]%]*%(?:25)?([^\]]*)\]/.exec(url) ?? [];
  if (zone !== undefined) {
    return `a URL cannot contain the zone ${zone} of an address; give host and port as options`;
  }
  const [, port = ""] = /:\/\/(?:\[[^\]]*\]|[^:/?#]*):([^/?#]*)/.exec(url) ?? [];
  if (port.includes(":")) return `an IPv6 address needs brackets: ${scheme}://[::1]:PORT`;
  const isPort = /^\d*$/.test(port) && Number(port) <= portMax;
  return isPort
    ? `it names no host: ${scheme}://HOST:PORT`
    : `its port is ${port}; a port is a number from 0 to ${portMax}`;
}

/**
 * The host as Node expects it. In a URL, IPv6 addresses have brackets. A URL escapes characters
 * beyond ASCII; Node expects them as they are, and encodes them for DNS itself.
 */
function hostOf(url: string, hostname: string): string {
  return hostname.startsWith("[") ? hostname.slice(1, -1) : decodePart(url, "host", hostname);
}

/**
 * The path is everything between `://` and the parameters, as in the endpoints of libzmq: a third slash
 * makes it absolute. `URL` would take the first part of a relative path for a host.
 */
function splitIpc(url: string): UrlParts {
  const scheme = schemeOf(url);
  const [, path, query] = /^[^:]*:\/\/([^?#]*)(?:\?([^#]*))?$/.exec(url) ?? [];
  if (path === undefined) {
    throw urlError(
      url,
      `a ${scheme} URL is ${scheme}:///PATH and parameters; write # in them as %23`,
    );
  }
  if (path === "") throw urlError(url, `it names no path: ${scheme}:///PATH`);
  return {
    address: { path: decodePart(url, "path", path) },
    query: new URLSearchParams(query),
  };
}

function decodePart(url: string, what: "host" | "path", text: string): string {
  try {
    return decodeURIComponent(text);
  } catch (cause) {
    throw urlError(url, `a % in its ${what} escapes no character; write % itself as %25`, cause);
  }
}

/** The scheme in lower case; empty if there is none. */
export function schemeOf(url: string): string {
  const [, scheme = ""] = /^([a-z][a-z0-9+.-]*):/i.exec(url) ?? [];
  return scheme.toLowerCase();
}

/** A user and a password before the host. After a colon without a port, the password may contain anything. */
const loginPattern = /:\/\/(?:[^/?#[]*:(?!\d*[,/?#]).*|[^/?#]*)@/s;
const secretParameter = /([?&;](?:pass|password|pwd|secret|\w*token)=)[^&]*/gi;

export function hasLogin(url: string): boolean {
  return loginPattern.test(url);
}

export function urlError(given: string, why: string, cause?: unknown): UsageError {
  // Keep a user and password, which do not belong in the URL, out of logs.
  const url = given
    .replace(loginPattern, "://***@")
    .replaceAll(/:\/\/[^/?#]*@/g, "://***@")
    .replaceAll(secretParameter, "$1***");
  // The reason can quote a value that has swallowed the next parameter, as in `tls=no;token=…`.
  const secrets = [...given.matchAll(secretParameter)];
  const reason = secrets.reduce((text, [whole, name]) => text.replaceAll(whole, `${name}***`), why);
  const options = cause === undefined ? {} : { cause };
  return new UsageError(`"${url}" is not the URL of a ganglion: ${reason}`, {
    ...options,
    details: { url },
  });
}

/**
 * The `curve` option for the keys in the file at `path`. Loads the ciphers only if there is a path.
 */
export async function curveOf(path: string | undefined): Promise<{ readonly curve?: Curve }> {
  if (path === undefined) return {};
  const { curve, readCurveFile } = await import("./curve/index.ts");
  return { curve: await curve(await readCurveFile(path)) };
}

/** Removes a parameter, and leaves the spelling of the rest of the URL unchanged. */
export function withoutParameter(url: string, name: string): string {
  const [place = "", query = ""] = url.split("?", 2);
  const kept = query.split("&").filter((each) => each !== "" && each.split("=")[0] !== name);
  return kept.length === 0 ? place : `${place}?${kept.join("&")}`;
}

/** Replaces a wildcard host in `HOST:PORT` with the loopback address, to which a client can connect. */
export function connectable(place: string): string {
  return place.replace(/^(?:\*|0\.0\.0\.0)(?=:|$)/, "127.0.0.1").replace(/^\[::\]/, "[::1]");
}

/** Escapes the characters that are literal in a path, but special in a parameter. */
export function pathAsParameter(path: string): string {
  return path.replace(/[+&]/g, encodeURIComponent);
}

/** @param place The part of `url` between `://` and the parameters. */
export function listenAddressOf(
  url: string,
  place: string,
  portDefault: number,
): Pick<UrlListener, "address" | "isPath"> {
  if (isIpc(url)) {
    // Unlike `decodeURIComponent`, this does not throw at a malformed escape.
    const address = new URLSearchParams(`path=${pathAsParameter(place)}`).get("path") ?? "";
    return { address, isPath: true };
  }
  return { address: withPort(connectable(place), portDefault), isPath: false };
}

/** Adds the default port to `HOST` or `HOST:PORT`. */
export function withPort(place: string, portDefault: number): string {
  return /:\d+$/.test(place) ? place : `${place}:${portDefault}`;
}
