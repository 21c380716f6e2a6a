/** Parses and opens `pair://` and `pair+ipc://` URLs. */

import { allHosts, type StreamAddress } from "../../io/address.ts";
import { checkOptions } from "../../util/checks/options.ts";
import {
  connectable,
  curveOf,
  type GanglionUrls,
  isIpc,
  listenAddressOf,
  parseAddressUrl,
  type UrlListener,
  urlError,
  withoutParameter,
  withPort,
} from "../url.ts";
import {
  asFile,
  asFlag,
  asNumber,
  commonParameters,
  flagIn,
  readParameters,
} from "../url-parameters.ts";
import type { PairGanglion, PairLimits } from "./index.ts";
import { pairLimitTable } from "./options.ts";

/** Options for `pair://` and `pair+ipc://`. */
export type OpenPairOptions = PairLimits;

export const pairUrls: GanglionUrls<"pair" | "pair+ipc", OpenPairOptions, PairGanglion> = {
  schemes: ["pair", "pair+ipc"],
  help: `
  pair://HOST:PORT             a TCP connection to one peer (default port 5580)
  pair://HOST:PORT?bind        the side that listens
  pair+ipc:///PATH.sock        the same over a Unix-domain socket
  pair+ipc:///PATH.sock?bind   the side that listens; admits only the same user`,
  async make(url, options) {
    const { address, bind, curveFile, options: ofUrl } = readPairUrl(url);
    checkOptions<OpenPairOptions>("openGanglion", options, pairLimitTable);
    const { PairGanglion } = await import("./index.ts");
    const where = bind ? { bind: address } : { connect: address };
    return new PairGanglion({ ...options, ...ofUrl, ...(await curveOf(curveFile)), ...where });
  },
  listenerOf,
  tcpPeersOf,
  sendsAllTopics: true,
};

const portDefault = 5580;

const parameters = { bind: asFlag, curve: asFile, messageBytesMax: asNumber, ...commonParameters };

/** A parsed pair URL. */
interface PairUrl {
  readonly address: StreamAddress;
  readonly bind: boolean;
  /** The file with the CURVE keys, if the URL names one. */
  readonly curveFile: string | undefined;
  readonly options: OpenPairOptions;
}

export function readPairUrl(url: string): PairUrl {
  const { address, query } = parseAddressUrl(url, portDefault);
  const { bind = false, curve: curveFile, ...options } = readParameters(url, query, parameters);
  if (!bind && address.host === allHosts) {
    throw urlError(
      url,
      "* stands for all addresses of this machine, to listen at; add ?bind, or name a host",
    );
  }
  return { address, bind, curveFile, options };
}

function listenerOf(url: string): UrlListener | undefined {
  const [, scheme = "", place = "", query = ""] = /^([^:]*:\/\/)([^?#]+)\?(.*)$/.exec(url) ?? [];
  if (!/(?:^|&)bind(?:=|&|$)/.test(query)) return undefined;
  if (flagIn(new URLSearchParams(query).get("bind")) === false) return undefined;
  const host = isIpc(url) ? place : connectable(place);
  return {
    url: withoutParameter(`${scheme}${host}?${query}`, "bind"),
    ...listenAddressOf(url, place, portDefault),
    mayStandIn: true,
  };
}

function tcpPeersOf(url: string): readonly string[] {
  const [, place] = /^pair:\/\/([^?]*)/i.exec(url) ?? [];
  return place === undefined || listenerOf(url) !== undefined ? [] : [withPort(place, portDefault)];
}
