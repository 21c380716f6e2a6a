/** A WebSocket server in a plexus, and clients that connect through a relay which tests can cut. */
import { onTestFinished, vi } from "vitest";
import { jsonCodec } from "../../../src/codec/json.ts";
import type { Incident } from "../../../src/core/incident.ts";
import { Neuron } from "../../../src/core/neuron.ts";
import { Question } from "../../../src/core/question.ts";
import { WebSocketGanglion, type WebSocketOptions } from "../../../src/ganglion/websocket/index.ts";
import {
  WebSocketServerGanglion,
  type WebSocketServerOptions,
} from "../../../src/ganglion/websocket/server.ts";
import type { Plexus } from "../../../src/plexus/plexus.ts";
import { namespace } from "../../support/neurons.ts";
import { Relay } from "../../support/relay.ts";
import { quietPlexus } from "../../support/wired.ts";

export const Reading = new Neuron("Reading", namespace, jsonCodec<number>());
export const Note = new Neuron("Note", namespace, jsonCodec<string>());
export const Level = new Neuron("Level", namespace, jsonCodec<number>(), { keep: true });
export const Secret = new Neuron("SecretRecipe", namespace, jsonCodec<string>(), { keep: true });
export const Double = new Question(
  new Neuron("Double", namespace, jsonCodec<number>()),
  new Neuron("Doubled", namespace, jsonCodec<number>()),
);

export const origin = "http://localhost:5173";

export function until(check: () => void | Promise<void>): Promise<void> {
  return vi.waitFor(check, { timeout: 20_000, interval: 10 });
}

interface Program<Ganglion> {
  readonly plexus: Plexus;
  readonly ganglion: Ganglion;
  readonly incidents: Incident[];
}

function programOf<G extends WebSocketGanglion | WebSocketServerGanglion<string>>(
  ganglion: G,
  name: string,
): Program<G> {
  const plexus = quietPlexus({ name, ganglia: [ganglion] });
  const incidents: Incident[] = [];
  plexus.on("incident", (incident) => void incidents.push(incident));
  return { plexus, ganglion, incidents };
}

export type Server = Program<WebSocketServerGanglion<string>>;

export async function serve(options: WebSocketServerOptions<string> = {}): Promise<Server> {
  const ganglion = new WebSocketServerGanglion({
    bind: { port: 0 },
    origins: [origin],
    ...options,
  });
  await ganglion.opened;
  return programOf(ganglion, "server");
}

export interface Page extends Program<WebSocketGanglion> {
  /** Breaks the connection, and refuses new ones. */
  cut(): void;
  /** Stops forwarding, although both ends stay connected. */
  stall(): void;
  restore(server?: Server): void;
  readonly relay: Relay;
}

/** Sends an origin, as a browser does. Resolves after the first attempt to connect. */
export async function visit(
  server: Server,
  options: Partial<WebSocketOptions> = {},
): Promise<Page> {
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = server.ganglion.address;
  const url = `ws://127.0.0.1:${relay.address.port}`;
  const ganglion = new WebSocketGanglion({
    url,
    headers: { origin },
    retryMinMs: 10,
    retryMaxMs: 50,
    ...options,
  });
  const page = programOf(ganglion, "page");
  await ganglion.opened.catch(() => {});
  return {
    ...page,
    relay,
    cut: () => {
      relay.target = undefined;
      relay.cut();
    },
    stall: () => relay.stall(),
    restore: (target = server) => void (relay.target = target.ganglion.address),
  };
}

/** Subscribes, and returns the list that the values are added to. */
export async function collect<T>(
  { plexus }: { readonly plexus: Plexus },
  neuron: Neuron<T>,
): Promise<T[]> {
  const values: T[] = [];
  await plexus.react(neuron, (value) => void values.push(value)).ready;
  return values;
}

export function countTo(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index);
}
