/** A TCP proxy on loopback between pages and their server, which counts bytes and can fail. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { onTestFinished } from "vitest";

export class Cable {
  /** The port on 127.0.0.1 to which new connections are forwarded. */
  targetPort = 0;
  bytesToPages = 0;
  bytesToServer = 0;
  /** How many connections pages have opened or tried to open. */
  attempts = 0;
  readonly #server = createServer({ noDelay: true }, (near) => this.#accept(near));
  readonly #sockets = new Set<Socket>();
  #state: "whole" | "cut" | "black hole" = "whole";

  /** Opens a cable, which closes when the test ends. */
  static async open(): Promise<Cable> {
    const cable = new Cable();
    await once(cable.#server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => {
      cable.cut();
      cable.#server.close();
    });
    return cable;
  }

  /** The port that pages connect to. */
  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Resets all connections, and new ones too. */
  cut(): void {
    this.#state = "cut";
    for (const socket of this.#sockets) socket.resetAndDestroy();
  }

  /** Discards all bytes. Neither peer learns of that, nor that the other has closed. */
  blackHole(): void {
    this.#state = "black hole";
  }

  /** Forwards new connections again. Those that have lost bytes are reset. */
  restore(): void {
    if (this.#state === "black hole") this.cut();
    this.#state = "whole";
  }

  #accept(near: Socket): void {
    this.attempts += 1;
    this.#track(near);
    if (this.#state === "cut") near.resetAndDestroy();
    else if (this.#state === "black hole") near.resume();
    else {
      const far = connect({ host: "127.0.0.1", port: this.targetPort, noDelay: true });
      this.#track(far);
      this.#forward(near, far, "bytesToServer");
      this.#forward(far, near, "bytesToPages");
    }
  }

  #track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("error", () => {});
    socket.on("close", () => this.#sockets.delete(socket));
  }

  #forward(from: Socket, to: Socket, counter: "bytesToPages" | "bytesToServer"): void {
    from.on("data", (chunk) => {
      if (this.#state !== "whole") return;
      this[counter] += chunk.length;
      if (!to.write(chunk)) from.pause();
    });
    to.on("drain", () => from.resume());
    from.on("close", () => {
      if (this.#state !== "black hole") to.end();
    });
  }
}
