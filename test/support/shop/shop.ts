/** Shop: an API and two stages of workers, each with two replicas, on a NATS cluster of three. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { jetstream } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import { expect, onTestFinished } from "vitest";
import { startServer } from "../../services/nats/server.ts";
import { endWithUs } from "../end-with-us.ts";
import { NatsCluster } from "../nats-cluster.ts";
import type { NatsServer } from "../nats-server.ts";

export const attemptsMax = 3;
export const stages = ["billing", "shipping"] as const;

export interface Program {
  readonly role: string;
  readonly child: ChildProcess;
  readonly ended: Promise<unknown>;
  readonly incidents: { kind: string; message: string }[];
  /** The order on which its handler hangs. */
  hung?: number;
}

export class Shop {
  readonly programs: Program[] = [];
  readonly servers: NatsServer[] = [];
  readonly confirmed = new Set<number>();
  /** By subject, the orders of the messages in the stream, as another client reads them. */
  readonly #stored = new Map<string, number[]>();
  readonly #ackWaitMs: number;
  #readSequence = 0;

  private constructor(ackWaitMs: number) {
    this.#ackWaitMs = ackWaitMs;
  }

  static async open(ackWaitMs: number): Promise<Shop> {
    const shop = new Shop(ackWaitMs);
    await NatsCluster.start(async (options) => {
      const server = await startServer(options);
      shop.servers.push(server);
      return server;
    });
    await shop.start("billing", 1);
    await Promise.all([
      shop.start("billing", 20),
      shop.start("shipping", 5),
      shop.start("shipping", 20),
      shop.start("api-confirm"),
      shop.start("api-flush"),
    ]);
    return shop;
  }

  async start(role: string, concurrency = 1): Promise<Program> {
    const limits = { ackWaitMs: this.#ackWaitMs, attemptsMax, retryDelaysMs: [50] };
    const stream = { name: "SHOP", replicas: 3, ...limits };
    const options = {
      role,
      concurrency,
      stream,
      servers: this.#addresses,
      runsPath: this.#runsPath,
    };
    const path = fileURLToPath(new URL("program.js", import.meta.url));
    const child = fork(path, [JSON.stringify(options)], { execArgv: [] });
    endWithUs(child);
    onTestFinished(() => void child.kill("SIGKILL"));
    const program: Program = { role, child, ended: once(child, "exit"), incidents: [] };
    await new Promise((resolve, reject) => {
      child.on("message", ({ isUp, incident, hung, confirmed = [] }) => {
        if (isUp) resolve(undefined);
        if (incident) program.incidents.push(incident);
        program.hung ??= hung;
        for (const id of confirmed) this.confirmed.add(id);
      });
      void program.ended.then(() => reject(new Error(`${role} has ended before it was up`)));
    });
    this.programs.push(program);
    return program;
  }

  async end(program: Program, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    this.programs.splice(this.programs.indexOf(program), 1);
    program.child.kill(signal);
    await program.ended;
  }

  /** Gives each API half of the orders, and repeats those that it does not confirm, as a customer would. */
  async order(ids: readonly number[]): Promise<void> {
    const apis = this.programs.filter(({ role }) => role.startsWith("api"));
    await Promise.all(
      apis.map(async ({ child }, index) => {
        let orders = ids.filter((id) => id % apis.length === index);
        while (orders.length > 0) {
          child.send({ orders: orders.slice(0, 200) });
          for (let reply = {}; !("confirmed" in reply); ) [reply] = await once(child, "message");
          orders = orders.filter((id) => !this.confirmed.has(id));
        }
      }),
    );
  }

  /** The orders of the stream's messages with this subject, as of the last `unfinished`. */
  stored(subject: string): readonly number[] {
    return this.#stored.get(subject) ?? [];
  }

  /** Reads the stream. Resolves with the confirmed orders that have neither a shipment nor a dead letter. */
  async unfinished(): Promise<number[]> {
    await this.#readStream();
    const ends = [
      "shop.Shipment.json",
      "dead-letter.SHOP.shop.Order.json",
      "dead-letter.SHOP.shop.Invoice.json",
    ];
    const finished = new Set(ends.flatMap((subject) => this.stored(subject)));
    return [...this.confirmed].filter((id) => !finished.has(id));
  }

  async untilFinished(allowed: () => readonly number[] = () => []): Promise<void> {
    const missing = async () => (await this.unfinished()).filter((id) => !allowed().includes(id));
    // oxlint-disable-next-line vitest/no-standalone-expect -- The scenarios call it.
    await expect.poll(missing, { interval: 500 }).toEqual([]);
  }

  /** By stage and order, the attempt of each run. */
  runs(): Map<string, number[]> {
    const runs = new Map<string, number[]>();
    for (const line of readFileSync(this.#runsPath, "utf8").trim().split("\n")) {
      const [stage, id, attempt] = line.split(" ");
      runs.set(`${stage} ${id}`, [...(runs.get(`${stage} ${id}`) ?? []), Number(attempt)]);
    }
    return runs;
  }

  async #readStream(): Promise<void> {
    const connection = await connect({ servers: this.#addresses });
    try {
      const start = { opt_start_seq: this.#readSequence + 1 };
      const consumer = await jetstream(connection).consumers.get("SHOP", start);
      for await (const message of await consumer.fetch({ max_messages: 100_000, expires: 1_000 })) {
        if (!this.#stored.has(message.subject)) this.#stored.set(message.subject, []);
        this.#stored.get(message.subject)?.push(message.json<{ id: number }>().id);
        this.#readSequence = message.seq;
        if (message.info.pending === 0) break;
      }
    } finally {
      await connection.close();
    }
  }

  get #addresses(): string[] {
    return this.servers.map(({ address }) => address);
  }

  get #runsPath(): string {
    return this.servers[0].path("runs.txt");
  }
}
