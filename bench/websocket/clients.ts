/** The client of each rival, for pages and for Node. */
import { Plexus } from "plexo";
import { type Client, connect } from "plexo/client";
import { WebSocketGanglion } from "plexo/websocket";
import { io } from "socket.io-client";
import type { WebSocket } from "ws";
import { Demand, Reading, type RivalName, SetPoint, token } from "./rivals.ts";

/**
 * Connects, subscribes to readings, and waits for the set-point.
 * @returns A function that demands readings.
 */
type Connect = (url: string, receive: (value: Reading) => void) => Promise<(count: number) => void>;

async function follow(
  page: Pick<Client, "state" | "react" | "transmit">,
  receive: (value: Reading) => void,
): ReturnType<Connect> {
  const state = page.state(SetPoint);
  await Promise.all([
    page.react(Reading, receive).ready,
    new Promise((resolve) => state.on("change", resolve)),
  ]);
  return (count) => void page.transmit(Demand, count);
}

const connectClient: Connect = (url, receive) => follow(connect(url, { token }), receive);

/** @param Socket The browser's class, or that of `ws`. */
export function clients(Socket: typeof WebSocket): Record<RivalName, Connect> {
  return {
    plexo: (url, receive) =>
      follow(new Plexus({ ganglia: [new WebSocketGanglion({ url })] }), receive),
    ClientServer: connectClient,
    "plexo serve": connectClient,
    async "Socket.IO"(url, receive) {
      const socket = io(url, { transports: ["websocket"], forceNew: true });
      socket.on("reading", receive);
      await new Promise((resolve) => socket.once("set-point", resolve));
      return (count) => void socket.emit("demand", count);
    },
    async "bare ws"(url, receive) {
      const socket = new Socket(url);
      await new Promise((resolve) => socket.addEventListener("message", resolve, { once: true }));
      // "as": the server sends readings as text.
      socket.addEventListener("message", ({ data }) =>
        receive(JSON.parse(data as string) as Reading),
      );
      return (count) => socket.send(String(count));
    },
  };
}
