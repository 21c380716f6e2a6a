/** Starts an HTTP or HTTPS server with limits that suit the gateway and the console. */
import { once } from "node:events";
import {
  createServer,
  IncomingMessage,
  type RequestListener,
  type Server,
  type ServerOptions,
} from "node:http";
import type { AddressInfo } from "node:net";
import { allHosts, formatAddress, type TcpAddress } from "../../io/address.ts";
import { readPemFile, readSecretFile } from "../../io/key-file.ts";
import { renewing } from "../../io/renewing-certificate.ts";
import { TransportError } from "../../util/errors.ts";
import { because } from "../../util/text/failure-reason.ts";

export interface HttpAddress extends TcpAddress {
  /** The files for TLS. */
  readonly cert: string | undefined;
  readonly key: string | undefined;
}

/**
 * Node passes every upgrade to a WebSocket server on the same port. Java's client and `curl --http2`
 * offer HTTP/2 with ordinary requests, and need an ordinary response. Node 20 has no option for that.
 */
class GatewayRequest extends IncomingMessage {
  /** Only declared, because the base constructor sets it. */
  declare private offersUpgrade: boolean;

  get upgrade(): boolean {
    return this.offersUpgrade && this.headers.upgrade?.toLowerCase() !== "h2c";
  }

  set upgrade(isOffered: boolean) {
    this.offersUpgrade = isOffered;
  }
}

const options: ServerOptions = {
  IncomingMessage: GatewayRequest,
  // A post is lost if its idle connection closes at that moment. Unlike Node's 5 s, this is no usual
  // interval of a sensor, and most clients and proxies close first.
  keepAliveTimeout: 135_000,
  // A client has this long to send its request.
  requestTimeout: 30_000,
  headersTimeout: 10_000,
  connectionsCheckingInterval: 5_000,
};

/** @throws {TransportError} (rejects) if the address or the certificate cannot be used. */
export async function listenHttp(
  { host, port, cert, key }: HttpAddress,
  handle?: RequestListener,
): Promise<{ readonly server: Server; readonly origin: string }> {
  const tls = cert && key && { cert: await readPemFile(cert), key: await readSecretFile(key) };
  try {
    const server = tls
      ? renewing(
          (await import("node:https")).createServer({ ...options, ...tls }, handle),
          cert,
          key,
        )
      : createServer(options, handle);
    server.maxConnections = 4_096;
    // After a restart, all devices connect at once. One beyond the backlog retries only after seconds.
    const backlog = 4_096;
    await once(server.listen(port, host === allHosts ? undefined : host, backlog), "listening");
    // A failure to accept one connection, as when descriptors run out, must not end the process.
    server.on("error", () => {});
    // "as": it listens on TCP.
    const address = formatAddress({ host, port: (server.address() as AddressInfo).port });
    return { server, origin: `${tls ? "https" : "http"}://${address}` };
  } catch (cause) {
    const isOfTls = tls && !(cause instanceof Error && "syscall" in cause);
    const what = isOfTls
      ? `${cert} and ${key} are not a certificate and its key, in PEM`
      : `cannot listen on ${formatAddress({ host, port })}`;
    throw new TransportError(because(what, cause), { cause });
  }
}
