/**
 * Closes the TCP sockets that a client library leaks when it fails to connect, and sockets that
 * have connected to themselves.
 *
 * Node reports each socket created by `net.connect` on a diagnostics channel, and an
 * AsyncLocalStorage identifies the call that created it. Sockets that `tls.connect` creates itself
 * are not reported.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { isConnectedToItself } from "./dial.ts";

const channel = "net.client.socket";

export class SocketGuard {
  /** The sockets of the current call. */
  readonly #sockets = new Set<Socket>();
  readonly #isWithin = new AsyncLocalStorage<true>();
  #isClosed = false;

  /** Runs `connect`, and closes its sockets if it fails. Only one call may run at a time. */
  async during<T>(connect: () => Promise<T>): Promise<T> {
    const note = (message: unknown): void => {
      // "as": documented by Node.
      if (this.#isWithin.getStore()) this.#add((message as { readonly socket: Socket }).socket);
    };
    subscribe(channel, note);
    try {
      return await this.#isWithin.run(true, connect);
    } catch (cause) {
      for (const socket of this.#sockets) socket.destroy();
      throw cause;
    } finally {
      unsubscribe(channel, note);
      // While the storage is enabled, every promise in the process is slower.
      this.#isWithin.disable();
      this.#sockets.clear();
    }
  }

  #add(socket: Socket): void {
    this.#sockets.add(socket);
    // Destroy without an error, because the library has no error listener at this moment.
    socket.once("connect", () => isConnectedToItself(socket) && socket.resetAndDestroy());
    // The socket begins to connect only after this call.
    if (this.#isClosed) queueMicrotask(() => socket.destroy());
  }

  /**
   * Closes the current call's sockets, including future ones, except those that have received data.
   * A call with such a socket ends soon. If that socket were closed, the NATS client would notice
   * only at its timeout, and keep the process alive until then.
   */
  close(): void {
    this.#isClosed = true;
    for (const socket of this.#sockets) if (socket.bytesRead === 0) socket.destroy();
  }
}
