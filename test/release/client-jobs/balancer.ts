/** Balancer: passes connections round-robin to the replicas that accept them. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { onTestFinished } from "vitest";

export class Balancer {
  /** The port of a replica whose replies are lost. */
  mutedPort: number | undefined;
  readonly #ports: readonly number[];
  #connectionCount = 0;

  constructor(ports: readonly number[]) {
    this.#ports = ports;
  }

  /** Resolves with the URL for clients. */
  async listen(): Promise<string> {
    const server = createServer((client) => {
      const first = this.#connectionCount++ % this.#ports.length;
      client.on("error", () => {});
      void this.#forward(client, [...this.#ports.slice(first), ...this.#ports.slice(0, first)]);
    });
    onTestFinished(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    return `ws://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  async #forward(client: Socket, ports: readonly number[]): Promise<void> {
    for (const port of ports) {
      const replica = connect(port, "127.0.0.1").on("error", () => {});
      try {
        await once(replica, "connect");
      } catch {
        continue;
      }
      replica.on("data", (bytes) => {
        if (port !== this.mutedPort) client.write(bytes);
      });
      replica.on("close", () => client.destroySoon());
      client.on("close", () => replica.destroy()).pipe(replica);
      return;
    }
    client.destroy();
  }
}
