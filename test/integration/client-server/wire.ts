/** A client server, and clients that speak its protocol over bare `ws`. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type Incident, Namespace, Neuron, Plexus, type PlexusOptions, Question } from "plexo";
import { ClientServer, type ClientServerOptions } from "plexo/client/server";
import { jsonCodec } from "plexo/json";
import { onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import * as z from "zod";

export const brewery = new Namespace("dev.brewery");
const readingIn = (unit: string) =>
  jsonCodec(z.object({ tank: z.string(), value: z.number().meta({ unit }) }));
export const Celsius = new Neuron("Temperature", brewery, readingIn("°C"), { keep: "tank" });
export const Fahrenheit = new Neuron("Temperature", brewery, readingIn("°F"), { keep: "tank" });
export const Note = new Neuron("Note", brewery, jsonCodec<unknown>());
export const Target = new Neuron("Target", brewery, readingIn("°C"));
export const Done = new Neuron("Done", brewery, readingIn("°C"));
export const SetTarget = new Question(Target, Done, { key: "tank" });
export const session = "0123456789abcdef".repeat(2);

/** A header, with its payload as `text`. */
export type Line = Record<string, unknown>;

export function schemaOf({ codec: { schema } }: Neuron) {
  return schema && { notation: schema.notation, text: schema.text };
}

export class Wire {
  readonly socket: WebSocket;
  readonly frames: string[] = [];
  readonly lines: Line[] = [];
  readonly closed: Promise<number>;
  seq = 0;
  /** Without it, a pong has no times. */
  clock: (() => number) | undefined;
  #id = 0;

  constructor(url: string, headers: Record<string, string> = {}) {
    this.socket = new WebSocket(url, "plexo.client.v1", { headers });
    this.closed = new Promise((resolve) => this.socket.on("close", resolve));
    this.socket.on("error", () => {});
    this.socket.on("message", (data: Buffer) => {
      this.frames.push(data.toString());
      for (const line of data.toString().split("\n").filter(Boolean)) {
        const [header, text] = line.split("\t");
        this.lines.push({ ...(JSON.parse(header) as Line), ...(text !== undefined && { text }) });
        const { op, serverMs } = JSON.parse(header) as Line;
        if (op === "ping")
          this.send({ op: "pong", ...(this.clock && { clockMs: this.clock(), serverMs }) });
      }
    });
    onTestFinished(() => this.socket.terminate());
  }

  static async open(url: string): Promise<Wire> {
    const wire = new Wire(url);
    await once(wire.socket, "open");
    return wire;
  }

  static async connect(url: string, hello: Line = {}): Promise<Wire> {
    const wire = await Wire.open(url);
    wire.send({ op: "hello", ...hello });
    await wire.line({ op: "welcome" });
    return wire;
  }

  /** @param payload A string is sent as it is. */
  send(header: Line, payload?: unknown): void {
    const text = typeof payload === "string" ? payload : JSON.stringify(payload);
    this.socket.send(JSON.stringify(header) + (payload === undefined ? "" : `\t${text}`));
  }

  /** Sends a command with a new id, and returns that. */
  start(header: Line, payload?: unknown): number {
    this.send({ id: ++this.#id, ...header }, payload);
    return this.#id;
  }

  declare(neuron: Neuron, members: Line = {}): number {
    const { name: topic, keyField: keep } = neuron;
    return this.start({ op: "type", topic, keep, schema: schemaOf(neuron), ...members });
  }

  /** Declares `SetTarget`. */
  question(request: Line = {}, reply: Line = {}) {
    const type = this.declare(Target, { key: "tank", ...request });
    return { type, replyType: this.declare(Done, reply) };
  }

  /** Resolves with the first line for a new command. */
  command(header: Line, payload?: unknown): Promise<Line> {
    return this.line({ id: this.start(header, payload) });
  }

  /** Resolves with the id of a state once it is ready. */
  async state(type: number, members: Line = {}): Promise<number> {
    const id = this.start({ op: "state", type, ...members });
    await this.line({ op: "ready", id });
    return id;
  }

  /** Resolves with the change's `error`, or else with its `ack`. */
  publish(type: number, payload: unknown, members: Line = {}): Promise<Line> {
    this.send({ op: "publish", type, seq: ++this.seq, ...members }, payload);
    return this.line({ seq: this.seq });
  }

  /** Resolves when the server has handled all earlier lines, and its output so far has arrived. */
  async roundTrip(): Promise<void> {
    await this.command({ op: "unknown" });
  }

  all(wanted: Line): Line[] {
    const members = Object.entries(wanted);
    return this.lines.filter((line) => members.every(([name, value]) => line[name] === value));
  }

  line(wanted: Line): Promise<Line> {
    const find = () => {
      const [line] = this.all(wanted);
      if (line !== undefined) return line;
      const last = this.frames.slice(-3).join(" ").slice(-600);
      throw new Error(`no ${JSON.stringify(wanted)} after ${last}`);
    };
    return vi.waitFor(find, { interval: 5, timeout: 60_000 });
  }
}

export async function startServer(
  options: Partial<ClientServerOptions<string>> = {},
  plexusOptions: PlexusOptions = {},
) {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const plexus = new Plexus({ name: "server", ...plexusOptions });
  const incidents: Incident[] = [];
  plexus.on("incident", (incident) => void incidents.push(incident));
  const clients = new ClientServer(plexus, { server, ...options });
  onTestFinished(async () => {
    server.close();
    await plexus.close({ lingerMs: 100 });
  });
  const url = `ws://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const connect = (hello?: Line) => Wire.connect(url, hello);
  return { server, plexus, clients, incidents, url, connect };
}

export const reading = (tank: string, value: number) => JSON.stringify({ tank, value });
