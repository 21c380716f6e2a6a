/** Converts the options of a NATS ganglion into those of the NATS client library. */
import type { ConnectionOptions, TlsOptions } from "@nats-io/transport-node";
import { checkTopic } from "../../core/topic.ts";
import { completeBackOff } from "../../io/back-off.ts";
import { timerMsMax } from "../../io/clock.ts";
import { readCertificateFile } from "../../io/credentials-file.ts";
import { identityOptions } from "../../io/tls-server-identity.ts";
import { wrongArgument } from "../../util/checks/arguments.ts";
import { checkCount, checkMilliseconds } from "../../util/checks/ranges.ts";
import { UsageError } from "../../util/errors.ts";
import { authenticatorOf, checkCredentials } from "./credentials.ts";
import type { NatsLinkOptions } from "./link.ts";
import type { NatsLibrary } from "./load-library.ts";
import type { NatsOptions, NatsTlsOptions } from "./options.ts";
import { inboxPrefixDefault } from "./subjects.ts";

const portDefault = 4222;
const sendHighWaterBytesDefault = 4 * 1024 * 1024;
const connectTimeoutMsDefault = 10_000;
const heartbeatMsDefault = 5_000;
/** How many PINGs may be unanswered. The next heartbeat then drops the connection. */
const unansweredPingsMax = 2;

/** @throws {UsageError} if an option is invalid. */
export function linkOptionsOf(options: NatsOptions, name: string): NatsLinkOptions {
  checkCredentials(options);
  const servers = (options.servers ?? ["127.0.0.1"]).map(checkServer);
  if (servers.length === 0) throw new UsageError("servers is empty; name one, or leave it out");
  const { connectTimeoutMs = connectTimeoutMsDefault, heartbeatMs = heartbeatMsDefault } = options;
  const { sendHighWaterBytes = sendHighWaterBytesDefault } = options;
  const { inboxPrefix = inboxPrefixDefault } = options;
  checkTopic(inboxPrefix);
  const common: ConnectionOptions = {
    servers,
    name,
    inboxPrefix,
    // Only a member of a group receives its own messages, because they may be its jobs.
    noEcho: options.group === undefined,
    // The client library passes these to timers unchecked.
    timeout: Math.min(checkMilliseconds("connectTimeoutMs", connectTimeoutMs), timerMsMax),
    pingInterval: Math.min(checkMilliseconds("heartbeatMs", heartbeatMs), timerMsMax),
    maxPingOut: unansweredPingsMax,
    // Credential files may be renewed, so an authorization error is not final.
    ignoreAuthErrorAbort: true,
    noAsyncTraces: true,
    ...(options.tls === undefined ? {} : { tls: tlsOptionsOf(options.tls) }),
  };
  return {
    servers,
    sendHighWaterBytes: checkCount("sendHighWaterBytes", sendHighWaterBytes),
    waitForServer: options.waitForServer ?? false,
    ...completeBackOff(options),
    connectionOptions: (library: NatsLibrary) => {
      const authenticator = authenticatorOf(options, library);
      return authenticator === undefined ? common : { ...common, authenticator };
    },
  };
}

/**
 * Normalizes a server address to `HOST:PORT`.
 * @throws {UsageError} if it is invalid. The error does not show text that may contain a password.
 */
function checkServer(given: string): string {
  if (typeof given !== "string") throw wrongArgument("a server", given, "HOST:PORT");
  if (given.includes("@")) {
    throw new UsageError(
      "a server has credentials in its address, where they would be seen in logs; give the address " +
        "only, and user and password, token, nkeyFile or credentialsFile as options",
    );
  }
  const [, host, port = `${portDefault}`] =
    /^(?:nats:\/\/)?(\[[\da-f:.]+\]|[^\s:/?#[\]]+)(?::(\d{1,5}))?\/?$/i.exec(given) ?? [];
  if (host !== undefined && Number(port) >= 1 && Number(port) <= 0xffff) return `${host}:${port}`;
  throw new UsageError(`server ${JSON.stringify(given)} is not HOST:PORT, as nats.example:4222`, {
    details: { server: given },
  });
}

// Converts a ganglion's TLS options into those that the NATS client library passes to Node.

/**
 * Getters read the files for each connection. Given file names, the library (until version 3.5)
 * reads them without listening for socket errors, so a connection reset during the read would crash
 * the process.
 */
function tlsOptionsOf({
  caFile,
  certFile,
  keyFile,
  handshakeFirst = false,
}: NatsTlsOptions): TlsOptions {
  const options = {
    handshakeFirst,
    ...identityOptions,
    get ca() {
      return contentOf(caFile);
    },
    get cert() {
      return contentOf(certFile);
    },
    get key() {
      return contentOf(keyFile);
    },
  };
  // "as": the library treats undefined as absent, and has no types for options that it passes on.
  return options as TlsOptions;
}

function contentOf(path: string | undefined): string | undefined {
  return path === undefined ? undefined : readCertificateFile(path);
}
