/** Relay: forwards connections, so that a test can interrupt them like a broken cable. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import type { StreamAddress } from "../../src/io/address.ts";

export class Relay {
  /** The address to which new connections are forwarded; undefined to refuse them. */
  target: StreamAddress | undefined;
  /** The delay of each direction of new connections. Those cannot be stalled or slowed down. */
  delayMs = 0;
  /** Gets each new socket to the target, to observe what the target sends. */
  connected: ((socket: Socket) => unknown) | undefined;
  readonly address: StreamAddress;
  readonly #server: Server;
  /** Each socket, with the one to which it is forwarded. */
  readonly #sockets = new Map<Socket, Socket>();

  private constructor(server: Server, address: StreamAddress) {
    this.#server = server;
    this.address = address;
    server.on("connection", (near) => this.#passOn(near));
  }

  /** Opens a relay at a free port, or at a path. */
  static async open(path?: string): Promise<Relay> {
    const server = createServer({ allowHalfOpen: true });
    const host = "127.0.0.1";
    server.listen(path === undefined ? { host, port: 0 } : { path });
    await once(server, "listening");
    if (path !== undefined) return new Relay(server, { path });
    return new Relay(server, { host, port: (server.address() as AddressInfo).port });
  }

  /** From now on nothing is forwarded, but both ends stay connected. */
  stall(): void {
    for (const socket of this.#sockets.keys()) {
      socket.unpipe();
      socket.pause();
    }
  }

  /** From now on, the open connections carry this much in each direction. */
  slowDown(bytesPerSecond: number): void {
    this.stall();
    for (const [socket, other] of this.#sockets) {
      const timer = setInterval(() => {
        const bytes = socket.read(
          Math.min(socket.readableLength, bytesPerSecond / 50),
        ) as Buffer | null;
        if (bytes !== null) other.write(bytes);
      }, 20);
      socket.on("close", () => clearInterval(timer));
    }
  }

  /**
   * Holds up one direction of an open connection, from the next chunk that contains `text`.
   * Resolves when that chunk comes, with the function that lets it pass.
   */
  holdFrom(text: string): Promise<() => void> {
    let isWatching = true;
    return new Promise((resolve) => {
      for (const [socket, other] of this.#sockets) {
        socket.prependListener("data", (chunk: Buffer) => {
          if (!isWatching || !chunk.includes(text)) return;
          isWatching = false;
          other.cork();
          resolve(() => other.uncork());
        });
      }
    });
  }

  /** Holds up what comes from now on. The returned function lets that pass, even during a stall. */
  hold(): () => void {
    const sockets = [...this.#sockets.keys()];
    for (const socket of sockets) socket.cork();
    return () => {
      for (const socket of sockets) socket.uncork();
    };
  }

  /** Ends a stall. What was held up arrives now. */
  resume(): void {
    for (const [socket, other] of this.#sockets) socket.pipe(other);
  }

  /** Breaks every connection. */
  cut(): void {
    for (const socket of this.#sockets.keys()) this.#break(socket);
  }

  close(): void {
    this.cut();
    this.#server.close();
  }

  /** Sockets at a path have no reset. */
  #break(socket: Socket): void {
    if (this.address.path === undefined) socket.resetAndDestroy();
    else socket.destroy();
  }

  #passOn(near: Socket): void {
    if (this.target === undefined) {
      this.#break(near);
      return;
    }
    const far = connect({ ...this.target, allowHalfOpen: true, noDelay: true });
    near.setNoDelay(true);
    this.connected?.(far);
    const { delayMs } = this;
    for (const [socket, other] of [
      [near, far],
      [far, near],
    ] as const) {
      this.#sockets.set(socket, other);
      socket.on("error", () => {});
      socket.on("close", () => this.#sockets.delete(socket));
      if (delayMs === 0) forward(socket, other);
      else forwardLate(socket, other, delayMs);
    }
  }
}

function forward(from: Socket, to: Socket): void {
  from.pipe(to);
  from.on("close", () => {
    if (from.errored !== null) to.destroy();
  });
}

/** Timers of equal length fire in order. */
function forwardLate(from: Socket, to: Socket, delayMs: number): void {
  from.on("data", (chunk) => setTimeout(() => to.write(chunk), delayMs));
  from.on("end", () => setTimeout(() => to.end(), delayMs));
  from.on("error", () => setTimeout(() => to.destroySoon(), delayMs));
}
