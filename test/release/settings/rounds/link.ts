/** A connection on loopback that the operator can break. */
import { Relay } from "../../../support/relay.ts";

export class Link {
  readonly name: string;
  readonly #relay: Relay;
  #port: number;
  #isCut = false;

  private constructor(name: string, relay: Relay, port: number) {
    this.name = name;
    this.#relay = relay;
    this.#port = port;
    this.restore();
  }

  static async open(name: string, port: number): Promise<Link> {
    return new Link(name, await Relay.open(), port);
  }

  /** `HOST:PORT`. */
  get address(): string {
    return `127.0.0.1:${this.#relay.address.port}`;
  }

  /** Sends new connections to another port, as a load balancer does. */
  redirect(port: number): void {
    this.#port = port;
    if (!this.#isCut) this.restore();
  }

  /** Both peers stay connected, but what they send is lost at the next `cut`. */
  stall(): void {
    this.#relay.stall();
  }

  /** Breaks the open connections, and refuses new ones. */
  cut(): void {
    this.#isCut = true;
    this.#relay.target = undefined;
    this.#relay.cut();
  }

  restore(): void {
    this.#isCut = false;
    this.#relay.target = { host: "127.0.0.1", port: this.#port };
  }

  close(): void {
    this.#relay.close();
  }
}
