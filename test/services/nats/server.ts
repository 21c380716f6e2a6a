/** Starts nats-servers and ganglia, which end with their test. */
import { connect as connectBare } from "@nats-io/transport-node";
import { inject, onTestFinished } from "vitest";
import { NatsGanglion, type NatsOptions } from "../../../src/brokers/nats/index.ts";
import type { Incident } from "../../../src/core/incident.ts";
import { NatsServer, type NatsServerOptions } from "../../support/nats-server.ts";
import { paceClock } from "../../support/paced-clock.ts";

export async function startServer(options?: NatsServerOptions): Promise<NatsServer> {
  const server = await NatsServer.start(inject("natsServer"), options);
  onTestFinished(() => server[Symbol.asyncDispose]());
  return server;
}

/** The server must run until the test ends; see `paceClock`. */
export async function paceClockBy({ address }: NatsServer): Promise<void> {
  const client = await connectBare({ servers: address });
  onTestFinished(() => client.close());
  paceClock(() => client.flush());
}

/** Starts a server that paces the clock of this process. */
export async function startPacingServer(options?: NatsServerOptions): Promise<NatsServer> {
  const server = await startServer(options);
  await paceClockBy(server);
  return server;
}

export interface Client {
  readonly ganglion: NatsGanglion;
  readonly incidents: readonly Incident[];
}

/** A connected ganglion, with all its incidents. */
export async function connect(
  server: Pick<NatsServer, "address">,
  options: NatsOptions = {},
): Promise<Client> {
  const client = begin({ servers: [server.address], ...options });
  await client.ganglion.opened;
  return client;
}

/** A ganglion that may not be connected yet, or ever. */
export function begin(options: NatsOptions): Client {
  const ganglion = new NatsGanglion({ retryMinMs: 10, retryMaxMs: 100, ...options });
  const incidents: Incident[] = [];
  ganglion.on("incident", (incident) => incidents.push(incident));
  onTestFinished(() => ganglion.close());
  return { ganglion, incidents };
}
