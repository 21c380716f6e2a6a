/** Accepts connections at a TCP or Unix-domain address, and passes them to an owner. */
import type { Server, Socket } from "node:net";
import { checkSessionOptions } from "../protocol/zmtp/session.ts";
import { PlexoError, TransportError } from "../util/errors.ts";
import { listenError, type StreamAddress } from "./address.ts";
import { bind, bindTcp } from "./bind.ts";
import { checkAddress } from "./check-address.ts";
import { type Clock, systemClock } from "./clock.ts";
import { Connection, type ConnectionHooks, type ConnectionOptions } from "./connection.ts";
import { ConnectionLimit } from "./connection-limit.ts";
import { type EndpointOwner, remoteOf } from "./endpoint.ts";
import { checkSocketMode, SocketFile } from "./socket-file.ts";
import { explainSystemError } from "./system-error.ts";

export interface ListenerOptions extends ConnectionOptions {
  /**
   * Maximum number of connections. A further connection evicts the oldest one that has been in its
   * handshake for a second, or is closed at once if there is none. Default: 1,024.
   */
  readonly connectionsMax?: number | undefined;
  /**
   * The file mode of a Unix-domain socket. Write permission allows connecting. Default: 0o600, the
   * owner only.
   */
  readonly socketMode?: number | undefined;
}

const connectionsMaxDefault = 1_024;
const socketModeDefault = 0o600;

/**
 * Starts to listen.
 * @throws {UsageError} (rejects) if the address or an option is out of range.
 * @throws {TransportError} (rejects) if the system refuses the address.
 */
export async function listen(
  address: StreamAddress,
  options: ListenerOptions,
  owner: EndpointOwner,
  clock: Clock = systemClock,
): Promise<Listener> {
  const wanted = checkAddress(address);
  checkListenerOptions(options);
  // Throws if a key for incoming connections is missing.
  options.mechanismAt?.(undefined);
  const connectionsMax = options.connectionsMax ?? connectionsMaxDefault;
  const limit = new ConnectionLimit(connectionsMax, clock);
  const connectionHooks: ConnectionHooks = {
    accept: (connection) => {
      limit.add(connection);
      return owner.accept(connection);
    },
    readied: (connection) => limit.markEstablished(connection),
    closed: (connection) => limit.remove(connection),
  };
  const serverHooks = {
    accepted: (socket: Socket): void => {
      const remote = remoteOf(socket, wanted);
      if (limit.makeRoom()) {
        new Connection(socket, { remote }, options, connectionHooks, clock).start();
        return;
      }
      socket.destroy();
      owner.failed(tooManyConnectionsError(remote, connectionsMax), { remote });
    },
    failed: (cause: Error) => owner.failed(systemListenError(wanted, cause)),
  };
  const servers: Server[] = [];
  try {
    if (wanted.path === undefined) {
      const { bound, first } = await bindTcp(wanted, serverHooks);
      return new Listener(bound, first);
    }
    const file = await SocketFile.take(wanted.path, {
      mode: options.socketMode ?? socketModeDefault,
      bind: async (path) => void servers.push(await bind({ path }, serverHooks)),
      clock,
    });
    return new Listener(servers, wanted, file);
  } catch (cause) {
    for (const server of servers) server.close();
    throw cause instanceof PlexoError ? cause : systemListenError(wanted, cause);
  }
}

/** @throws {UsageError} if an option is out of range. */
export function checkListenerOptions(options: ListenerOptions): void {
  checkSessionOptions(options);
  if (options.socketMode !== undefined) checkSocketMode(options.socketMode);
}

export class Listener {
  /**
   * The bound address, with the port that the system chose if the given port was 0. If several
   * addresses are bound, this is the first.
   */
  readonly address: StreamAddress;
  readonly #servers: readonly Server[];
  #file: SocketFile | undefined;

  constructor(servers: readonly Server[], address: StreamAddress, file?: SocketFile) {
    this.#servers = servers;
    this.address = address;
    this.#file = file;
  }

  /**
   * Stops accepting connections. Existing ones stay open, and belong to the owner. Resolves when
   * they have ended, too. Idempotent.
   */
  async close(): Promise<void> {
    this.#file?.remove();
    this.#file = undefined;
    await Promise.all(this.#servers.map(closed));
  }

  /** Keeps the process alive; the default, as in Node. */
  ref(): void {
    for (const server of this.#servers) server.ref();
  }

  unref(): void {
    for (const server of this.#servers) server.unref();
  }
}

function closed(server: Server): Promise<void> {
  return new Promise((resolve) => {
    // The callback gets an error if the server was closed before.
    server.close(() => resolve());
  });
}

function systemListenError(address: StreamAddress, cause: unknown): TransportError {
  return listenError(address, explainSystemError("listen", cause).text, cause);
}

function tooManyConnectionsError(remote: string, connectionsMax: number): TransportError {
  return new TransportError(
    `it was refused: there are ${connectionsMax} connections, and no more are allowed`,
    { details: { remote, connectionsMax } },
  );
}
