/** Parses and opens `nats://` URLs. */

import { type GanglionUrls, urlError } from "../../ganglion/url.ts";
import {
  asFile,
  asFlag,
  asNumber,
  asText,
  commonParameters,
  type Reader,
  readParameters,
  withoutUndefined,
} from "../../ganglion/url-parameters.ts";
import { checkOptions } from "../../util/checks/options.ts";
import type { NatsGanglion } from "./index.ts";
import { type NatsOptions, type NatsStreamOptions, natsLimitTable } from "./options.ts";

/** Options for `nats://`. */
export type OpenNatsOptions = Omit<NatsOptions, "servers" | "stream"> & {
  /** The URL's `stream=` can give the name instead. */
  readonly stream?: Partial<NatsStreamOptions> | undefined;
};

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
    checkOptions("openGanglion", options as Omit<NatsOptions, "servers">, natsLimitTable);
    const { NatsGanglion } = await import("./index.ts");
    if (isTlsOff && options.tls !== undefined) {
      throw urlError(url, "it has tls=false, but the option tls requires TLS; remove one of them");
    }
    // Merge, because a URL can set only some of the TLS options.
    const tls = ofUrl.tls && { tls: { ...options.tls, ...ofUrl.tls } };
    // The ganglion refuses a stream without a name.
    const stream = (ofUrl.stream ?? options.stream) && { ...options.stream, ...ofUrl.stream };
    if (ofUrl.passwordFile !== undefined) await checkPasswordFile(ofUrl.passwordFile);
    return new NatsGanglion({
      ...options,
      ...ofUrl,
      ...tls,
      stream: stream as NatsStreamOptions | undefined,
    });
  },
  hasSubjects: true,
};

/** @throws {UsageError} (rejects) if other users can access the file. */
async function checkPasswordFile(path: string): Promise<void> {
  const { readSecretFile } = await import("../../io/key-file.ts");
  await readSecretFile(path, "password");
}

const asTls: Reader<boolean> = (text, name, refuse) =>
  text === "0" || text === "1" ? text === "1" : asFlag(text, name, refuse);

const parameters = {
  prefix: asText,
  protectedState: asFlag,
  group: asText,
  schemaBytesMax: asNumber,
  inbox: asText,
  credentials: asFile,
  nkey: asFile,
  user: asText,
  passwordFile: asFile,
  ca: asFile,
  cert: asFile,
  key: asFile,
  tls: asTls,
  waitForServer: asFlag,
  stream: asText,
  service: asText,
  from: asText,
  domain: asText,
  replicas: asNumber,
  ...commonParameters,
};

/** A parsed NATS URL. */
interface NatsUrl {
  readonly options: NatsOptions;
  /** True for `tls=false`, which does not require TLS. */
  readonly isTlsOff: boolean;
}

/** Parses without `URL`, which would take a comma-separated list of servers for one host. */
export function readNatsUrl(url: string): NatsUrl {
  const [, place, query] = /^[^:]*:\/\/([^/?#]*)\/?(?:\?([^#]*))?$/.exec(url) ?? [];
  if (place === undefined)
    throw urlError(url, `a NATS URL is nats://HOST:PORT,HOST:PORT and parameters`);
  if (place.includes("@")) {
    throw urlError(
      url,
      "it has credentials in it, where they would be seen in logs; write ?credentials=FILE or " +
        "?user=NAME&passwordFile=FILE, or give user and password as options",
    );
  }
  const { ca, cert, key, replicas, ...values } = readParameters(
    url,
    new URLSearchParams(query),
    parameters,
  );
  const { inbox, credentials, nkey, tls, stream, service, from, domain, ...others } = values;
  const files = withoutUndefined({ caFile: ca, certFile: cert, keyFile: key });
  const hasFiles = (ca ?? cert ?? key) !== undefined;
  if (tls === false && hasFiles) {
    const name = ca === undefined ? "a client certificate" : "ca";
    throw urlError(url, `it has tls=false, but ${name} requires TLS; remove one of them`);
  }
  if (stream === undefined && (service ?? from ?? domain ?? replicas) !== undefined) {
    throw urlError(
      url,
      "service, from, domain and replicas are for a stream; name one: stream=NAME",
    );
  }
  const options = withoutUndefined({
    ...others,
    servers: place === "" ? ["127.0.0.1"] : place.split(","),
    inboxPrefix: inbox,
    credentialsFile: credentials,
    nkeyFile: nkey,
    tls: tls === true || hasFiles ? files : undefined,
    stream:
      stream === undefined
        ? undefined
        : withoutUndefined({ name: stream, service, from, domain, replicas }),
  });
  return { options, isTlsOff: tls === false };
}
