/** The libraries that the benchmark of durable values compares. Each is imported when it is used. */
import type { Reading } from "../kept/reading.ts";
import type { KeptRival, Place } from "../kept/rival.ts";

export interface DurableJob extends Place {
  /**
   * `writer`: measures `updates` confirmed writes. `opener`: measures the time to become a writer.
   * `reader`: measures the time until it has all keys.
   */
  readonly role: "writer" | "opener" | "reader";
  /** The directory of plexo's store. */
  readonly directory: string;
  readonly keys: number;
  readonly updates: number;
}

interface Writer {
  /** Resolves when the value is confirmed. */
  readonly put: (reading: Reading) => Promise<unknown>;
  readonly close: () => Promise<unknown>;
}

export interface DurableRival {
  write(job: DurableJob): Promise<Writer>;
  /** Resolves when this process has all values as objects. */
  read(job: DurableJob): Promise<Pick<Writer, "close">>;
}

export const inFlight = 1_000;

export const rivals = {
  async plexo(): Promise<DurableRival> {
    const { Plexus } = await import("plexo");
    const { fileStore } = await import("plexo/store");
    const { readingNeuron } = await import("../kept/plexo.ts");
    const open = ({ directory, keys }: DurableJob) =>
      new Plexus({ store: fileStore(directory), kept: { keysMax: keys, bytesMax: 2 ** 26 } });
    return {
      async write(job) {
        const [plexus, neuron] = [open(job), readingNeuron(job.name, true)];
        return { put: (reading) => plexus.transmit(neuron, reading), close: () => plexus.close() };
      },
      async read(job) {
        const plexus = open(job);
        const state = plexus.state(readingNeuron(job.name, true));
        await state.ready;
        const { length } = [...state.entries()];
        if (length !== job.keys) throw new Error(`restored ${length} of ${job.keys} keys`);
        return plexus;
      },
    };
  },

  async mosquitto(): Promise<DurableRival> {
    const { connectAsync } = await import("mqtt");
    const { mqtt } = await import("../kept/mqtt.ts");
    return {
      async write({ port, name }) {
        const client = await connectAsync(`mqtt://127.0.0.1:${port}`);
        const options = { retain: true, qos: 1 } as const;
        return {
          put: (reading) =>
            client.publishAsync(`${name}/${reading.tank}`, JSON.stringify(reading), options),
          close: () => client.endAsync(),
        };
      },
      read: (job) => readFromServer(mqtt, job),
    };
  },

  async "NATS bucket"(): Promise<DurableRival> {
    const { Kvm } = await import("@nats-io/kv");
    const { connect } = await import("@nats-io/transport-node");
    const { natsBucket } = await import("../kept/nats-bucket.ts");
    return {
      async write({ port, name }) {
        const connection = await connect({ servers: `127.0.0.1:${port}` });
        const bucket = await new Kvm(connection).create(name);
        return {
          put: (reading) => bucket.put(reading.tank, JSON.stringify(reading)),
          close: () => connection.close(),
        };
      },
      read: (job) => readFromServer(natsBucket, job),
    };
  },
};

function readFromServer(rival: KeptRival, job: DurableJob): Promise<Pick<Writer, "close">> {
  const client = rival.join(job);
  return new Promise((resolve) => {
    let count = 0;
    client.follow(() => {
      count += 1;
      if (count === job.keys) resolve(client);
    });
  });
}
