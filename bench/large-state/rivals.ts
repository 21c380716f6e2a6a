/**
 * A server and a reader for each library. Every server validates a value when it is published, and every
 * reader but that of HTTP validates it again.
 */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { Neuron, Plexus, type State } from "plexo";
import { jsonCodec } from "plexo/json";
import * as z from "zod";
import { meshUrl } from "../quickstart/cpu-time.ts";
import type { Library, Scene } from "./job.ts";

const schema = z.object({ tank: z.string(), celsius: z.number() });
export type Reading = z.infer<typeof schema>;

type Serve = (port: number) => Promise<(reading: Reading) => unknown>;
/** Called after each change, with a function that reads a key. */
type Listener = (get: (key: string) => Reading | undefined) => void;
/** Resolves when the reader has all values. */
type Open = (port: number, scene: Scene, changed: Listener) => Promise<Opened>;

interface Opened {
  readonly size: number;
  readonly close?: () => unknown;
}

const Temperature = new Neuron("Temperature", "dev.brewery", jsonCodec(schema), { keep: "tank" });
const statePath = `/state/${Temperature.name}`;

export const servers: Readonly<Record<Library, Serve>> = {
  async "plexo/client"(port) {
    const { ClientServer } = await import("plexo/client/server");
    const plexus = new Plexus();
    void new ClientServer(plexus, { server: await listen(port), path: "/" });
    return (reading) => plexus.transmit(Temperature, reading);
  },
  async "a plexus"(port) {
    const plexus = await Plexus.open(meshUrl(port));
    return (reading) => plexus.transmit(Temperature, reading);
  },
  async HttpGateway(port) {
    const { HttpGateway } = await import("plexo/http");
    const plexus = new Plexus();
    (await listen(port)).on("request", new HttpGateway(plexus, { types: [Temperature] }).handle);
    return (reading) => plexus.transmit(Temperature, reading);
  },
  async "Socket.IO"(port) {
    const { Server: SocketIoServer } = await import("socket.io");
    const io = new SocketIoServer(await listen(port), {
      transports: ["websocket"],
      serveClient: false,
    });
    const state = new Map<string, Reading>();
    io.on("connection", (socket) => socket.emit("snapshot", [...state.values()]));
    return (given) => {
      const reading = schema.parse(given);
      state.set(reading.tank, reading);
      io.emit("change", reading);
    };
  },
  // Its entries have the same members as those of the gateway.
  async Fastify(port) {
    const { fastify } = await import("fastify");
    const state = new Map<string, { readonly value: Reading; readonly sentMs: number }>();
    const [sender, senderName] = ["0123456789abcdef", "end.js 12345"];
    const app = fastify().get(statePath, () => {
      const nowMs = Date.now();
      const entries = Array.from(state, ([key, { value, sentMs }]) => {
        const ageMs = nowMs - sentMs;
        return { value, key, isStale: false, sender, senderName, ageMs, units: {} };
      });
      return { entries, isComplete: true, unreadableKeys: [] };
    });
    await app.listen({ port, host: "127.0.0.1" });
    return (given) => state.set(given.tank, { value: schema.parse(given), sentMs: Date.now() });
  },
};

export const readers: Readonly<Record<Library, Open>> = {
  async "plexo/client"(port, scene, changed) {
    const { connect } = await import("plexo/client");
    const client = connect(`ws://127.0.0.1:${port}/`);
    const size = await follow(client.state(Temperature), scene, changed);
    return { size, close: () => client.close() };
  },
  async "a plexus"(port, scene, changed) {
    const plexus = await Plexus.open(meshUrl(port));
    const size = await follow(plexus.state(Temperature), scene, changed);
    return { size, close: () => plexus.close() };
  },
  async "Socket.IO"(port, _scene, changed) {
    const { io } = await import("socket.io-client");
    const socket = io(`ws://127.0.0.1:${port}/`, { transports: ["websocket"], forceNew: true });
    const state = new Map<string, Reading>();
    const put = (given: unknown): void => {
      const reading = schema.parse(given);
      state.set(reading.tank, reading);
    };
    socket.on("change", (given: unknown) => {
      put(given);
      changed((key) => state.get(key));
    });
    const snapshot = await new Promise<unknown[]>((resolve) => socket.once("snapshot", resolve));
    for (const given of snapshot) put(given);
    return { size: state.size, close: () => socket.close() };
  },
  HttpGateway: fetchState,
  Fastify: fetchState,
};

/** Reads a state as React does with `useSyncExternalStore`. @returns The number of keys. */
async function follow(state: State<Reading>, scene: Scene, changed: Listener): Promise<number> {
  if (scene === "whole") state.subscribe(({ entries, fresh }) => entries[0] && changed(fresh));
  else if (scene === "key") state.subscribe(() => changed((key) => state.entry(key)?.value));
  await state.ready;
  return state.size;
}

async function fetchState(port: number): Promise<Opened> {
  const response = await fetch(`http://127.0.0.1:${port}${statePath}`);
  // "as": both servers reply in this form.
  const { entries } = (await response.json()) as { readonly entries: readonly unknown[] };
  return { size: entries.length };
}

async function listen(port: number): Promise<Server> {
  const server = createServer();
  await once(server.listen(port, "127.0.0.1"), "listening");
  return server;
}
