/** A web server without a file store, as the manual describes it. `POST /ID` stores an order. */
import { createServer } from "node:http";
import process from "node:process";
import { Plexus } from "plexo";
import { ClientServer } from "plexo/client/server";
import { Order, settingTypes } from "./types.ts";

const [url, port] = process.argv.slice(2);
const site = await Plexus.open(`${url}&stream=SITE`);
const shop = await Plexus.open(`${url}&stream=SHOP`);

const server = createServer((request, response) => {
  const id = Number(request.url?.slice(1));
  shop.transmit(Order, { id }, { confirm: true, idempotencyKey: `${id}` }).then(
    () => response.end(),
    () => response.writeHead(503).end(),
  );
});
void new ClientServer(site, { server, types: settingTypes });
await Promise.all(settingTypes.map((type) => site.state(type).ready));
server.listen(Number(port), "127.0.0.1", () => console.log("ready"));

process.once("SIGTERM", () => {
  server.close();
  void Promise.allSettled([site.close(), shop.close()]).then(() => server.closeAllConnections());
});
