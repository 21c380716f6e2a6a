/** UDP in memory, without losses: the part of `node:dgram` that plexo and the tests use. */
import { Buffer } from "node:buffer";
import { EventEmitter } from "node:events";

const host = "127.0.0.1";
const anyHost = "0.0.0.0";

export class MemoryUdp {
  /** Carries a multicast packet from one interface to another. */
  carry = (_from: string, _to: string, deliver: () => void): void => deliver();
  readonly sockets = new Set<MemoryDatagramSocket>();
  nextPort = 50_000;

  readonly createSocket = (): MemoryDatagramSocket => new MemoryDatagramSocket(this);
}

class MemoryDatagramSocket extends EventEmitter {
  readonly #udp: MemoryUdp;
  readonly #groups = new Set<string>();
  #address = anyHost;
  #port = 0;
  #interface = host;

  constructor(udp: MemoryUdp) {
    super();
    this.#udp = udp;
  }

  bind(given: number | { address?: string; port?: number }, bound?: () => void): this {
    const { address = anyHost, port } = typeof given === "number" ? { port: given } : given;
    this.#address = address;
    this.#port = port || this.#udp.nextPort++;
    this.#udp.sockets.add(this);
    if (bound !== undefined) this.once("listening", bound);
    setImmediate(() => this.emit("listening"));
    return this;
  }

  address(): object {
    return { address: this.#address, family: "IPv4", port: this.#port };
  }

  setMulticastInterface(address: string): void {
    this.#interface = address;
  }

  addMembership(group: string, address = host): void {
    this.#interface = address;
    this.#groups.add(group);
  }

  send(bytes: Uint8Array, port: number, address: string, sent: (error: null) => void): void {
    const copy = Buffer.from(bytes);
    const from = { address: host, family: "IPv4", port: this.#port, size: copy.length };
    const receivers = [...this.#udp.sockets].filter((each) => each.#accepts(address, port));
    setImmediate(() => {
      sent(null);
      for (const each of receivers) {
        const deliver = (): void => {
          if (this.#udp.sockets.has(each)) each.emit("message", Buffer.from(copy), from);
        };
        if (address === host || each.#interface === this.#interface) deliver();
        else this.#udp.carry(this.#interface, each.#interface, deliver);
      }
    });
  }

  close(closed?: () => void): this {
    this.#udp.sockets.delete(this);
    if (closed !== undefined) this.once("close", closed);
    setImmediate(() => this.emit("close"));
    return this;
  }

  readonly ref = (): this => this;
  readonly unref = this.ref;
  readonly setMulticastLoopback = this.ref;
  readonly setBroadcast = this.ref;
  readonly setMulticastTTL = this.ref;
  readonly setRecvBufferSize = this.ref;

  #accepts(address: string, port: number): boolean {
    if (port !== this.#port || ![address, anyHost].includes(this.#address)) return false;
    return address === host || this.#groups.has(address);
  }
}
