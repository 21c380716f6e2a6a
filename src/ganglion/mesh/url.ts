/** Parses and opens `mesh://` URLs. */

import { portMax } from "../../io/address.ts";
import { checkOptions } from "../../util/checks/options.ts";
import { type GanglionUrls, urlError } from "../url.ts";
import {
  asFile,
  asFlag,
  asNumber,
  asText,
  commonParameters,
  flagIn,
  type Reader,
  readParameters,
} from "../url-parameters.ts";
import type { MeshGanglion } from "./index.ts";
import { type MeshOptions, meshLimitTable } from "./options.ts";

/** Options for `mesh://`. */
export type OpenMeshOptions = Omit<MeshOptions, "name" | "peers">;

export const meshUrls: GanglionUrls<"mesh", OpenMeshOptions, MeshGanglion> = {
  schemes: ["mesh"],
  help: `
  mesh://                      all programs on this machine, over TCP and
  mesh://NAME                  without any address; the default. A name
                               separates networks
    ?key=FILE                    also other machines, encrypted with a shared
                                 key; default: $PLEXO_KEY
    ?open                        also other machines, without a key: every
                                 host on the network may join
    ?peers=HOST,HOST:PORT        seeds on other subnets; one is enough
    ?interface=NAME              only this interface, by name or address`,
  takesSharedKey: true,
  async make(url, options) {
    const { key, options: ofUrl } = readMeshUrl(url);
    checkOptions<OpenMeshOptions>("openGanglion", options, meshLimitTable);
    const { MeshGanglion } = await import("./index.ts");
    const { readKeyFile } = await import("../../io/key-file.ts");
    const groupKey = key === undefined ? options.groupKey : await readKeyFile(key);
    return new MeshGanglion({ ...options, ...ofUrl, groupKey });
  },
};

/** A parsed mesh URL. */
interface MeshUrl {
  /** The file with the shared key, if the URL names one. */
  readonly key: string | undefined;
  readonly options: MeshOptions;
}

/** @throws {UsageError} if the URL is malformed. */
export function readMeshUrl(url: string): MeshUrl {
  const [, name, query = ""] = /^[^:]*:\/\/([^/?#:@]*)\/?(?:\?([^#]*))?$/.exec(url) ?? [];
  if (name === undefined)
    throw urlError(url, "a mesh URL is mesh://NAME and parameters; hosts go into peers=HOST");
  const { key, ...options } = readParameters(url, new URLSearchParams(query), parameters);
  return { key, options: { ...options, name } };
}

const asSeeds: Reader<NonNullable<MeshOptions["peers"]>> = (text, _name, refuse) =>
  text.split(",").map((each) => {
    const [, host, port] = /^([\w.-]+)(?::(\d+))?$/.exec(each) ?? [];
    if (host === undefined) return refuse(`its peer "${each}" is not HOST or HOST:PORT, with IPv4`);
    if (port === undefined) return { host };
    if (Number(port) >= 1 && Number(port) <= portMax) return { host, port: Number(port) };
    return refuse(`its peer "${each}" needs a port from 1 to ${portMax}`);
  });

const asSwitch: Reader<boolean> = (text, name, refuse) =>
  text === "on" ||
  (text !== "off" && (flagIn(text) ?? refuse(`its ${name} is ${text}; write on or off`)));

const parameters = {
  peers: asSeeds,
  interface: asText,
  port: asNumber,
  key: asFile,
  open: asFlag,
  discovery: asSwitch,
  messageBytesMax: asNumber,
  queueBytesMax: asNumber,
  stallMs: asNumber,
  ...commonParameters,
};
