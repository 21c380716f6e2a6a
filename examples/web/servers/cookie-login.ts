// A cookie login behind a TLS proxy (nginx.conf). Arguments: a port, and the site's public origin.
// The user "ann" logs in with the password in the environment variable BREWERY_PASSWORD.
import { createHash, randomUUID, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import process from "node:process";
import express from "express";
import { Plexus } from "plexo";
import { ClientServer } from "plexo/client/server";
import { Pour, Temperature } from "./types.ts";

const [port = "8080", origin = "https://brewery.example"] = process.argv.slice(2);
const password = process.env["BREWERY_PASSWORD"];
if (!password) throw new Error("set the environment variable BREWERY_PASSWORD");

interface Login {
  readonly loginId: string;
  /** Identifies the user, so that a page keeps its queue when that user logs in again. */
  readonly id: string;
  readonly name: string;
}

const logins = new Map<string, Login>();
const loginMs = 8 * 60 * 60 * 1_000;
const cookieOptions = { httpOnly: true, secure: true, sameSite: "strict" } as const;

function loginOf({ headers }: IncomingMessage): Login | undefined {
  return logins.get(/(?:^|; )login=([\w-]+)/.exec(headers.cookie ?? "")?.[1] ?? "");
}

/** Replace this with a look-up in your user database. */
function isValid(name: unknown, given: unknown): name is string {
  const digestOf = (text: unknown): Buffer => createHash("sha256").update(String(text)).digest();
  return name === "ann" && timingSafeEqual(digestOf(given), digestOf(password));
}

function logOut(loginId: string | undefined): void {
  if (loginId === undefined || !logins.delete(loginId)) return;
  // `authorize` runs only when a client connects, so open connections must be ended here.
  for (const client of pages.clients)
    if (client.user?.loginId === loginId) client.refuse("logged out");
}

const app = express();
app.post("/login", express.json(), (request, response) => {
  const { name, password: given } = (request.body ?? {}) as Record<string, unknown>;
  if (!isValid(name, given)) return void response.sendStatus(401);
  const loginId = randomUUID();
  logins.set(loginId, { loginId, id: name, name });
  setTimeout(logOut, loginMs, loginId).unref();
  response.cookie("login", loginId, cookieOptions).sendStatus(204);
});
app.post("/logout", (request, response) => {
  logOut(loginOf(request)?.loginId);
  response.clearCookie("login", cookieOptions).sendStatus(204);
});
const server = app.listen(Number(port), "127.0.0.1");
await once(server, "listening");

const plexus = new Plexus();
const pages = new ClientServer<Login>(plexus, {
  server,
  path: "/plexo",
  origins: [origin],
  authorize: (request) => {
    const user = loginOf(request);
    return user && { user, name: user.name, receive: [Temperature], send: [Pour] };
  },
});
await plexus.transmit(Temperature, { tank: "A", celsius: 11.4 });
await plexus.answer(Pour, ({ beer }, call) => `a ${beer} for ${pages.userOf(call)?.name}`).ready;
const stopped = once(process, "SIGINT");
console.log(`ws://127.0.0.1:${port}/plexo`);

await stopped;
await plexus.close();
server.close();
