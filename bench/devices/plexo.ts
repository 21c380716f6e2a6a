import { Namespace, Neuron, openGanglion, Plexus, Question } from "plexo";
import { connect } from "plexo/client";
import { ClientServer } from "plexo/client/server";
import { jsonCodec } from "plexo/json";
import { token } from "../websocket/rivals.ts";
import { type Rival, readingSchema, requestTimeoutMs } from "./rival.ts";

const space = new Namespace("dev.bench");
const codec = jsonCodec(readingSchema);
const Measured = new Neuron("Measured", space, codec, { keep: "id" });
const Adjust = new Question(
  new Neuron("Adjust", space, codec),
  new Neuron("Adjusted", space, codec),
  { key: "id" },
);

/** The restart disconnects every client, which is no news. */
function connectQuietly(port: number, name: string): ReturnType<typeof connect> {
  const client = connect(`ws://127.0.0.1:${port}/`, { token, name });
  client.on("incident", () => {});
  return client;
}

async function join(url: string): Promise<Plexus> {
  return new Plexus({ ganglia: [await openGanglion(url)] });
}

export const plexo: Rival = {
  async serve(server, { networkUrl }) {
    return new ClientServer(await join(networkUrl), { server, path: "/", token });
  },

  connectDevice(id, { port }) {
    const client = connectQuietly(port, id);
    client.answer(Adjust, (request) => request, { keys: [id] });
    return {
      publish: (reading) => void client.transmit(Measured, reading),
      close: () => void client.close(),
    };
  },

  async connectRequester({ networkUrl }) {
    const requester = await join(networkUrl);
    return (request) => requester.ask(Adjust, request, { timeoutMs: requestTimeoutMs });
  },

  async follow(kind, { port, networkUrl }, changed) {
    const reader = kind === "page" ? connectQuietly(port, kind) : await join(networkUrl);
    const state = reader.state(Measured);
    state.on("change", ({ key }) => changed(key, state.entry(key)?.isStale === false));
    await state.ready;
    return (request) => reader.ask(Adjust, request, { timeoutMs: requestTimeoutMs });
  },
};
