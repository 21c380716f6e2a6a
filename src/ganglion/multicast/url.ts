/** Parses and opens `multicast://` URLs. */

import { portMax } from "../../io/address.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { type GanglionUrls, type UrlMulticast, urlError } from "../url.ts";
import {
  asFile,
  asFlag,
  asNumber,
  commonParameters,
  type Reader,
  readParameters,
} from "../url-parameters.ts";
import type { MulticastGanglion } from "./index.ts";
import { type MulticastOptions, multicastLimitTable } from "./options.ts";

/** Options for `multicast://`. */
export type OpenMulticastOptions = Omit<MulticastOptions, "network" | "port" | "interface">;

export const multicastUrls: GanglionUrls<"multicast", OpenMulticastOptions, MulticastGanglion> = {
  schemes: ["multicast"],
  help: `
  multicast://                 the same over UDP multicast, as pyplexo uses
    ?key=FILE  ?open             also other machines, as for a mesh
    ?interface=NAME              the interface, by name or address
    ?bitsPerSecond=5000000       limits the rate of each type, as Wi-Fi needs`,
  async make(url, options) {
    const { keyFile, options: ofUrl } = readMulticastUrl(url);
    checkOptions<OpenMulticastOptions>("openGanglion", options, multicastLimitTable);
    const { MulticastGanglion } = await import("./index.ts");
    const { readKeyFile } = await import("../../io/key-file.ts");
    const groupKey = keyFile === undefined ? options.groupKey : await readKeyFile(keyFile);
    return new MulticastGanglion({ ...options, ...ofUrl, groupKey });
  },
  multicastOf,
  takesSharedKey: true,
  // Learning that a receiver does not describe itself would take more than a second.
  discoveryMs: 400,
};

const form = "multicast://239.255.0.0/16:PORT and parameters; [ff15::]/112 for IPv6";

const asInterface: Reader<string> = (text, _name, refuse) =>
  text || refuse("its interface has no name; leave it out for the default one");

const parameters = {
  interface: asInterface,
  key: asFile,
  open: asFlag,
  bitsPerSecond: asNumber,
  hops: asNumber,
  messageBytesMax: asNumber,
  ...commonParameters,
};

/** A parsed multicast URL. */
interface MulticastUrl {
  /** The file with the group key, if the URL names one. */
  readonly keyFile: string | undefined;
  readonly options: MulticastOptions;
}

/** Parses without `URL`, which would take the slash in the network for the start of a path. */
export function readMulticastUrl(url: string): MulticastUrl {
  const [, place, query] = /^[^:]*:\/\/([^?#]*)(?:\?([^#]*))?$/.exec(url) ?? [];
  if (place === undefined) throw urlError(url, `a multicast URL is ${form}`);
  const { key: keyFile, ...options } = readParameters(url, new URLSearchParams(query), parameters);
  return { keyFile, options: { ...readNetwork(url, place), ...options } };
}

/** Without a network in the URL the node uses its default. */
function readNetwork(url: string, place: string): Pick<MulticastOptions, "network" | "port"> {
  if (place === "") return {};
  const [, bracketed, plain = bracketed, prefix, portText] =
    /^(?:\[([^\]]*)\]|([^/:@]*))\/(\d+)(?::([^/]*))?\/?$/.exec(place) ?? [];
  if (plain === undefined || prefix === undefined) {
    throw urlError(url, `${place} is not a network with a prefix and an optional port: ${form}`);
  }
  const network = `${plain}/${prefix}`;
  if (portText === undefined) return { network };
  const port = Number(portText);
  if (/^\d+$/.test(portText) && port >= 1 && port <= portMax) return { network, port };
  throw urlError(url, `its port is ${portText}; give a number from 1 to ${portMax}`);
}

/** Does not decode the interface: in the name of a ganglion it comes last, and is not escaped. */
function multicastOf(url: string): UrlMulticast | undefined {
  const [, via] = /[?&]interface=(.+)$/.exec(url) ?? [];
  if (via === undefined) return undefined;
  const [, network, port] = /^[^:]*:\/\/([\d./]+):(\d+)\?/.exec(url) ?? [];
  return {
    interface: via,
    ipv4: network === undefined ? undefined : { network, port: Number(port) },
  };
}
