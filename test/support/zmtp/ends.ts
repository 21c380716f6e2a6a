/** Opens the ends of real connections for a test, and closes all of them at once. */
import type { Publisher, Socket, Subscriber, XSubscriber } from "zeromq";
import { formatAddress, type StreamAddress } from "../../../src/io/address.ts";
import { Connector, type ConnectorOptions } from "../../../src/io/connector.ts";
import { type Listener, listen } from "../../../src/io/listener.ts";
import { turn } from "../../../src/testing/until.ts";
import { needs } from "../platform.ts";
import { SocketFolder } from "../socket-folder.ts";
import { type Accepted, Owner } from "./endpoints.ts";
import { Mailbox } from "./mailbox.ts";

const anyPort: StreamAddress = { host: "127.0.0.1", port: 0 };
const prompt = { retryMinMs: 20, retryMaxMs: 20 };

export class Ends {
  readonly #owner = new Owner();
  readonly #opened: (() => void)[] = [];
  #folder: SocketFolder | undefined;

  /** An unused path. */
  newPath(): StreamAddress {
    needs("Unix-domain sockets");
    this.#folder ??= new SocketFolder();
    return this.#folder.at(`${this.#folder.names.length}.sock`);
  }

  /** Closes a libzmq socket together with the other ends. */
  keep<S extends Socket>(socket: S): S {
    this.#opened.push(() => socket.close());
    return socket;
  }

  async listening(options: ConnectorOptions, address = anyPort): Promise<Listener> {
    const listener = await listen(address, options, this.#owner);
    this.#opened.push(() => void listener.close());
    return listener;
  }

  connecting(address: StreamAddress, options: ConnectorOptions): void {
    const connector = new Connector(address, { ...prompt, ...options }, this.#owner);
    this.#opened.push(() => connector.close());
  }

  /** The next connection of plexo, which is in its handshake. */
  async next(): Promise<Accepted> {
    const end = await this.#owner.accepted.take();
    this.#opened.push(() => end.connection.destroy());
    return end;
  }

  /** The next connection that completes its handshake. Attempts that are too early do not. */
  async nextInTraffic(): Promise<Accepted> {
    for (;;) {
      const end = await this.next();
      if ((await end.events.take()).startsWith("ready ")) return end;
    }
  }

  close(): void {
    for (const close of this.#opened.splice(0).reverse()) close();
    this.#folder?.remove();
  }
}

/** The places where ends can connect, with a name for each. */
export const places: readonly (readonly [string, (ends: Ends) => StreamAddress])[] = [
  ["over TCP", () => anyPort],
  ["at a path", (ends) => ends.newPath()],
];

/** Binds a libzmq socket. @returns Its address, with the port that the system has chosen. */
export async function bound(socket: Socket, address = anyPort): Promise<StreamAddress> {
  await socket.bind(endpointOf(address));
  if (address.path !== undefined) return address;
  return { host: address.host, port: Number(socket.lastEndpoint?.split(":").at(-1)) };
}

/** Connects a libzmq socket. */
export function connect(socket: Socket, address: StreamAddress): void {
  socket.connect(endpointOf(address));
}

/**
 * Sends a message until it has arrived: a PUB drops all before it knows a subscription, and does not tell
 * when it does. One in each turn, so that none is half sent in the end: libzmq 4.3.5 may abort the process
 * if its socket is closed then (session_base.cpp, `clean_pipes`).
 */
export async function publishUntil(
  pub: Publisher,
  frames: string[],
  hasArrived: () => boolean,
): Promise<void> {
  while (!hasArrived()) {
    await pub.send(frames);
    await turn();
  }
}

/** Collects the messages of a libzmq socket, with their frames as text. */
export function received(socket: Subscriber | XSubscriber): Mailbox<string[]> {
  const messages = new Mailbox<string[]>();
  const take = async (): Promise<void> => {
    // Always waits for messages: until then, a bound SUB does not send its subscriptions.
    for await (const frames of socket) {
      messages.put(frames.map((frame) => frame.toString("latin1")));
    }
  };
  void take();
  return messages;
}

/** The address in the form of libzmq. */
function endpointOf(address: StreamAddress): string {
  return `${address.path === undefined ? "tcp" : "ipc"}://${formatAddress(address)}`;
}
