// Serves plexo at /plexo beside an Express app. Argument: a port.
import { once } from "node:events";
import process from "node:process";
import express from "express";
import { Plexus } from "plexo";
import { WebSocketServerGanglion } from "plexo/websocket/server";
import { Temperature } from "./types.ts";

const app = express();
app.get("/", (_, response) => void response.send("the brewery"));
const server = app.listen(Number(process.argv[2] ?? 8080), "127.0.0.1");
await once(server, "listening");

// Middleware does not see WebSocket upgrades: check logins in the option `authorize`.
const pages = new WebSocketServerGanglion({ server, path: "/plexo" });
const plexus = new Plexus({ ganglia: [pages] });
await plexus.transmit(Temperature, { tank: "A", celsius: 11.4 });
const stopped = once(process, "SIGINT");
console.log(pages.url);

await stopped;
// The plexus closes first, because the HTTP server waits for the WebSocket connections.
await plexus.close();
server.close();
