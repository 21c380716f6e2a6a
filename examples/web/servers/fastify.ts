// Serves plexo at /plexo beside a Fastify app. Argument: a port.
import { once } from "node:events";
import process from "node:process";
import Fastify from "fastify";
import { Plexus } from "plexo";
import { WebSocketServerGanglion } from "plexo/websocket/server";
import { Temperature } from "./types.ts";

const app = Fastify();
app.get("/", () => "the brewery");

// Hooks do not see WebSocket upgrades: check logins in the option `authorize`.
const pages = new WebSocketServerGanglion({ server: app.server, path: "/plexo" });
const plexus = new Plexus({ ganglia: [pages] });
await plexus.transmit(Temperature, { tank: "A", celsius: 11.4 });
// `onClose` would be too late: it runs after the HTTP server, which waits for the WebSockets.
app.addHook("preClose", () => plexus.close());

await app.listen({ port: Number(process.argv[2] ?? 8080), host: "127.0.0.1" });
const stopped = once(process, "SIGINT");
console.log(pages.url);

await stopped;
await app.close();
