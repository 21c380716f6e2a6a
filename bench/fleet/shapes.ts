/** The networks of the fleet benchmark. Each function builds one, and counts the server's deliveries. */
import { setTimeout as sleep } from "node:timers/promises";
import { connect, type NatsConnection } from "@nats-io/transport-node";
import type { State } from "plexo";
import { Door, Fleet, freshCountOf, jobOf, Temperature } from "../../test/support/fleet.ts";
import type { Traffic } from "../../test/support/nats-server.ts";
import type { Broker } from "./brokers.ts";
import { runPlexo, startServe } from "./command.ts";
import { slowClock } from "./slow-clock.ts";

export type Measure = (server: Broker, size: number) => Promise<Traffic>;

export interface Shape {
  /** Selects the row on the command line. */
  readonly name: string;
  readonly title: string;
  readonly plexo: Measure;
  /** The same with nats.js alone. */
  readonly rival?: Measure;
}

/** One round of renewals, which is the longest period of the protocol. */
const periodMs = 10_000;
const serviceCount = 10;
const replicaCount = 10;
const requestCount = 20;
const request = "x".repeat(1_000);

export const shapes: readonly Shape[] = [
  {
    name: "start",
    title: "sensors start beside three readers: total",
    async plexo(server, size) {
      await using fleet = new Fleet(server.url);
      const states = await fleet.startReaders(3);
      await Promise.all(states.map((state) => state.ready));
      return await server.trafficOf(async () => {
        await fleet.startSensors(size);
        await untilFresh(states, size);
        await sleep(1_000);
      });
    },
  },
  {
    name: "sensors",
    title: "sensors and three readers: idle, per second",
    async plexo(server, size) {
      await using fleet = new Fleet(server.url);
      await fleet.startSensors(size);
      await untilFresh(await fleet.startReaders(3), size);
      return await idle(server);
    },
    rival: idleRival,
  },
  {
    name: "readers",
    title: "readers of one value: idle, per second",
    async plexo(server, size) {
      await using fleet = new Fleet(server.url);
      await fleet.startSensors(1);
      await untilFresh(await fleet.startReaders(size), 1);
      return await idle(server);
    },
    rival: idleRival,
  },
  {
    name: "serve",
    title: "publishers beside `plexo serve`: idle, per second",
    async plexo(server, size) {
      await using fleet = await publishers(server, size);
      await startServe(fleet);
      return await idle(server);
    },
  },
  {
    name: "nodes",
    title: "the first `plexo nodes`",
    async plexo(server, size) {
      await using fleet = await publishers(server, size);
      return await server.trafficOf(async () => {
        const { length } = await runPlexo("nodes", "--json", "--via", fleet.url);
        if (length !== size) throw new Error(`plexo nodes lists ${length} of ${size} programs`);
      });
    },
  },
  {
    name: "services",
    title: "ten services: everyone's first request",
    plexo: (server, size) => firstRequests(server, size, server.url),
    async rival(server, size) {
      await using clients = await natsClients(server, size);
      await serveAll(clients.all.slice(0, serviceCount), (index) => `job.${index}`);
      const ask = (each: NatsConnection, index: number): Promise<unknown> =>
        each.request(`job.${(index + 1) % serviceCount}`, "", { timeout: 120_000 });
      return await server.trafficOf(() => Promise.all(clients.all.map(ask)));
    },
  },
  {
    name: "all-respond",
    title: "all respond, ten replicas of each service: start and first request, per program",
    async plexo(server, size) {
      await using fleet = new Fleet(server.url);
      using _ = slowClock();
      const traffic = await server.trafficOf(async () => {
        const programs = await fleet.startMany(size, async (plexus, index) => {
          await plexus.answer(jobOf(serviceOf(index, size)), () => "").ready;
          return plexus;
        });
        await Promise.all(
          programs.map((each, index) => each.ask(jobOf(serviceOf(index + 1, size)), "")),
        );
      });
      return divided(traffic, size);
    },
    async rival(server, size) {
      await using clients = await natsClients(server, size);
      const traffic = await server.trafficOf(async () => {
        await serveAll(clients.all, (index) => `job.${serviceOf(index, size)}`);
        await Promise.all(
          clients.all.map((each, index) =>
            each.request(`job.${serviceOf(index + 1, size)}`, "", { timeout: 120_000 }),
          ),
        );
      });
      return divided(traffic, size);
    },
  },
  {
    name: "replicas",
    title: "ten replicas: one request of 1 kB and its reply",
    async plexo(server, size) {
      await using fleet = await publishers(server, size - serviceCount);
      await fleet.startMany(serviceCount, (plexus) => plexus.answer(jobOf(0), () => "").ready);
      const [requester, job] = [await fleet.start(), jobOf(0)];
      return await perRequest(server, () => requester.ask(job, request));
    },
    async rival(server, size) {
      await using clients = await natsClients(server, size);
      await serveAll(clients.all.slice(0, serviceCount), () => "job");
      return await perRequest(server, async () => clients.all.at(-1)?.request("job", request));
    },
  },
];

