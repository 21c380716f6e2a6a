// Serves plexo at /plexo beside a Fastify app. Argument: a port.
import { once } from "node:events";
import process from "node:process";
import Fastify from "fastify";
import { Plexus } from "plexo";
import { ClientServer } from "plexo/client/server";
import { Temperature } from "./types.ts";

const [port = "8080"] = process.argv.slice(2);
const plexus = new Plexus();
const app = Fastify();
app.get("/", () => "the brewery");

// Hooks do not see WebSocket upgrades: check logins in the option `authorize`.
void new ClientServer(plexus, { server: app.server, path: "/plexo" });
await plexus.transmit(Temperature, { tank: "A", celsius: 11.4 });
// `onClose` would be too late: it runs after the HTTP server, which waits for the WebSockets.
app.addHook("preClose", () => plexus.close());

await app.listen({ port: Number(port), host: "127.0.0.1" });
const stopped = once(process, "SIGINT");
console.log(`ws://127.0.0.1:${port}/plexo`);

await stopped;
await app.close();
