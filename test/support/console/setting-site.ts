/** A server with stored set-points, and later versions of their type. */
import { randomUUID } from "node:crypto";
import { Neuron } from "plexo";
import { connect } from "plexo/client";
import { jsonCodec } from "plexo/json";
import { onTestFinished } from "vitest";
import * as z from "zod";
import { makeFolder, startServe } from "./running-serve.ts";

const setPointWith = (fields: z.ZodRawShape) =>
  new Neuron("SetPoint", "dev.brewery", jsonCodec(z.object({ tank: z.string(), ...fields })), {
    keep: "tank",
    durable: true,
  }) as Neuron;
const degrees = (unit: string) => z.number().meta({ unit });
export const Original = setPointWith({ target: degrees("°C") });
export const WithBatch = setPointWith({ target: degrees("°C"), batch: z.string() });
export const WithFallback = setPointWith({ target: degrees("°C"), mode: z.string().catch("auto") });
export const WithAnyTarget = setPointWith({ target: z.unknown().meta({ unit: "°C" }) });
export const WithProfile = setPointWith({ target: z.array(z.number()).meta({ unit: "°C" }) });
export const InFahrenheit = setPointWith({ target: degrees("°F") });
export const topic = Original.name;

type Served = Awaited<ReturnType<typeof startServe>>;

export async function follow({ socketUrl, token }: Served, name: string, neuron: Neuron) {
  const client = connect(socketUrl, { token, name });
  client.on("incident", () => {});
  onTestFinished(() => client.close());
  const state = client.state(neuron, { keys: ["A"] });
  await state.ready;
  return { client, state };
}

/** A server with the set-points of the tanks A and B, whose writer has gone. */
export async function startSite() {
  const url = `mesh://${randomUUID().slice(0, 8)}?interface=127.0.0.1`;
  const served = await startServe([url, "--store", makeFolder()("store")]);
  const { client } = await follow(served, "writer", Original);
  for (const tank of "AB") await client.transmit(Original, { tank, target: 12 });
  await client.close();
  const rows = async () => {
    const { cards } = await served.call("overview", { search: "", limit: 10, selected: [] });
    return cards.flatMap((card) => card.rows);
  };
  return {
    url,
    served,
    rows,
    warnings: async () => (await rows()).flatMap((row) => row.warning ?? []),
    post: (value: object) => served.json(`/topics/${topic}`, value),
    why: async () =>
      (await served.call("why", { topic })).map(({ state, text }) => `${state}: ${text}`),
  };
}
