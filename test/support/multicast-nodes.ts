/** MulticastNodes: the multicast nodes of one test, on the loopback interface with their own port. */
import { onTestFinished } from "vitest";
import type { Incident } from "../../src/core/incident.ts";
import { MulticastGanglion, type MulticastOptions } from "../../src/ganglion/multicast/index.ts";
import { until } from "../../src/testing/until.ts";
import { freePort } from "./free-port.ts";

export class MulticastNodes {
  readonly port: number;
  readonly #open: MulticastGanglion[] = [];

  static async create(): Promise<MulticastNodes> {
    return new MulticastNodes(await freePort());
  }

  private constructor(port: number) {
    this.port = port;
    onTestFinished(async () => {
      await Promise.all(this.#open.map((node) => node.close({ lingerMs: 0 })));
    });
  }

  /** Creates a node that may not be open yet. */
  make(options: MulticastOptions = {}): MulticastGanglion {
    const usual = { port: this.port, interface: "127.0.0.1", graceMs: 50 };
    const node = new MulticastGanglion({ ...usual, ...options });
    this.#open.push(node);
    return node;
  }

  /** Resolves with a node that is open. */
  async open(options: MulticastOptions = {}): Promise<MulticastGanglion> {
    const node = this.make(options);
    await node.opened;
    return node;
  }

  /** Resolves when each node hears all others. */
  async meet(...nodes: readonly MulticastGanglion[]): Promise<void> {
    await until("each hears all others", () =>
      nodes.every(
        ({ peers }) => peers.length === nodes.length - 1 && peers.every(({ voter }) => voter),
      ),
    );
  }
}

/** Collects the incidents of a node from now on. */
export function incidentsAt(node: MulticastGanglion): Incident[] {
  const incidents: Incident[] = [];
  node.on("incident", (incident) => incidents.push(incident));
  return incidents;
}
