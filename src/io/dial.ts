/**
 * One attempt to connect: to a socket path, or to all addresses of a host name (Happy Eyeballs).
 *
 * Node's own address selection aborts each attempt but the last after 250 ms, so a distant host
 * cannot be reached by name. Here, as in RFC 8305, an attempt continues while the next one starts.
 */
import { connect, isIP, type Socket } from "node:net";
import type { StreamAddress, TcpAddress } from "./address.ts";
import { Alarm } from "./alarm.ts";
import type { Clock } from "./clock.ts";
import type { LookUp } from "./host-resolver.ts";

/** RFC 8305, section 5: the recommended delay between two attempts. */
const staggerMs = 250;

export interface DialOptions {
  readonly clock: Clock;
  readonly addressesOf: LookUp;
  /** Receives the socket, which was created with `allowHalfOpen`. */
  readonly connected: (socket: Socket) => void;
  /** All addresses have failed. Neither callback runs before the constructor has returned. */
  readonly failed: (cause: unknown) => void;
}

export class Dial {
  readonly #options: DialOptions;
  /** Begins the next attempt. */
  readonly #alarm: Alarm;
  /** The addresses not tried yet; undefined while the name is being resolved. */
  #untried: StreamAddress[] | undefined;
  readonly #connecting = new Set<Socket>();
  readonly #causes: unknown[] = [];
  #referenced = true;
  #isOver = false;

  constructor(address: StreamAddress, options: DialOptions) {
    this.#options = options;
    this.#alarm = new Alarm(options.clock, () => this.#tryNext());
    if (address.path !== undefined || isIP(address.host) !== 0) {
      this.#untried = [address];
      this.#tryNext();
    } else {
      void this.#lookUp(address);
    }
  }

  /** True while the name is being resolved. */
  get isLookingUp(): boolean {
    return this.#untried === undefined;
  }

  /** Aborts all attempts without calling a callback. */
  abort(): void {
    this.#isOver = true;
    this.#alarm.set(undefined);
    for (const socket of this.#connecting) socket.destroy();
  }

  ref(): void {
    this.#referenced = true;
    this.#alarm.ref();
    for (const socket of this.#connecting) socket.ref();
  }

  unref(): void {
    this.#referenced = false;
    this.#alarm.unref();
    for (const socket of this.#connecting) socket.unref();
  }

  async #lookUp({ host, port }: TcpAddress): Promise<void> {
    try {
      const addresses = await this.#options.addressesOf(host);
      this.#untried = addresses.map((each) => ({ host: each, port }));
    } catch (cause) {
      this.#untried = [];
      this.#causes.push(cause);
    }
    this.#tryNext();
  }

  #tryNext(): void {
    if (this.#isOver) return;
    const address = this.#untried?.shift();
    if (address !== undefined) this.#try(address);
    else if (this.#connecting.size === 0) this.#fail();
  }

  #try(address: StreamAddress): void {
    const socket = connect({ ...address, allowHalfOpen: true });
    this.#connecting.add(socket);
    if (!this.#referenced) socket.unref();
    const noteCause = (cause: Error): void => void this.#causes.push(cause);
    const closed = (): void => {
      this.#connecting.delete(socket);
      this.#tryNext();
    };
    socket.on("error", noteCause);
    socket.on("close", closed);
    socket.on("connect", () => {
      if (isConnectedToItself(socket)) {
        // Reset, because an orderly close would keep the port in use for some time.
        socket.resetAndDestroy();
        noteCause(new SelfConnection());
        return;
      }
      socket.off("error", noteCause);
      socket.off("close", closed);
      this.#connecting.delete(socket);
      this.abort();
      this.#options.connected(socket);
    });
    const isLast = this.#untried?.length === 0;
    this.#alarm.set(isLast ? undefined : this.#options.clock.nowMs() + staggerMs);
  }

  #fail(): void {
    this.abort();
    const [first] = this.#causes;
    this.#options.failed(this.#causes.length > 1 ? new AggregateError(this.#causes) : first);
  }
}

/**
 * A connecting socket gets an ephemeral port. If nothing listens at a local target port, the socket
 * may get that very port, and TCP connects it to itself (simultaneous open: RFC 9293, 3.5).
 */
export function isConnectedToItself(socket: Socket): boolean {
  const { localPort, remotePort, localAddress, remoteAddress } = socket;
  return localPort !== undefined && localPort === remotePort && localAddress === remoteAddress;
}

/** Stands for the error that the system would have returned with a different local port. */
class SelfConnection extends Error {
  readonly code = "ECONNREFUSED";

  constructor() {
    super("nobody listens there: the socket had connected to itself");
  }
}
