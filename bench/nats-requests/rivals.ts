/** A requester and a responder for each library. Both validate all that they send and receive. */
import { connect, createInbox } from "@nats-io/transport-node";
import { Neuron, Plexus, Question } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";
import type { Job } from "./job.ts";

const schema = z.object({ tank: z.string(), bottles: z.number(), note: z.string() });
type Stock = z.infer<typeof schema>;

export interface Requester {
  readonly ask: (stock: Stock) => Promise<Stock>;
  /** Requests a part for each bottle, and returns the number of parts received. */
  readonly stream: (stock: Stock) => Promise<number>;
}

interface Rival {
  responder(url: string): Promise<void>;
  requester(url: string): Promise<Requester>;
}

const neuronOf = (name: string): Neuron<Stock> => new Neuron(name, "dev.bench", jsonCodec(schema));
const Count = new Question(neuronOf("Count"), neuronOf("Counted"));
const List = new Question(neuronOf("List"), neuronOf("Listed"));
const timeoutMs = 60_000;

export const rivals: Readonly<Record<Job["library"], Rival>> = {
  plexo: {
    async responder(url) {
      const plexus = await Plexus.open(url);
      await plexus.answer(Count, (stock) => stock).ready;
      await plexus.answer(List, partsOf).ready;
    },
    async requester(url) {
      const plexus = await Plexus.open(url);
      return {
        ask: (stock) => plexus.ask(Count, stock, { timeoutMs }),
        async stream(stock) {
          let count = 0;
          for await (const { value } of plexus.askAll(List, stock, { timeoutMs }))
            if (value !== undefined) count += 1;
          return count;
        },
      };
    },
  },
  // An empty message ends a stream. Unlike plexo's streams, these have no flow control.
  "nats.js": {
    async responder(url) {
      const connection = await connect({ servers: url });
      connection.subscribe("count", {
        callback: (_error, message) => void message.respond(encode(decode(message.string()))),
      });
      const lists = connection.subscribe("list");
      void (async () => {
        for await (const message of lists) {
          for await (const part of partsOf(decode(message.string()))) message.respond(encode(part));
          message.respond();
        }
      })();
      await connection.flush();
    },
    async requester(url) {
      const connection = await connect({ servers: url });
      return {
        async ask(stock) {
          const reply = await connection.request("count", encode(stock), { timeout: timeoutMs });
          return decode(reply.string());
        },
        async stream(stock) {
          const reply = createInbox();
          const parts = connection.subscribe(reply);
          connection.publish("list", encode(stock), { reply });
          let count = 0;
          for await (const part of parts) {
            if (part.data.length === 0) break;
            decode(part.string());
            count += 1;
          }
          return count;
        },
      };
    },
  },
};

async function* partsOf(stock: Stock): AsyncGenerator<Stock> {
  for (let bottles = 0; bottles < stock.bottles; bottles++) yield { ...stock, bottles };
}

function encode(stock: Stock): string {
  return JSON.stringify(schema.parse(stock));
}

function decode(text: string): Stock {
  return schema.parse(JSON.parse(text));
}
