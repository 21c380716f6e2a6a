/** `node replica.js NAME NATS_ADDRESS ORIGIN`: one server of the dashboard. It prints its port. */
import { createServer } from "node:http";
import process from "node:process";
import { Plexus } from "plexo";
import { ClientServer } from "plexo/client/server";
import { NatsGanglion } from "plexo/nats";
import { Alarm, customers, SetTarget, Temperature, tanksOf, WhoAmI } from "./types.js";

/** @param {string} user A customer or a tank, whose name is also its token. */
function permissionsOf(user) {
  const isCustomer = customers.includes(user);
  const keys = isCustomer ? tanksOf(user) : [user];
  const readings = [Temperature, Alarm].map((type) => ({ type, keys }));
  const commands = { type: SetTarget, keys };
  return isCustomer
    ? { user, receive: readings, send: [commands, WhoAmI] }
    : { user, name: user, send: readings, answer: [commands] };
}

const [name, address, origin] = process.argv.slice(2);
const plexus = new Plexus({ name, ganglia: [new NatsGanglion({ servers: [address] })] });
const server = createServer();
const clients = new ClientServer(plexus, {
  server,
  path: "/",
  origins: [origin],
  types: [Temperature, Alarm, SetTarget],
  authorize: (_request, token) => permissionsOf(token),
});
await plexus.answer(WhoAmI, (_, call) => `${String(clients.userOf(call))} at ${name}`).ready;
server.listen(0, "127.0.0.1", () => console.log(`${server.address().port}`));
