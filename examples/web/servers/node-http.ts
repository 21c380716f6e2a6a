// Serves plexo at /plexo on a server of node:http. Argument: a port.
import { once } from "node:events";
import { createServer } from "node:http";
import process from "node:process";
import { Plexus } from "plexo";
import { WebSocketServerGanglion } from "plexo/websocket/server";
import { Temperature } from "./types.ts";

const server = createServer((_, response) => response.end("the brewery"));
const pages = new WebSocketServerGanglion({ server, path: "/plexo" });
const plexus = new Plexus({ ganglia: [pages] });
await plexus.transmit(Temperature, { tank: "A", celsius: 11.4 });

await once(server.listen(Number(process.argv[2] ?? 8080), "127.0.0.1"), "listening");
const stopped = once(process, "SIGINT");
console.log(pages.url);

await stopped;
// The plexus closes first, because the HTTP server waits for the WebSocket connections.
await plexus.close();
server.close();
