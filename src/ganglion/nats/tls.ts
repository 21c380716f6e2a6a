/** Converts a ganglion's TLS options into those that the NATS client library passes to Node. */
import type { TlsOptions } from "@nats-io/transport-node";
import { readCertificateFile } from "../../io/credentials-file.ts";
import { identityOptions } from "../../io/tls-server-identity.ts";
import type { NatsTlsOptions } from "./options.ts";

/**
 * Getters read the files for each connection. Given file names, the library (until version 3.5)
 * reads them without listening for socket errors, so a connection reset during the read would crash
 * the process.
 */
export function tlsOptionsOf({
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
