// Serves plexo at /plexo beside an Express app. Argument: a port.
import { once } from "node:events";
import process from "node:process";
import express from "express";
import { Plexus } from "plexo";
import { ClientServer } from "plexo/client/server";
import { Temperature } from "./types.ts";

const [port = "8080"] = process.argv.slice(2);
const plexus = new Plexus();
const app = express();
app.get("/", (_, response) => void response.send("the brewery"));
const server = app.listen(Number(port), "127.0.0.1");
await once(server, "listening");

// Middleware does not see WebSocket upgrades: check logins in the option `authorize`.
void new ClientServer(plexus, { server, path: "/plexo" });
await plexus.transmit(Temperature, { tank: "A", celsius: 11.4 });
const stopped = once(process, "SIGINT");
console.log(`ws://127.0.0.1:${port}/plexo`);

await stopped;
// The plexus closes first, because the HTTP server waits for the WebSocket connections.
await plexus.close();
server.close();
