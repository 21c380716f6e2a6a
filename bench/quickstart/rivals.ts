/** A publisher and a subscriber for each library. All validate at both peers, and send the same JSON. */
import { Neuron, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";
import { connectBare, listenBare } from "../wire/bare-net.ts";
import type { Library } from "./job.ts";

const schema = z.object({ tank: z.string(), celsius: z.number() });
type Reading = z.infer<typeof schema>;

/** Returns a promise if the publisher may have to wait. */
export type Send = (reading: Reading) => unknown;

interface Rival {
  publisher(url: string, subscriberCount: number): Promise<Send>;
  subscriber(url: string, arrived: (reading: Reading) => void): Promise<unknown>;
}

const plain = new Neuron("Temperature", "dev.brewery", jsonCodec(schema));
const kept = new Neuron("LastTemperature", "dev.brewery", jsonCodec(schema), { keep: "tank" });

export const rivals: Readonly<Record<Library, Rival>> = {
  plexo: plexo(plain),
  "plexo, kept": plexo(kept),
  "plexo, kept, with a state": {
    ...plexo(kept),
    async subscriber(url, arrived) {
      const state = (await Plexus.open(url)).state(kept);
      state.on("change", ({ value }) => value && arrived(value));
      await state.ready;
    },
  },
  "nats.js": {
    async publisher(url) {
      const connection = await connectNats(url);
      return (reading) => connection.publish(plain.name, encode(reading));
    },
    async subscriber(url, arrived) {
      const connection = await connectNats(url);
      connection.subscribe(plain.name, {
        callback: (_error, message) => arrived(decode(message.string())),
      });
      await connection.flush();
    },
  },
  // The publisher waits only for the last confirmation of a burst.
  "NATS key-value": {
    async publisher(url) {
      const bucket = await openBucket(url);
      return (reading) => bucket.put(reading.tank, encode(reading));
    },
    async subscriber(url, arrived) {
      const entries = await (await openBucket(url)).watch();
      const state = new Map<string, Reading>();
      void (async () => {
        for await (const entry of entries) {
          const reading = decode(entry.string());
          state.set(entry.key, reading);
          arrived(reading);
        }
      })();
    },
  },
  // A line for each message, and one write for each event-loop tick.
  "bare node:net": {
    async publisher(url) {
      const socket = await connectBare(portOf(url));
      let lines = "";
      const flush = (): void => {
        socket.write(lines);
        lines = "";
      };
      return (reading) => {
        if (lines === "") queueMicrotask(flush);
        lines += `${encode(reading)}\n`;
      };
    },
    subscriber: (url, arrived) =>
      listenBare(portOf(url), (socket) => {
        let rest = "";
        socket.setEncoding("utf8").on("data", (text: string) => {
          const lines = (rest + text).split("\n");
          rest = lines.pop() ?? "";
          for (const line of lines) arrived(decode(line));
        });
      }),
  },
};

function plexo(neuron: Neuron<Reading>): Rival {
  return {
    async publisher(url, receivers) {
      const plexus = await Plexus.open(url);
      await plexus.ready(neuron, { receivers });
      return (reading) => plexus.transmit(neuron, reading);
    },
    subscriber: async (url, arrived) => (await Plexus.open(url)).react(neuron, arrived).ready,
  };
}

function portOf(url: string): number {
  return Number(new URL(url).port);
}

/** Like a kept type, the bucket has the last value of each key, in memory. */
async function openBucket(url: string) {
  const { Kvm } = await import("@nats-io/kv");
  return await new Kvm(await connectNats(url)).create("tanks", { history: 1, storage: "memory" });
}

async function connectNats(url: string) {
  const { connect } = await import("@nats-io/transport-node");
  return await connect({ servers: url });
}

function encode(reading: Reading): string {
  return JSON.stringify(schema.parse(reading));
}

function decode(text: string): Reading {
  return schema.parse(JSON.parse(text));
}
