/** The server of each rival. It has a set-point for new clients, and sends readings to all on demand. */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { Plexus } from "plexo";
import { WebSocketServerGanglion } from "plexo/websocket/server";
import { Server as SocketIoServer } from "socket.io";
import { WebSocketServer } from "ws";
import { Demand, Reading, type RivalName, reading, SetPoint } from "./rivals.ts";

const servers: Record<RivalName, (server: Server, origin: string) => void | Promise<void>> = {
  async plexo(server, origin) {
    const pages = new WebSocketServerGanglion({ server, path: "/", origins: [origin] });
    const plexus = new Plexus({ ganglia: [pages] });
    await plexus.transmit(SetPoint, reading(0));
    plexus.react(Demand, (count) => {
      for (let index = 0; index < count; index++) void plexus.transmit(Reading, reading(index));
    });
  },
  "Socket.IO"(server) {
    const io = new SocketIoServer(server, { transports: ["websocket"], serveClient: false });
    io.on("connection", (socket) => {
      socket.emit("set-point", reading(0));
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
  const server = createServer();
  await once(server.listen({ host: "127.0.0.1", port: 0, backlog: 2_000 }), "listening");
  await servers[name](server, origin);
  // "as": it listens on a port.
  return `ws://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}
