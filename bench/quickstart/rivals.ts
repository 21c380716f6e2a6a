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
  publisher(port: number): Promise<Send>;
  subscriber(port: number, arrived: (reading: Reading) => void): Promise<unknown>;
}

const plain = new Neuron("Temperature", "dev.brewery", jsonCodec(schema));
const kept = new Neuron("LastTemperature", "dev.brewery", jsonCodec(schema), { keep: "tank" });

export const rivals: Readonly<Record<Library, Rival>> = {
  plexo: plexo(plain),
  "plexo, kept": plexo(kept),
  "plexo, kept, with a state": {
    ...plexo(kept),
    async subscriber(port, arrived) {
      const state = (await openMesh(port)).state(kept);
      state.on("change", ({ value }) => value && arrived(value));
      await state.ready;
    },
  },
  "nats.js": {
    async publisher(port) {
      const connection = await connectNats(port);
      return (reading) => connection.publish(plain.name, encode(reading));
    },
    async subscriber(port, arrived) {
      const connection = await connectNats(port);
      connection.subscribe(plain.name, {
        callback: (_error, message) => arrived(decode(message.string())),
      });
      await connection.flush();
    },
  },
  // A line for each message, and one write for each event-loop tick.
  "bare node:net": {
    async publisher(port) {
      const socket = await connectBare(port);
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
    subscriber: (port, arrived) =>
      listenBare(port, (socket) => {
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
    async publisher(port) {
      const plexus = await openMesh(port);
      await plexus.ready(neuron);
      return (reading) => plexus.transmit(neuron, reading);
    },
    subscriber: async (port, arrived) => (await openMesh(port)).react(neuron, arrived).ready,
  };
}

function openMesh(port: number): Promise<Plexus> {
  return Plexus.open(`mesh://bench${port}?interface=127.0.0.1&port=0`);
}

async function connectNats(port: number) {
  const { connect } = await import("@nats-io/transport-node");
  return await connect({ servers: `127.0.0.1:${port}` });
}

function encode(reading: Reading): string {
  return JSON.stringify(schema.parse(reading));
}

function decode(text: string): Reading {
  return schema.parse(JSON.parse(text));
}
