/** A `ClientServer`, and clients that connect through a relay which tests can cut. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type Incident, Neuron, type Plexus, Question } from "plexo";
import { type Client, type ClientOptions, connect } from "plexo/client";
import { ClientServer, type ClientServerOptions } from "plexo/client/server";
import { jsonCodec } from "plexo/json";
import { expect, onTestFinished } from "vitest";
import * as z from "zod";
import { namespace } from "../../support/neurons.ts";
import { Relay } from "../../support/relay.ts";
import { quietPlexus } from "../../support/wired.ts";

export interface Reading {
  tank: string;
  celsius: number;
}

const reading = jsonCodec(z.object({ tank: z.string(), celsius: z.number() }));
export const Temperature: Neuron<Reading> = new Neuron("Temperature", namespace, reading, {
  keep: "tank",
});
export const Tick: Neuron<number> = new Neuron("Tick", namespace, jsonCodec<number>());
export const SetTarget: Question<Reading, string> = new Question(
  new Neuron("SetTarget", namespace, reading),
  new Neuron("TargetSet", namespace, jsonCodec<string>()),
  { key: "tank" },
);

interface Site {
  readonly plexus: Plexus;
  readonly clients: ClientServer;
  readonly address: { readonly host: string; readonly port: number };
}

export async function serve(
  options: Omit<ClientServerOptions<string>, "server"> = {},
  plexus: Plexus = quietPlexus({ name: "server" }),
): Promise<Site> {
  const host = "127.0.0.1";
  const server = createServer().listen(0, host);
  await once(server, "listening");
  const clients = new ClientServer(plexus, { server, ...options });
  onTestFinished(() => clients.close().then(() => void server.close()));
  return { plexus, clients, address: { host, port: (server.address() as AddressInfo).port } };
}

interface Visit {
  readonly client: Client;
  readonly incidents: Incident[];
  readonly relay: Relay;
  /** Resolves when the client has noticed the outage. */
  readonly cut: () => Promise<void>;
  readonly restore: (site?: Site) => Promise<void>;
}

/** Resolves when the first attempt has ended. */
export async function visit(site: Site, options: ClientOptions = {}): Promise<Visit> {
  const relay = await Relay.open();
  relay.target = site.address;
  const client = connect(`ws://127.0.0.1:${relay.address.port}`, {
    retryMinMs: 10,
    retryMaxMs: 50,
    ...options,
  });
  onTestFinished(() =>
    client
      .close({ lingerMs: 0 })
      .catch(() => {})
      .then(() => relay.close()),
  );
  const incidents: Incident[] = [];
  client.on("incident", (incident) => void incidents.push(incident));
  const state = (): string => client.status.getSnapshot().state;
  await expect.poll(state).not.toBe("connecting");
  return {
    client,
    incidents,
    relay,
    async cut() {
      relay.target = undefined;
      relay.cut();
      await expect.poll(state).toBe("reconnecting");
    },
    async restore(target = site) {
      relay.target = target.address;
      await expect.poll(state).toBe("connected");
    },
  };
}

/** Subscribes, and returns the list that the values are added to. */
export async function collect<T>(reader: Pick<Client, "react">, neuron: Neuron<T>): Promise<T[]> {
  const values: T[] = [];
  await reader.react(neuron, (value) => void values.push(value)).ready;
  return values;
}

export function dropReasons(incidents: readonly Incident[]): string[] {
  return incidents.flatMap(({ reason }) => reason ?? []);
}
