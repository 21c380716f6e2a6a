/** Prepares each new connection for use, and retries while the server is not ready. */
import { BackOff } from "../../io/back-off.ts";
import type { DataPlane } from "./data-plane.ts";
import type { NatsLink, NatsLinkOptions } from "./link.ts";
import { loadNats } from "./load-library.ts";
import { classifyError } from "./server-errors.ts";

/** What the setup needs from its ganglion. */
export interface ConnectionSetupOwner {
  isClosing(): boolean;
  /** The link is connected, and the data plane is ready. */
  usable(): void;
  /** Reports a failure that no caller can catch. */
  failed(what: string, cause: unknown): void;
}

export class ConnectionSetup {
  readonly #link: NatsLink;
  readonly #dataPlane: DataPlane;
  readonly #owner: ConnectionSetupOwner;
  readonly #waitsForServer: boolean;
  readonly #backOff: BackOff;
  /** These two settle `open` once it is clear whether the connection is usable. */
  #resolveUsable = (): void => {};
  #rejectUsable = (_cause: unknown): void => {};
  #isOpen = false;
  /** Counts attempts to set up a connection. Only the result of the latest attempt is used. */
  #attemptCount = 0;

  constructor(
    options: NatsLinkOptions,
    link: NatsLink,
    dataPlane: DataPlane,
    owner: ConnectionSetupOwner,
  ) {
    this.#link = link;
    this.#dataPlane = dataPlane;
    this.#owner = owner;
    this.#waitsForServer = options.waitForServer;
    this.#backOff = new BackOff(options);
  }

  /** True once a connection has been usable. */
  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Opens the link. Resolves when the first connection is usable. */
  async open(): Promise<void> {
    const library = loadNats();
    const usable = new Promise<void>((resolve, reject) => {
      this.#resolveUsable = resolve;
      this.#rejectUsable = reject;
    });
    await Promise.all([this.#link.open(library), usable]);
  }

  /** Rejects `open`, unless it has settled. */
  abort(cause: unknown): void {
    this.#rejectUsable(cause);
  }

  /** Call it after each connect and reconnect of the link. */
  async connected(): Promise<void> {
    const { connection } = this.#link;
    if (connection === undefined) return;
    this.#attemptCount += 1;
    const attempt = this.#attemptCount;
    try {
      await this.#dataPlane.connected(connection);
    } catch (cause) {
      if (attempt === this.#attemptCount) await this.#retryLater(cause);
      return;
    }
    if (attempt !== this.#attemptCount) return;
    this.#backOff.worked(Number.POSITIVE_INFINITY);
    this.#isOpen = true;
    this.#resolveUsable();
    if (this.#link.isConnected) this.#owner.usable();
  }

  /** Retries after a pause if the connection is not usable yet. Otherwise opening fails. */
  async #retryLater(cause: unknown): Promise<void> {
    // JetStream may start later than its server.
    const mayRecover = this.#waitsForServer && classifyError(cause).isTransient;
    if (this.#owner.isClosing() || !(this.#isOpen || mayRecover)) {
      this.#rejectUsable(cause);
      return;
    }
    // If disconnected, the next connection starts its own attempt.
    if (!this.#link.isConnected) return;
    this.#owner.failed("the connection is not usable yet", cause);
    const attempt = this.#attemptCount;
    await this.#link.pause(this.#backOff.next());
    if (attempt === this.#attemptCount && this.#link.isConnected) void this.connected();
  }
}
