/** A UDP socket for multicast, on an address that several processes on a host may bind. */
import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { parseIp } from "../protocol/ip.ts";
import { TransportError } from "../util/errors.ts";
import { hostInterfaces, scopeOf } from "./host-interfaces.ts";
import type { InterfaceFilter } from "./interface-filter.ts";
import type { MulticastInterface } from "./multicast-interface.ts";
import { explainSystemError, hasErrorCode } from "./system-error.ts";

/**
 * The kernel's receive buffer, which holds datagrams while the process is busy. The system may
 * allow less.
 */
const receiveBufferBytes = 4 * 1024 * 1024;

/** The most sends that may be pending. Further datagrams are dropped and reported. */
const sendsMax = 4_096;

/**
 * Deno reorders concurrent sends, usually sending the last one first. It also reads each datagram
 * into memory as large as the receive buffer.
 */
const isDeno = "Deno" in globalThis;

export interface DatagramSocketOptions {
  readonly via: MulticastInterface;
  /** The address to bind: a multicast group, or the interface's address. */
  readonly address: string;
  /** 0 lets the system choose an unused port. */
  readonly port: number;
  /** A multicast group to join. */
  readonly group?: string;
  /** If given, datagrams that arrived on another interface are ignored. */
  readonly networks?: InterfaceFilter;
  /** The multicast TTL: how many routers a packet may pass, plus one. */
  readonly hops?: number;
  readonly receive?: (bytes: Uint8Array, from: Uint8Array) => void;
  /** The system refused to send or to receive. */
  readonly failed: (error: TransportError) => void;
}

export class DatagramSocket {
  readonly #socket: Socket;
  readonly #options: DatagramSocketOptions;
  readonly #scope: string;
  #pendingCount = 0;
  /** Only in Deno: resolves when all datagrams so far have been sent. */
  #sent: Promise<void> | undefined;
  #fromText = "";
  #from: Uint8Array = new Uint8Array(4);
  #isClosed = false;

  /** @throws {TransportError} if the address cannot be bound, or the group not joined. */
  static async open(options: DatagramSocketOptions): Promise<DatagramSocket> {
    const { name } = options.via;
    const scope = scopeOf(name, hostInterfaces().get(name) ?? []);
    const isShared = options.port !== 0;
    const socket = createSocket({
      type: options.via.family === "IPv4" ? "udp4" : "udp6",
      // With port 0, reuse would let the system choose a port that another such socket has bound.
      reuseAddr: isShared,
      ...(canReusePort && isShared ? { reusePort: true } : {}),
      // All addresses are numeric, so skip the DNS lookup and the event-loop tick that it takes.
      lookup: (hostname, _options, callback) => {
        callback(null, hostname, options.via.family === "IPv4" ? 4 : 6);
      },
    });
    try {
      await bindSocket(socket, scope, options);
      configure(socket, scope, options);
    } catch (cause) {
      socket.close();
      throw openError(options, cause);
    }
    return new DatagramSocket(socket, scope, options);
  }

  private constructor(socket: Socket, scope: string, options: DatagramSocketOptions) {
    this.#socket = socket;
    this.#scope = scope;
    this.#options = options;
    socket.on("error", (cause) => {
      options.failed(
        new TransportError(`UDP socket of ${describeSocket(options)}: ${cause.message}`, { cause }),
      );
    });
    const { receive } = options;
    if (receive === undefined) return;
    socket.on("message", (bytes, remote) => {
      const from = this.#addressOf(remote);
      // The cached text is the same address, and a lookup need not hash it again.
      if (options.networks?.ignores(this.#fromText) === true) return;
      receive(isDeno ? new Uint8Array(bytes) : bytes, from);
    });
  }

  /** The bound port. */
  get port(): number {
    return this.#socket.address().port;
  }

  /** @param address Must be numeric. */
  send(bytes: Uint8Array, address: string, port: number): void {
    if (this.#isClosed) return;
    if (this.#pendingCount >= sendsMax) {
      this.#fail(address, `${sendsMax} datagrams are already waiting to be sent`);
      return;
    }
    this.#pendingCount += 1;
    if (isDeno) {
      const send = (): Promise<void> =>
        new Promise((resolve) => this.#send(bytes, address, port, resolve));
      this.#sent = this.#sent?.then(send) ?? send();
    } else this.#send(bytes, address, port);
  }

  #send(bytes: Uint8Array, address: string, port: number, done?: () => void): void {
    this.#socket.send(bytes, port, scoped(address, this.#scope), (cause) => {
      this.#pendingCount -= 1;
      if (cause !== null && cause !== undefined && !this.#isClosed) {
        this.#fail(address, explainSystemError("send", cause).text, cause);
      }
      done?.();
    });
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    if (this.#sent !== undefined) await this.#sent;
    await new Promise<void>((resolve) => {
      this.#socket.close(() => resolve());
    });
  }

  ref(): void {
    this.#socket.ref();
  }

  unref(): void {
    this.#socket.unref();
  }

  #fail(group: string, why: string, cause?: NodeJS.ErrnoException): void {
    const { name } = this.#options.via;
    this.#options.failed(
      new TransportError(`cannot send to ${group} by ${name}: ${why}`, {
        cause,
        details: { group, interface: name, code: cause?.code },
      }),
    );
  }

