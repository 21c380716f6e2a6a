/** The bucket of the tests' stream, as a plexus uses it and as other NATS clients see it. */
import { type KV, Kvm } from "@nats-io/kv";
import { connect as connectBare } from "@nats-io/transport-node";
import { onTestFinished } from "vitest";
import type { BucketStore } from "../../../src/brokers/nats/bucket/store.ts";
import type { NatsOptions, NatsStreamOptions } from "../../../src/brokers/nats/index.ts";
import { Impulse } from "../../../src/core/impulse.ts";
import { Origin } from "../../../src/core/impulse-id.ts";
import type { NatsServer } from "../../support/nats-server.ts";
import { join, streamName } from "./brewery.ts";
import type { Client } from "./server.ts";

export const bucketName = `plexo_${streamName}`;
export const topic = "dev.brewery.SetPoint.text";

export interface Watched {
  readonly values: Map<string, string>;
  /** Each call of the watcher: `KEY=TEXT`, or `-KEY` for a deletion. */
  readonly calls: string[];
  readonly ready: Promise<boolean>;
  close(): void;
}

/** Calls the store of a ganglion as a plexus does. */
export class StoreClient {
  readonly ganglion: Client["ganglion"];
  readonly store: BucketStore;
  readonly #incidents: Client["incidents"];
  readonly #origin = new Origin();
  #count = 0;

  constructor({ ganglion, incidents }: Client) {
    this.ganglion = ganglion;
    this.#incidents = incidents;
    // "as": a plexus gets this protected member when the ganglion joins it.
    this.store = (ganglion as unknown as { plexusTalk: { store: BucketStore } }).plexusTalk.store;
  }

  static async open(
    server: Pick<NatsServer, "address">,
    options: NatsOptions = {},
    stream: Omit<NatsStreamOptions, "name"> = {},
  ): Promise<StoreClient> {
    return new StoreClient(await join(server, stream, options));
  }

  /** The messages of all incidents but lost connections, each after its kind. */
  get failures(): string[] {
    const failures = this.#incidents.filter(({ kind }) => kind !== "connection-lost");
    return failures.map(({ kind, message }) => `${kind}: ${message}`);
  }

  impulseOf(text: string, key?: string): Impulse {
    const label = this.#origin.label(this.#count++);
    return Impulse.ofBytes(topic, new TextEncoder().encode(text), undefined, label, { key });
  }

  put(key: string, text: string): Promise<void> {
    return this.store.put(topic, key, this.impulseOf(text));
  }

  delete(key: string): Promise<void> {
    return this.store.delete(topic, key);
  }

  watch(): Watched {
    const values = new Map<string, string>();
    const calls: string[] = [];
    const watch = this.store.watch(topic, {
      stored(key, { bytes }) {
        values.set(key, new TextDecoder().decode(bytes));
        calls.push(`${key}=${values.get(key)}`);
      },
      deleted(key) {
        values.delete(key);
        calls.push(`-${key}`);
      },
    });
    return { values, calls, ready: watch.ready, close: () => watch.close() };
  }

  /** What a new watch has when it is ready. */
  async read(): Promise<Record<string, string>> {
    const watched = this.watch();
    await watched.ready;
    watched.close();
    return Object.fromEntries(watched.values);
  }
}

/** Opens the bucket with the official client; creates it if `history` is given. */
export async function officialBucket(server: NatsServer, history?: number): Promise<KV> {
  const bare = await connectBare({ servers: server.address });
  onTestFinished(() => bare.close());
  const buckets = new Kvm(bare);
  return await (history ? buckets.create(bucketName, { history }) : buckets.open(bucketName));
}
