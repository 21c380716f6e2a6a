/** Parses and opens `pubsub://` and `pubsub+ipc://` URLs. */

import { allHosts, type StreamAddress } from "../../io/address.ts";
import { checkOptions } from "../../util/checks/options.ts";
import {
  connectable,
  curveOf,
  type GanglionUrls,
  isIpc,
  listenAddressOf,
  parseAddressless,
  parseAddressUrl,
  pathAsParameter,
  schemeOf,
  type UrlListener,
  urlError,
  withPort,
} from "../url.ts";
import { asFile, asList, asNumber, commonParameters, readParameters } from "../url-parameters.ts";
import type { PubSubGanglion, PubSubOptions } from "./index.ts";
import { pubSubLimitTable } from "./options.ts";

/** Options for `pubsub://` and `pubsub+ipc://`. */
export type OpenPubSubOptions = Omit<PubSubOptions, "bind" | "peers">;

export const pubSubUrls: GanglionUrls<"pubsub" | "pubsub+ipc", OpenPubSubOptions, PubSubGanglion> =
  {
    schemes: ["pubsub", "pubsub+ipc"],
    help: `
  pubsub://HOST:PORT           publishes at this address (default port 5570)
  pubsub://?peers=HOST:PORT,HOST:PORT
                               subscribes to these publishers
  pubsub://HOST:PORT?peers=HOST:PORT,HOST:PORT
                               does both
  pubsub+ipc:///PATH.sock?peers=/PATH.sock,/PATH.sock
                               the same over Unix-domain sockets`,
    async make(url, options) {
      const { bind, peers, curveFile, options: ofUrl } = readPubSubUrl(url);
      checkOptions<OpenPubSubOptions>("openGanglion", options, pubSubLimitTable);
      const { PubSubGanglion } = await import("./index.ts");
      const where = bind === undefined ? { peers } : { bind, peers };
      return new PubSubGanglion({ ...options, ...ofUrl, ...(await curveOf(curveFile)), ...where });
    },
    listenerOf,
    tcpPeersOf,
    whyCannotReceive,
    whyCannotSend,
  };

const portDefault = 5570;

const parameters = {
  peers: asList,
  curve: asFile,
  messageBytesMax: asNumber,
  queueBytesMax: asNumber,
  queueBytesTotalMax: asNumber,
  subscribersMax: asNumber,
  subscriptionsMax: asNumber,
  prefixBytesMax: asNumber,
  ...commonParameters,
};

/** A parsed pub/sub URL. */
interface PubSubUrl {
  /** Where the node publishes; undefined if it only subscribes. */
  readonly bind: StreamAddress | undefined;
  readonly peers: readonly StreamAddress[];
  readonly curveFile: string | undefined;
  readonly options: OpenPubSubOptions;
}

export function readPubSubUrl(url: string): PubSubUrl {
  const { address, query } = parseAddressless(url) ?? parseAddressUrl(url, portDefault);
  const {
    peers: texts = [],
    curve: curveFile,
    ...options
  } = readParameters(url, query, parameters);
  if (texts.includes(""))
    throw urlError(url, "one of its peers is empty; put one comma between two peers");
  if (address === undefined && texts.length === 0) {
    throw urlError(url, "it names neither an address to publish at nor peers: peers=ADDRESS");
  }
  const peers = texts.map((text) => (isIpc(url) ? { path: text } : tcpPeer(text, url)));
  return { bind: address, peers, curveFile, options };
}

function tcpPeer(text: string, url: string): StreamAddress {
  const peer = `pubsub://${text}`;
  const address = /[/?#@]/.test(text) ? undefined : parseAddressUrl(peer, portDefault).address;
  // "*" is only valid for listening, not for connecting.
  if (address !== undefined && address.host !== allHosts) return address;
  throw urlError(url, `its peer ${text} is not HOST:PORT`);
}

/** A publisher listens: its own address is where its subscribers connect. */
function listenerOf(url: string): UrlListener | undefined {
  const [, scheme = "", place = "", query = ""] = /^([^:]*:\/\/)([^?#]+)\??(.*)$/.exec(url) ?? [];
  if (place === "") return undefined;
  const parts = query.split("&").filter((each) => each !== "");
  const peers = parts.find((each) => each.startsWith("peers="));
  const others = parts.filter((each) => each !== peers);
  const own = isIpc(url) ? pathAsParameter(place) : connectable(place);
  const all = peers === undefined ? `peers=${own}` : `${peers},${own}`;
  return {
    url: `${scheme}?${[all, ...others].join("&")}`,
    peersUrl: peers && `${scheme}?${parts.join("&")}`,
    ...listenAddressOf(url, place, portDefault),
    mayStandIn: false,
  };
}

function tcpPeersOf(url: string): readonly string[] {
  const peers = isIpc(url) ? null : new URLSearchParams(url.split("?")[1]).get("peers");
  return peers?.split(",").map((each) => withPort(each, portDefault)) ?? [];
}

/** A node without peers receives nothing. The user probably meant its address as that of a publisher. */
function whyCannotReceive(url: string): string | undefined {
  const [, place, query = ""] = /^[^:]*:\/\/([^?#]+)(?:\?([^#]*))?$/.exec(url) ?? [];
  const kept = query.split("&").filter((each) => each !== "" && !each.startsWith("segment="));
  // An unknown parameter is reported when the URL is opened.
  const settings = Object.keys(parameters).filter((name) => name !== "peers");
  const isSetting = (part: string): boolean => settings.some((name) => part.startsWith(`${name}=`));
  if (place === undefined || !kept.every(isSetting)) return undefined;
  // `*` and port 0 are only valid for listening.
  const peer = !isIpc(url) && /^\*|:0$/.test(place) ? "HOST:PORT" : place;
  return (
    `${url} has no peers, so nothing can arrive; to hear what is published there: ` +
    `${schemeOf(url)}://?${[`peers=${peer}`, ...kept].join("&")}`
  );
}

function whyCannotSend(url: string): string | undefined {
  if (!/^[^:]*:\/\/\?/.test(url)) return undefined;
  const right = isIpc(url) ? "pubsub+ipc:///PATH.sock" : "pubsub://HOST:PORT";
  return `${url} only subscribes; to publish, give an address of this machine: ${right}`;
}
