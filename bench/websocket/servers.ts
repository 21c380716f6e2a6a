/** The server of each rival. It has a set-point for new clients, and sends readings to all on demand. */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { Plexus } from "plexo";
import { ClientServer } from "plexo/client/server";
import { PairGanglion } from "plexo/pair";
import { WebSocketServerGanglion } from "plexo/websocket/server";
import { Server as SocketIoServer } from "socket.io";
import { WebSocketServer } from "ws";
import { freePort } from "../../test/support/free-port.ts";
import {
  Demand,
  Reading,
  type RivalName,
  reading,
  SetPoint,
  Temperature,
  token,
} from "./rivals.ts";

async function publishOnDemand(plexus: Plexus): Promise<void> {
  await plexus.transmit(SetPoint, reading(0));
  plexus.react(Demand, (count) => {
    for (let index = 0; index < count; index++) void plexus.transmit(Reading, reading(index));
  });
}

/** The program behind `plexo serve`. @returns The URL for the command. */
async function startProgram(): Promise<string> {
  const bind = { host: "127.0.0.1", port: await freePort() };
  const pair = new PairGanglion({ bind });
  const plexus = new Plexus({ ganglia: [pair] });
  // A pair gets all messages, and reports those without a subscriber.
  plexus.react(Temperature, () => {});
  await Promise.all([publishOnDemand(plexus), pair.opened]);
  return `pair://${bind.host}:${bind.port}`;
}

const servers: Record<
  Exclude<RivalName, "plexo serve">,
  (server: Server, origin: string) => unknown
> = {
  async plexo(server, origin) {
    const pages = new WebSocketServerGanglion({ server, path: "/", origins: [origin] });
    await publishOnDemand(new Plexus({ ganglia: [pages] }));
  },
  async ClientServer(server, origin) {
    const plexus = new Plexus();
    await publishOnDemand(plexus);
    return new ClientServer(plexus, { server, path: "/", origins: [origin], token });
  },
  "Socket.IO"(server) {
    const io = new SocketIoServer(server, { transports: ["websocket"], serveClient: false });
    io.on("connection", (socket) => {
      socket.emit("set-point", reading(0));
      socket.on("temperature", (value: Reading) => io.to(value.tank).emit("temperature", value));
      socket.on("follow", (tanks: string[], confirm: () => void) => {
        void socket.join(tanks);
        confirm();
      });
      socket.on("demand", (count: number) => {
        for (let index = 0; index < count; index++) io.emit("reading", reading(index));
      });
    });
  },
  "bare ws"(server) {
    const sockets = new WebSocketServer({ server });
    sockets.on("connection", (socket) => {
      socket.send(JSON.stringify(reading(0)));
      socket.on("message", (data: Buffer) => {
        const count = Number(data.toString());
        for (let index = 0; index < count; index++) {
          const text = JSON.stringify(reading(index));
          for (const client of sockets.clients) client.send(text);
        }
      });
    });
  },
};

/** Starts a server for the pages of `origin`, which runs until the process ends. @returns Its URL. */
export async function startServer(name: RivalName, origin: string): Promise<string> {
  if (name === "plexo serve") return await startProgram();
  const server = createServer();
  await once(server.listen({ host: "127.0.0.1", port: 0, backlog: 2_000 }), "listening");
  await servers[name](server, origin);
  // "as": it listens on a port.
  return `ws://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}
