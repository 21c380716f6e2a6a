/** A user's own server, with the arguments of `plexo serve`. Its own code writes at `/code/TYPE/KEY`. */
import { createServer } from "node:http";
import process from "node:process";
import { json } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { openGanglion, Plexus } from "plexo";
import { ClientServer } from "plexo/client/server";
import { HttpGateway } from "plexo/http";
import { fileStore } from "plexo/store";
import { Limit, Setting } from "./types.js";

const text = { type: "string" };
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { port: text, store: text, types: text, "token-file": text },
});
const types = [Setting, Limit];
const plexus = new Plexus({
  name: "server",
  ganglia: [await openGanglion(positionals[0])],
  store: values.store && fileStore(values.store),
});
const server = createServer();
const clients = new ClientServer(plexus, { server, types });
const gateway = new HttpGateway(plexus, { types });

/** @param {import("node:http").IncomingMessage} request */
async function write(request) {
  const [topic, key] = request.url.split("/").slice(2);
  const type = topic === Setting.name ? Setting : Limit;
  if (request.method === "DELETE") await clients.withdraw(type, key);
  else await clients.transmit(type, await json(request));
}

server.on("request", (request, response) => {
  if (request.url === "/health") response.end();
  else if (request.url.startsWith("/code/")) {
    write(request).then(
      () => response.end(),
      (error) => response.writeHead(500).end(String(error)),
    );
  } else gateway.handle(request, response);
});
process.once("SIGTERM", () => void plexus.close().then(() => process.exit()));
await Promise.all(types.map((type) => plexus.state(type).ready));
server.listen(Number(values.port), "127.0.0.1");
