/** TCP in memory: the part of `node:net` that plexo and the tests use. An address is only its port. */
import { Buffer } from "node:buffer";
import { EventEmitter } from "node:events";
import { Duplex } from "node:stream";

const host = "127.0.0.1";
/** What the kernel holds for a socket that is not read. Beyond that, writes stay pending. */
const bufferBytes = 1024 * 1024;

interface Options {
  readonly port?: number;
  readonly allowHalfOpen?: boolean;
}

function systemError(call: string, code: string, port?: number): Error {
  const place = port === undefined ? "" : ` ${host}:${port}`;
  return Object.assign(new Error(`${call} ${code}${place}`), { code, syscall: call });
}

export class MemoryTcp {
  readonly servers = new Map<number, MemoryServer>();
  nextPort = 40_000;

  readonly createServer = (given?: Options | ((socket: Duplex) => void)): MemoryServer => {
    if (typeof given === "function") return new MemoryServer(this, {}).on("connection", given);
    return new MemoryServer(this, given ?? {});
  };

  readonly connect = (given: Options | number): MemorySocket => {
    const { port = 0, allowHalfOpen } = typeof given === "number" ? { port: given } : given;
    const socket = new MemorySocket(this.nextPort++, port, allowHalfOpen);
    setImmediate(() => {
      const server = this.servers.get(port);
      if (server === undefined) socket.destroy(systemError("connect", "ECONNREFUSED", port));
      else if (!socket.destroyed) server.accept(socket);
    });
    return socket;
  };
}

class MemoryServer extends EventEmitter {
  readonly #tcp: MemoryTcp;
  readonly #options: Options;
  readonly #closings: Promise<unknown>[] = [];
  #port = 0;

  constructor(tcp: MemoryTcp, options: Options) {
    super();
    this.#tcp = tcp;
    this.#options = options;
  }

  listen(given: Options | number, ...rest: unknown[]): this {
    const port = typeof given === "number" ? given : given.port;
    if (port === undefined) throw new Error("Unix-domain sockets are not simulated");
    const listening = rest.at(-1);
    if (typeof listening === "function") this.once("listening", listening as () => void);
    if (this.#tcp.servers.has(port)) {
      setImmediate(() => this.emit("error", systemError("listen", "EADDRINUSE", port)));
      return this;
    }
    this.#port = port || this.#tcp.nextPort++;
    this.#tcp.servers.set(this.#port, this);
    setImmediate(() => this.emit("listening"));
    return this;
  }

  accept(client: MemorySocket): void {
    const socket = new MemorySocket(this.#port, client.localPort, this.#options.allowHalfOpen);
    this.#closings.push(new Promise((resolve) => socket.once("close", resolve)));
    socket.join(client);
    client.join(socket);
    client.emit("connect");
    this.emit("connection", socket);
  }

  address(): object {
    return { address: host, family: "IPv4", port: this.#port };
  }

  /** As in Node, the port is free at once, and "close" waits for the accepted connections. */
  close(closed?: () => void): this {
    if (this.#tcp.servers.get(this.#port) === this) this.#tcp.servers.delete(this.#port);
    if (closed !== undefined) this.once("close", closed);
    void Promise.all(this.#closings).then(() => setImmediate(() => this.emit("close")));
    return this;
  }

  readonly ref = (): this => this;
  readonly unref = this.ref;
}

class MemorySocket extends Duplex {
  readonly localAddress = host;
  readonly remoteAddress = host;
  readonly localPort: number;
  readonly remotePort: number;
  bytesRead = 0;
  #peer: MemorySocket | undefined;
  /** What has arrived and is not read yet; `null` is the end. */
  readonly #inbox: (Buffer | null)[] = [];
  #inboxBytes = 0;
  #isReading = false;
  #isReset = false;
  /** Continues a write that waits for the connection, or for room at the peer. */
  #resumeWrite: (() => void) | undefined;

  constructor(localPort: number, remotePort: number, allowHalfOpen = false) {
    super({ allowHalfOpen });
    this.localPort = localPort;
    this.remotePort = remotePort;
  }

  join(peer: MemorySocket): void {
    this.#peer = peer;
    setImmediate(() => this.#continueWriting());
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  resetAndDestroy(): this {
    this.#isReset = true;
    return this.destroy();
  }

  readonly ref = (): this => this;
  readonly unref = this.ref;
  readonly setNoDelay = this.ref;
  readonly setKeepAlive = this.ref;

  override _read(): void {
    this.#isReading = true;
    if (this.#inbox.length > 0) setImmediate(() => this.#deliver());
  }

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    this.#send(Buffer.concat(chunks.map(({ chunk }) => chunk)), done);
  }

  override _final(done: () => void): void {
    this.#send(null, done);
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    const peer = this.#peer;
    // The kernel resets a connection that is closed with unread data.
    if (peer !== undefined && (this.#isReset || this.#inboxBytes > 0)) peer.#reset();
    else if (peer !== undefined && !this.writableFinished) peer.#arrive(null);
    setImmediate(done, error);
  }

  #send(bytes: Buffer | null, done: () => void): void {
    const peer = this.#peer;
    if (peer === undefined) {
      this.#resumeWrite = () => this.#send(bytes, done);
      return;
    }
    if (!peer.destroyed) peer.#arrive(bytes);
    else if (bytes !== null) this.#reset();
    if (peer.#inboxBytes > bufferBytes) this.#resumeWrite = done;
    else done();
  }

  #arrive(bytes: Buffer | null): void {
    this.#inboxBytes += bytes?.length ?? 0;
    if (this.#inbox.push(bytes) === 1) setImmediate(() => this.#deliver());
  }

  #deliver(): void {
    while (this.#isReading && !this.destroyed) {
      const bytes = this.#inbox.shift();
      if (bytes === undefined) break;
      this.#inboxBytes -= bytes?.length ?? 0;
      this.bytesRead += bytes?.length ?? 0;
      this.#isReading = this.push(bytes);
    }
    if (this.#peer !== undefined && this.#inboxBytes <= bufferBytes) this.#peer.#continueWriting();
  }

  #continueWriting(): void {
    const resume = this.#resumeWrite;
    this.#resumeWrite = undefined;
    resume?.();
  }

  #reset(): void {
    setImmediate(() => this.destroy(systemError("read", "ECONNRESET")));
  }
}
