/** Accepts WebSocket upgrades, on a port of its own or on an existing HTTP server. */
import { createHash, timingSafeEqual } from "node:crypto";
import * as http from "node:http";
import * as https from "node:https";
import { type AddressInfo, Socket } from "node:net";
import type { Duplex } from "node:stream";
import type { WebSocket, WebSocketServer } from "ws";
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

/** The server's side of a WebSocket, which has flow control. */
export interface AcceptedSocket extends FrameSocket {
  pause(): void;
  resume(): void;
  /** The total so far, including incomplete frames. */
  readBytes(): number;
  /** True if nothing refers to the sent frames any longer. */
  hasReleasedFrames(): boolean;
  /** Calls `listener` whenever a full buffer has been written. */
  onDrain(listener: () => void): void;
}

export type StartSocket = (events: FrameSocketEvents) => AcceptedSocket;

export interface WebSocketListenerOptions {
  readonly path: string;
  readonly protocol: string;
  /** What to do instead, for a peer that offers another subprotocol. */
  readonly otherProtocolAdvice: string;
  readonly frameBytesMax: number;
  /** @returns Why the request is forbidden; undefined to upgrade it. */
  refusalOf(request: UpgradeRequest): string | undefined;
  /** @param start Must be called at once. */
  accepted(request: UpgradeRequest, start: StartSocket): void;
  failed(cause: Error): void;
}

/** The listeners of each server. Several can share a path if their subprotocols differ. */
const attached = new WeakMap<HttpServer, Set<WebSocketListenerOptions>>();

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

  /** @throws {UsageError} if another listener serves the same path and subprotocol of that server. */
  attach(server: HttpServer): void {
    const { path, protocol } = this.#options;
    const all = attached.get(server) ?? new Set();
    if ([...all].some((each) => each.path === path && each.protocol === protocol)) {
      throw new UsageError(
        `another ganglion or client server serves the path ${path} of this server; give another path`,
        { details: { path } },
      );
    }
    attached.set(server, all.add(this.#options));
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
    const [path = ""] = request.url?.split("?") ?? [];
    const all = [...((this.#server && attached.get(this.#server)) ?? [])];
    const atPath = all.filter((each) => each.path === path);
    const offered = request.headers["sec-websocket-protocol"]?.split(",").map((it) => it.trim());
    const chosen = atPath.find(({ protocol }) => offered?.includes(protocol));
    // Every listener gets the upgrade, and one of them responds.
    if ((chosen ?? atPath[0] ?? all[0]) !== this.#options) return;
    // Node removes its own listener before an upgrade, so a reset would end the process.
    socket.on("error", destroy);
    if (atPath.length === 0) {
      // If only plexo handles upgrades, the client would wait forever.
      const isUnserved = all.length === this.#server?.listenerCount("upgrade");
      if (socket.writable && isUnserved) refuse(socket, 404, "unknown path");
      return;
    }
    const refusal = this.#options.refusalOf(request);
    if (refusal !== undefined) refuse(socket, 403, refusal);
    else if (chosen === undefined) {
      const protocols = atPath.map(({ protocol }) => protocol).join(" or ");
      const advice = atPath.length === 1 ? `; ${this.#options.otherProtocolAdvice}` : "";
      refuse(socket, 400, `the subprotocol must be ${protocols}${advice}`);
    } else {
      this.#upgrader.handleUpgrade(request, socket, head, (upgraded) => {
        // "as": an HTTP server's connections are sockets.
        chosen.accepted(request, (events) => adaptAccepted(upgraded, events, socket as Socket));
      });
    }
  };

  /** Applies to a server of its own. */
  setReferenced(isReferenced: boolean): void {
    this.#isReferenced = isReferenced;
    if (isReferenced) this.#own?.ref();
    else this.#own?.unref();
  }

  /** Accepts no more upgrades. An existing server keeps running. */
  close(): void {
    this.#server?.off("upgrade", this.#upgrade);
    if (this.#server !== undefined) attached.get(this.#server)?.delete(this.#options);
    this.#own?.close();
    this.#own?.closeAllConnections();
  }
}

/** Not a closure, which would keep the request in memory as long as the connection. */
function destroy(this: Duplex): void {
  this.destroy();
}

function adaptAccepted(
  socket: WebSocket,
  events: FrameSocketEvents,
  connection: Socket,
): AcceptedSocket {
  return Object.assign(adaptNodeSocket(socket, events, connection), {
    pause: () => socket.pause(),
    resume: () => socket.resume(),
    readBytes: () => connection.bytesRead,
    // A stream that a program has injected into its HTTP server may pass a frame on without copying it.
    hasReleasedFrames: () => connection instanceof Socket && socket.bufferedAmount === 0,
    onDrain: (listener: () => void) => void connection.on("drain", listener),
  });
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

export function digestOf(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
