/** The programs of each library. All validate rows with zod, before sending and after receiving. */
import { once } from "node:events";
import { createServer } from "node:http";
import { connect as connectNats } from "@nats-io/transport-node";
import { pack, unpack } from "msgpackr";
import { bytesCodec, Neuron, Plexus, Question } from "plexo";
import { connect } from "plexo/client";
import { ClientServer } from "plexo/client/server";
import { jsonCodec } from "plexo/json";
import { msgpackCodec } from "plexo/msgpack";
import { Server } from "socket.io";
import { io } from "socket.io-client";
import * as z from "zod";

const schema = z.array(z.object({ tank: z.string(), celsius: z.number() }));
export type Row = z.infer<typeof schema>[number];

interface End {
  sendBytes?(bytes: Uint8Array): unknown;
  sendRows?(rows: Row[]): unknown;
  ask?(rows: Row[]): Promise<unknown>;
}

const typesOf = (name: string): { bytes: Neuron<Uint8Array>; rows: Neuron<Row[]> } => ({
  bytes: new Neuron(name, "dev.bench", bytesCodec),
  rows: new Neuron(name, "dev.bench", msgpackCodec(schema)),
});
const [down, up] = [typesOf("Down"), typesOf("Up")];
const Echo = new Question(
  new Neuron("Echo", "dev.bench", jsonCodec(schema)),
  new Neuron("Echoed", "dev.bench", jsonCodec(schema)),
);

interface Emitter {
  on(event: string, listener: (bytes: Uint8Array) => void): unknown;
  emit(event: string, bytes: Uint8Array): unknown;
}

function endOf(socket: () => Emitter | undefined): End {
  return {
    sendBytes: (bytes) => socket()?.emit("bytes", bytes),
    sendRows: (rows) => socket()?.emit("rows", pack(schema.parse(rows))),
  };
}

function listen(socket: Emitter, received: () => void): void {
  socket.on("bytes", received);
  socket.on("rows", (bytes) => schema.parse(unpack(bytes)) && received());
}

export const roles: Record<string, (address: string, received: () => void) => Promise<End>> = {
  async "plexo server"(port, received) {
    const [plexus, server] = [new Plexus(), createServer().listen(Number(port), "127.0.0.1")];
    void new ClientServer(plexus, { server });
    plexus.react(up.bytes, received);
    plexus.react(up.rows, received);
    plexus.answer(Echo, (rows) => rows);
    await once(server, "listening");
    return {
      sendBytes: (bytes) => plexus.transmit(down.bytes, bytes),
      sendRows: (rows) => plexus.transmit(down.rows, rows),
    };
  },
  async "plexo client"(port, received) {
    const client = connect(`ws://127.0.0.1:${port}`);
    await client.react(down.bytes, received).ready;
    await client.react(down.rows, received).ready;
    return {
      sendBytes: (bytes) => client.transmit(up.bytes, bytes),
      sendRows: (rows) => client.transmit(up.rows, rows),
      ask: (rows) => client.ask(Echo, rows),
    };
  },
  async "Socket.IO server"(port, received) {
    const server = createServer().listen(Number(port), "127.0.0.1");
    let last: Emitter | undefined;
    new Server(server, { maxHttpBufferSize: 2 ** 21 }).on("connection", (socket) => {
      listen((last = socket), received);
      socket.on("echo", (rows: unknown, reply: (rows: Row[]) => void) =>
        reply(schema.parse(schema.parse(rows))),
      );
    });
    await once(server, "listening");
    return endOf(() => last);
  },
  async "Socket.IO client"(port, received) {
    const socket = io(`ws://127.0.0.1:${port}`, { transports: ["websocket"] });
    listen(socket, received);
    await new Promise<void>((resolve) => socket.once("connect", resolve));
    const timeoutMs = 10_000;
    return {
      ...endOf(() => socket),
      ask: async (rows) =>
        schema.parse(await socket.timeout(timeoutMs).emitWithAck("echo", schema.parse(rows))),
    };
  },
  async "plexo subscriber"(url, received) {
    await (await Plexus.open(url)).react(up.bytes, received).ready;
    return {};
  },
  async "nats.js subscriber"(url, received) {
    const connection = await connectNats({ servers: url });
    connection.subscribe("image", { callback: received });
    await connection.flush();
    return {};
  },
};
