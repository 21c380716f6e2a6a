/** Parses and opens `nats://` URLs. */
import { checkOptions } from "../../util/checks/options.ts";
import type { NatsGanglion } from "../nats.ts";
import {
  checkParameters,
  flagOf,
  type GanglionUrls,
  type SegmentOfUrl,
  segmentOf,
  urlError,
} from "../url.ts";
import { type NatsOptions, natsLimitTable } from "./options.ts";

/** Options for `nats://`. */
export type OpenNatsOptions = Omit<NatsOptions, "servers">;

export const natsUrls: GanglionUrls<"nats", OpenNatsOptions, NatsGanglion> = {
  schemes: ["nats"],
  help: `
  nats://HOST:PORT             a NATS server (default port 4222); needs the
                               package @nats-io/transport-node
    ?credentials=FILE            logs in
    ?stream=NAME                 stores messages, and delivers stored ones
    ?waitForServer               waits for a server that is not running yet`,
  async make(url, options) {
    const { options: ofUrl, isTlsOff } = readNatsUrl(url);
    checkOptions<OpenNatsOptions>("openGanglion", options, natsLimitTable);
    const { NatsGanglion } = await import("../nats.ts");
    if (isTlsOff && options.tls !== undefined) {
      throw urlError(url, "it has tls=false, but the option tls requires TLS; remove one of them");
    }
    // Merge, because a URL can set only some of the TLS options.
    const tls = ofUrl.tls && { tls: { ...options.tls, ...ofUrl.tls } };
    const stream = ofUrl.stream && { stream: { ...options.stream, ...ofUrl.stream } };
    return new NatsGanglion({ ...options, ...ofUrl, ...tls, ...stream });
  },
  hasSubjects: true,
};

/** A parsed NATS URL. */
interface NatsUrl {
  readonly options: SegmentOfUrl & {
    readonly servers: readonly string[];
    readonly prefix?: string;
    readonly group?: string;
    readonly credentialsFile?: string;
    readonly nkeyFile?: string;
    readonly tls?: { readonly caFile?: string };
    readonly inboxPrefix?: string;
    readonly waitForServer?: boolean;
    readonly stream?: {
      readonly name: string;
      readonly service?: string;
      readonly from?: string;
      readonly domain?: string;
    };
  };
  /** True for `tls=false`, which does not require TLS. */
  readonly isTlsOff: boolean;
}

/** The options that the parameters of a NATS URL set. */
const natsParameters = {
  prefix: (prefix: string) => ({ prefix }),
  group: (group: string) => ({ group }),
  inbox: (inboxPrefix: string) => ({ inboxPrefix }),
  credentials: (credentialsFile: string) => ({ credentialsFile }),
  nkey: (nkeyFile: string) => ({ nkeyFile }),
  ca: (caFile: string) => ({ tls: { caFile } }),
} as const;

/** Parses without `URL`, which would take a comma-separated list of servers for one host. */
export function readNatsUrl(url: string): NatsUrl {
  const [, place, query] = /^[^:]*:\/\/([^/?#]*)\/?(?:\?([^#]*))?$/.exec(url) ?? [];
  if (place === undefined)
    throw urlError(url, `a NATS URL is nats://HOST:PORT,HOST:PORT and parameters`);
  if (place.includes("@")) {
    throw urlError(
      url,
      "it has credentials in it, where they would be seen in logs; name a file (?credentials=FILE), or " +
        "give user and password as options",
    );
  }
  const parameters = new URLSearchParams(query);
  const flags = ["tls", "waitForServer"];
  const known = [...Object.keys(natsParameters), ...flags, ...streamParameters, "segment"];
  checkParameters(url, parameters, known);
  const given = Object.entries(natsParameters).map(([name, optionOf]) => {
    const value = parameters.get(name);
    if (value === "") throw urlError(url, `its ${name} is empty`);
    return value === null ? {} : optionOf(value);
  });
  const tlsText = parameters.get("tls");
  const tls = tlsText === null ? undefined : tlsText !== "false" && tlsText !== "0";
  if (tls === false && parameters.has("ca")) {
    throw urlError(url, "it has tls=false, but ca requires TLS; remove one of them");
  }
  const waitForServer = flagOf(url, parameters, "waitForServer");
  const options = Object.assign(
    { servers: place === "" ? ["127.0.0.1"] : place.split(",") },
    tls === true ? { tls: {} } : {},
    ...given,
    waitForServer === undefined ? {} : { waitForServer },
    streamOf(url, parameters),
    segmentOf(url, parameters),
  ) as NatsUrl["options"]; // what the table above gives
  return { options, isTlsOff: tls === false };
}

const streamParameters = ["stream", "service", "from", "domain"];

function streamOf(url: string, parameters: URLSearchParams): Pick<NatsUrl["options"], "stream"> {
  const given = streamParameters.flatMap((name) => {
    const value = parameters.get(name);
    if (value === "") throw urlError(url, `its ${name} is empty`);
    return value === null ? [] : [[name, value] as const];
  });
  const { stream: name, ...others } = Object.fromEntries(given);
  if (name !== undefined) return { stream: { name, ...others } };
  if (given.length === 0) return {};
  throw urlError(url, "service, from and domain are for a stream; name one: stream=NAME");
}
