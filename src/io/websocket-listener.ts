/** Accepts WebSocket upgrades, on a port of its own or on an existing HTTP server. */
import { createHash, timingSafeEqual } from "node:crypto";
import * as http from "node:http";
import * as https from "node:https";
import type { AddressInfo, Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { WebSocketServer } from "ws";
import { UsageError } from "../util/errors.ts";
import { allHosts, listenError, type TcpAddress } from "./address.ts";
import { adaptNodeSocket, refusalHeader, type WsLibrary } from "./node-websocket.ts";
import { explainSystemError } from "./system-error.ts";
import type { FrameSocket, FrameSocketEvents } from "./websocket.ts";

/** The HTTP request with which a client connects. */
export type UpgradeRequest = http.IncomingMessage;

/** A server of `node:http` or `node:https`. */
export type HttpServer = Pick<http.Server, "address" | "listenerCount"> & {
  on(event: "upgrade", listener: UpgradeListener): unknown;
  off(event: "upgrade", listener: UpgradeListener): unknown;
};

type UpgradeListener = (request: UpgradeRequest, socket: Duplex, head: Buffer) => void;

/** A certificate chain and its private key, in PEM. */
export interface ServerTls {
  readonly cert: string;
  readonly key: string;
}

export interface WebSocketListenerOptions {
  readonly path: string;
  readonly protocol: string;
  readonly frameBytesMax: number;
  /** @returns Why the request is forbidden; undefined to upgrade it. */
  refusalOf(request: UpgradeRequest): string | undefined;
  /** @param start Must be called at once. */
  accepted(request: UpgradeRequest, start: (events: FrameSocketEvents) => FrameSocket): void;
  failed(cause: Error): void;
}

/** The paths that ganglia serve on each server. */
const servedPaths = new WeakMap<HttpServer, Set<string>>();

export class WebSocketListener {
  readonly #options: WebSocketListenerOptions;
  readonly #upgrader: WebSocketServer;
  #server: HttpServer | undefined;
  #own: http.Server | undefined;
  #isReferenced = true;

  constructor(library: WsLibrary, options: WebSocketListenerOptions) {
    this.#options = options;
    this.#upgrader = new library.WebSocketServer({
      noServer: true,
      clientTracking: false,
      maxPayload: options.frameBytesMax,
      handleProtocols: () => options.protocol,
    });
  }

  /** Undefined until the server listens on a TCP port. */
  get address(): TcpAddress | undefined {
    const address: AddressInfo | string | null | undefined = this.#server?.address();
    if (typeof address !== "object" || address === null) return undefined;
    return { host: address.address, port: address.port };
  }

  get isTls(): boolean {
    return this.#server !== undefined && "setSecureContext" in this.#server;
  }

  /** @throws {UsageError} if another ganglion serves the same path of that server. */
  attach(server: HttpServer): void {
    const { path } = this.#options;
    const paths = servedPaths.get(server) ?? new Set();
    if (paths.has(path)) {
      throw new UsageError(
        `another ganglion serves the path ${path} of this server; give another path`,
        { details: { path } },
      );
    }
    servedPaths.set(server, paths.add(path));
    this.#server = server;
    server.on("upgrade", this.#upgrade);
  }

  /** @throws {TransportError} (rejects) if the address or the certificate cannot be used. */
  async listen(address: TcpAddress, tls: ServerTls | undefined): Promise<void> {
    const respond: http.RequestListener = (_, response) => {
      response.writeHead(426, {
        "content-type": "text/plain",
        upgrade: "websocket",
        connection: "upgrade, close",
      });
      response.end("This is a plexo WebSocket server. Connect with WebSocketGanglion.\n");
    };
    try {
      const server = tls ? https.createServer(tls, respond) : http.createServer(respond);
      await new Promise<void>((resolve, reject) => {
        const host = address.host === allHosts ? {} : { host: address.host };
        server.once("error", reject);
        // The backlog holds the clients that all reconnect after a restart.
        server.listen({ ...host, port: address.port, exclusive: true, backlog: 4_096 }, resolve);
      });
      server.removeAllListeners("error").on("error", (cause) => this.#options.failed(cause));
      this.#own = server;
      this.setReferenced(this.#isReferenced);
      this.attach(server);
    } catch (cause) {
      const isOfSystem = cause instanceof Error && "syscall" in cause;
      const why = isOfSystem ? explainSystemError("listen", cause).text : String(cause);
      throw listenError(address, why, cause);
    }
  }

  readonly #upgrade: UpgradeListener = (request, socket, head) => {
    const { path, protocol } = this.#options;
    const [wanted = ""] = request.url?.split("?") ?? [];
    // Node removes its own listener before an upgrade, so a reset would end the process.
    socket.on("error", () => socket.destroy());
    if (wanted !== path) {
      if (socket.writable && !this.#mayBeServed(wanted)) refuse(socket, 404, "unknown path");
      return;
    }
    const refusal = this.#options.refusalOf(request);
    const protocols = request.headers["sec-websocket-protocol"]?.split(",") ?? [];
    if (refusal !== undefined) refuse(socket, 403, refusal);
    else if (!protocols.some((each) => each.trim() === protocol)) {
      refuse(socket, 400, `the subprotocol must be ${protocol}`);
    } else {
      this.#upgrader.handleUpgrade(request, socket, head, (upgraded) => {
        // "as": an HTTP server's connections are sockets.
        const connection = socket as Socket;
        this.#options.accepted(request, (events) => adaptNodeSocket(upgraded, events, connection));
      });
    }
  };

  /** False if only ganglia handle upgrades, and none has this path: the client would wait forever. */
  #mayBeServed(path: string): boolean {
    const paths = this.#server && servedPaths.get(this.#server);
    return paths?.has(path) !== false || paths.size !== this.#server?.listenerCount("upgrade");
  }

  /** Applies to a server of its own. */
  setReferenced(isReferenced: boolean): void {
    this.#isReferenced = isReferenced;
    if (isReferenced) this.#own?.ref();
    else this.#own?.unref();
  }

  /** Accepts no more upgrades. An existing server keeps running. */
  close(): void {
    this.#server?.off("upgrade", this.#upgrade);
    if (this.#server !== undefined) servedPaths.get(this.#server)?.delete(this.#options.path);
    this.#own?.close();
    this.#own?.closeAllConnections();
  }
}

function refuse(socket: Duplex, status: number, why: string): void {
  // The reason may quote the client's headers.
  const text = why.replaceAll(/[^ -~]/g, "?").slice(0, 500);
  const head = [
    `HTTP/1.1 ${status} ${http.STATUS_CODES[status]}`,
    "connection: close",
    "content-type: text/plain",
    "x-content-type-options: nosniff",
    `content-length: ${text.length}`,
    `${refusalHeader}: ${text}`,
  ];
  socket.end(`${head.join("\r\n")}\r\n\r\n${text}`, () => socket.destroy());
}

/** The first 64 bits of the text's SHA-256, in hexadecimal. */
export function shortHash(text: string): string {
  return digestOf(text).toString("hex", 0, 8);
}

/** Compares in constant time. */
export function isSameSecret(one: string, other: string): boolean {
  return timingSafeEqual(digestOf(one), digestOf(other));
}

function digestOf(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