export async function untilFresh(states: readonly State<unknown>[], count: number): Promise<void> {
  const endsMs = Date.now() + 120_000;
  while (!states.every((state) => freshCountOf(state) === count)) {
    if (Date.now() > endsMs) throw new Error(`the readers do not have ${count} fresh values`);
    await sleep(100);
  }
}

async function publishers(server: Broker, size: number): Promise<Fleet> {
  const fleet = new Fleet(server.url);
  await fleet.startMany(size, (plexus, index) =>
    plexus.transmit(Door, { id: `${index}`, celsius: 4 }),
  );
  return fleet;
}

async function firstRequests(server: Broker, size: number, url: string): Promise<Traffic> {
  await using fleet = new Fleet(url);
  using _ = slowClock();
  const programs = await fleet.startMany(size, async (plexus, index) => {
    if (index < serviceCount) await plexus.answer(jobOf(index), () => "").ready;
    return plexus;
  });
  return await server.trafficOf(async () => {
    const options = { timeoutMs: 120_000 };
    await Promise.all(
      programs.map((each, index) => each.ask(jobOf((index + 1) % serviceCount), "", options)),
    );
    await sleep(1_000);
  });
}

function serviceOf(index: number, size: number): number {
  return index % Math.ceil(size / replicaCount);
}

async function idle(server: Broker): Promise<Traffic> {
  await sleep(periodMs + 1_000);
  return divided(await server.trafficOf(() => sleep(periodMs)), periodMs / 1_000);
}

async function perRequest(server: Broker, ask: () => Promise<unknown>): Promise<Traffic> {
  const askOften = async (): Promise<void> => {
    for (let index = 0; index < requestCount; index++) await ask();
  };
  // The first requests open the sessions.
  await askOften();
  await sleep(1_000);
  return divided(await server.trafficOf(askOften), requestCount);
}

function divided({ count, byteCount }: Traffic, divisor: number): Traffic {
  return { count: count / divisor, byteCount: byteCount / divisor };
}

async function idleRival(server: Broker, size: number): Promise<Traffic> {
  await using clients = await natsClients(server, size);
  for (const each of clients.all) each.subscribe(Temperature.name);
  return await idle(server);
}

async function natsClients(
  server: Broker,
  size: number,
): Promise<AsyncDisposable & { all: NatsConnection[] }> {
  const all = await Promise.all(
    Array.from({ length: size }, () => connect({ servers: server.url })),
  );
  return {
    all,
    async [Symbol.asyncDispose]() {
      await Promise.all(all.map((each) => each.close()));
    },
  };
}

async function serveAll(
  clients: readonly NatsConnection[],
  subjectOf: (index: number) => string,
): Promise<void> {
  for (const [index, client] of clients.entries()) {
    client.subscribe(subjectOf(index), {
      queue: "q",
      callback: (_, message) => void message.respond(""),
    });
    await client.flush();
  }
}
