// Serves plexo at /plexo on a server of node:http. Argument: a port.
import { once } from "node:events";
import { createServer } from "node:http";
import process from "node:process";
import { Plexus } from "plexo";
import { ClientServer } from "plexo/client/server";
import { Temperature } from "./types.ts";

const [port = "8080"] = process.argv.slice(2);
const plexus = new Plexus();
const server = createServer((_, response) => response.end("the brewery"));
void new ClientServer(plexus, { server, path: "/plexo" });
await plexus.transmit(Temperature, { tank: "A", celsius: 11.4 });

await once(server.listen(Number(port), "127.0.0.1"), "listening");
const stopped = once(process, "SIGINT");
console.log(`ws://127.0.0.1:${port}/plexo`);

await stopped;
// The plexus closes first, because the HTTP server waits for the WebSocket connections.
await plexus.close();
server.close();
