/** Site: a NATS cluster of three, to which a test deploys workers. nats.js reads their results. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import type { JetStreamManager } from "@nats-io/jetstream";
import { Namespace, Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { NatsGanglion, type NatsOptions, type NatsStreamOptions } from "plexo/nats";
import { onTestFinished } from "vitest";
import * as z from "zod";
import { manage } from "../../services/nats/brewery.ts";
import { startServer } from "../../services/nats/server.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { NatsCluster } from "../../support/nats-cluster.ts";
import type { NatsServer } from "../../support/nats-server.ts";

/** One version of a worker's code. */
interface Build {
  readonly name: string;
  /** Names of types in the namespace `shop`, or patterns. Each is ready before the next begins. */
  readonly subscriptions: readonly string[];
  /** A type whose jobs it takes as a worker of another service, through a second transport. */
  readonly adopts?: { readonly type: string; readonly service: string };
  readonly lingerMs?: number;
  readonly stream?: Partial<NatsStreamOptions>;
  readonly concurrency?: number;
  /** The payment methods in its schema. */
  readonly methods?: readonly string[];
  /** The payment method whose jobs fail permanently. */
  readonly declines?: string;
  /** Jobs up to this id end at once without a result. */
  readonly skipsUpTo?: number;
}

interface Worker {
  readonly incidents: string[];
  stop(): Promise<unknown>;
  retryDeadLetters(): void;
}

interface Result {
  readonly id: number;
  readonly worker: string;
  readonly handler: string;
  readonly attempt: number;
}

const workerPath = fileURLToPath(new URL("worker.js", import.meta.url));
const batchCount = 200;

export class Site {
  readonly manager: JetStreamManager;
  /** While this file exists, jobs with the method `bank` fail. */
  readonly outagePath: string;
  readonly #addresses: string[];
  readonly #results: Result[] = [];
  #readSequence = 0;
  #lastId = 0;

  private constructor(servers: readonly NatsServer[], manager: JetStreamManager) {
    this.manager = manager;
    this.outagePath = servers[0].path("outage");
    this.#addresses = servers.map(({ address }) => address);
  }

  static async open(): Promise<Site> {
    const servers: NatsServer[] = [];
    await NatsCluster.start(async (options) => {
      const server = await startServer(options);
      servers.push(server);
      return server;
    });
    return new Site(servers, await manage(servers[0].address));
  }

  async deploy(build: Build): Promise<Worker> {
    const options = this.optionsOf({ service: "billing", ...build.stream });
    const argument = JSON.stringify({ build, options, outagePath: this.outagePath });
    const child = fork(workerPath, [argument], { execArgv: [] });
    endWithUs(child);
    onTestFinished(() => void child.kill("SIGKILL"));
    const incidents: string[] = [];
    const ended = once(child, "exit");
    await new Promise((resolve, reject) => {
      child.on("message", ({ incident }: { incident?: string }) => {
        if (incident === undefined) resolve(undefined);
        else incidents.push(incident);
      });
      void ended.then(() => reject(new Error(`${build.name} has ended: ${incidents.join()}`)));
    });
    const stop = () => {
      child.kill("SIGTERM");
      return ended;
    };
    return { incidents, stop, retryDeadLetters: () => void child.send("retry") };
  }

  /** Stores jobs through an API whose schema has the method. Resolves with their ids, which ascend. */
  async store(type: string, count: number, method = "card", durationMs = 0): Promise<number[]> {
    const Job = z.object({
      id: z.number(),
      durationMs: z.number(),
      method: z.enum(["card", "bank", method]),
    });
    const neuron = new Neuron(type, new Namespace("shop"), jsonCodec(Job));
    const ids = Array.from({ length: count }, () => ++this.#lastId);
    const api = new Plexus({ ganglia: [new NatsGanglion(this.optionsOf({}))] });
    const confirm = (id: number) =>
      api.transmit(neuron, { id, method, durationMs }, { confirm: true, timeoutMs: 60_000 });
    try {
      for (let from = 0; from < count; from += batchCount) {
        await Promise.all(ids.slice(from, from + batchCount).map(confirm));
      }
    } finally {
      await api.close();
    }
    return ids;
  }

  /** The sorted ids of the stream's results. A job that has run twice appears twice. */
  async done(isWanted: (result: Result) => boolean = () => true): Promise<number[]> {
    const subject = "ledger.Result.json";
    const missingCount = (await this.countOf(subject)) - this.#results.length;
    if (missingCount > 0) {
      const start = { filter_subjects: subject, opt_start_seq: this.#readSequence + 1 };
      const consumer = await this.manager.jetstream().consumers.get("SHOP", start);
      for await (const message of await consumer.fetch({ max_messages: missingCount })) {
        this.#results.push(message.json());
        this.#readSequence = message.seq;
      }
      await consumer.delete();
    }
    const ids = this.#results.filter(isWanted).map(({ id }) => id);
    return ids.sort((one, other) => one - other);
  }

  async consumerOf(type: string, service = "billing") {
    const all = await this.manager.consumers.list("SHOP").next();
    return all.find(({ name }) => name.startsWith(`${service}_shop_${type}`));
  }

  async countOf(subject: string): Promise<number> {
    const { state } = await this.manager.streams.info("SHOP", { subjects_filter: subject });
    return state.subjects?.[subject] ?? 0;
  }

  optionsOf(stream: Partial<NatsStreamOptions>): NatsOptions {
    const servers = this.#addresses;
    return { servers, waitForServer: true, stream: { name: "SHOP", replicas: 3, ...stream } };
  }
}