  /**
   * The sender's address as bytes. Cached, because consecutive datagrams mostly come from one sender.
   */
  #addressOf({ address }: RemoteInfo): Uint8Array {
    if (address !== this.#fromText) {
      this.#fromText = address;
      this.#from = parseIp(address.split("%")[0] ?? "") ?? new Uint8Array(4);
    }
    return this.#from;
  }
}

/**
 * Whether Node has the option `reusePort` for UDP, which came with 22.12 and 23.1. On systems without
 * it the option is an error, and `reuseAddr` is enough for several programs to share a port.
 */
export function hasReusePort(nodeVersion: string, platform: string): boolean {
  if (!["linux", "freebsd", "dragonfly"].includes(platform)) return false;
  const [major = 0, minor = 0] = nodeVersion.split(".").map(Number);
  return major > 23 || (major === 23 && minor >= 1) || (major === 22 && minor >= 12);
}

export const canReusePort: boolean = hasReusePort(process.versions.node, process.platform);

function bindSocket(
  socket: Socket,
  scope: string,
  { address, port }: DatagramSocketOptions,
): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once("error", reject);
    socket.bind({ address: scoped(address, scope), port, exclusive: true }, () => {
      socket.off("error", reject);
      resolve();
    });
  });
}

function configure(
  socket: Socket,
  scope: string,
  { via, group, hops }: DatagramSocketOptions,
): void {
  const by = via.family === "IPv4" ? via.address : `::%${scope}`;
  if (group !== undefined) {
    socket.addMembership(group, by);
    growReceiveBuffer(socket);
  }
  if (hops === undefined) return;
  socket.setMulticastInterface(by);
  socket.setMulticastTTL(hops);
  socket.setMulticastLoopback(true);
}

/** Ignores errors: the largest buffer that the system allows will do. */
function growReceiveBuffer(socket: Socket): void {
  if (isDeno) return;
  try {
    socket.setRecvBufferSize(receiveBufferBytes);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_SOCKET_BUFFER_SIZE") throw error;
  }
}

/** Adds the interface to a link-local address, which has no meaning without it. */
function scoped(address: string, scope: string): string {
  return /^(?:fe[89ab]|ff[0-9a-f][12]:)/i.test(address) ? `${address}%${scope}` : address;
}

function openError(options: DatagramSocketOptions, cause: unknown): TransportError {
  const { via, group } = options;
  const why = hasErrorCode(cause, "EADDRINUSE")
    ? portInUseText
    : explainSystemError("join", cause).text;
  return new TransportError(`cannot open UDP ${describeSocket(options)}: ${why}`, {
    cause,
    details: { group, interface: via.name, code: (cause as NodeJS.ErrnoException).code },
  });
}

const portInUseText =
  canReusePort || process.platform !== "linux"
    ? "another program or user has exclusive use of this port; stop it or use another port"
    : `another program has exclusive use of this port, or shares it by SO_REUSEPORT, as libzmq does, which Node ${process.versions.node} cannot; stop it, use another port, or Node 22.12 or newer`;

function describeSocket({ address, port, via, group }: DatagramSocketOptions): string {
  const at = address.includes(":") ? `[${address}]:${port}` : `${address}:${port}`;
  return group === undefined || group === address
    ? `${at} on ${via.name}`
    : `${at} for ${group} on ${via.name}`;
}
