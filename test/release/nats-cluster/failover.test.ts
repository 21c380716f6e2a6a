/** Two replicas, two workers and 100 durable types on a cluster that loses its leader. */
import { setTimeout as sleep } from "node:timers/promises";
import { connect as connectBare } from "@nats-io/transport-node";
import { type Neuron, Plexus } from "plexo";
import { connect } from "plexo/client";
import { expect, onTestFailed, onTestFinished, test } from "vitest";
import { manage } from "../../services/nats/brewery.ts";
import { startServer } from "../../services/nats/server.ts";
import { freePort } from "../../support/free-port.ts";
import { NatsCluster } from "../../support/nats-cluster.ts";
import type { NatsServer } from "../../support/nats-server.ts";
import { RunningProgram } from "../../support/running-program.ts";
import { Invoice, type Setting, settingTypes } from "./types.ts";

interface Reader {
  state(type: Neuron<Setting>): {
    entry(key: string): { readonly value: Setting; readonly stale?: unknown } | undefined;
  };
}

const senderCount = 5;
const pauseMs = 100;

/** Sends ascending numbers. It repeats none, because that would hide a loss. */
class Flow {
  readonly confirmed: number[] = [];
  readonly #ended: Promise<void>;
  #isStopped = false;

  constructor(first: number, send: (id: number) => Promise<unknown>) {
    this.#ended = this.#run(first, send);
    onTestFinished(() => this.stop());
  }

  async #run(first: number, send: (id: number) => Promise<unknown>): Promise<void> {
    let nextId = first;
    // Each sender awaits its confirmation, so that a slow machine is not overloaded.
    const sendAll = async (): Promise<void> => {
      while (!this.#isStopped) {
        const id = nextId++;
        await send(id).then(() => this.confirmed.push(id), ignore);
        await sleep(pauseMs);
      }
    };
    await Promise.all(Array.from({ length: senderCount }, sendAll));
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#ended;
  }
}

/** Waits for as many further confirmations as there are types. */
async function expectProgress({ confirmed }: Flow): Promise<void> {
  const count = confirmed.length + settingTypes.length;
  await expect.poll(() => confirmed.length).toBeGreaterThanOrEqual(count);
}

function ignore(): void {}

async function start(name: string, ...args: string[]): Promise<RunningProgram> {
  const program = new RunningProgram(`test/release/nats-cluster/${name}`, args);
  onTestFinished(() => program.kill());
  onTestFailed(() => console.log(`${name}: ${program.complaints}`));
  await program.prints("ready");
  return program;
}

async function openPlexus(url: string): Promise<Plexus> {
  const plexus = await Plexus.open(url);
  plexus.on("incident", ignore);
  onTestFinished(() => plexus.close());
  return plexus;
}

function openPage(port: number): ReturnType<typeof connect> {
  const page = connect(`ws://127.0.0.1:${port}`);
  page.on("incident", ignore);
  onTestFinished(() => page.close({ lingerMs: 0 }).catch(() => {}));
  return page;
}

function saveSettings(port: number, first: number): Flow {
  const page = openPage(port);
  return new Flow(first, (value) =>
    page.transmit(settingTypes[value % settingTypes.length], { id: `${value}`, value }),
  );
}

function postOrders(port: number, first: number): Flow {
  return new Flow(first, async (id) => {
    const response = await fetch(`http://127.0.0.1:${port}/${id}`, { method: "POST" });
    if (!response.ok) throw new Error("the order is not confirmed");
  });
}

/** Follows all types. The result tells whether a setting is missing, wrong or stale. */
function follow(reader: Reader): (value: number) => boolean {
  const states = settingTypes.map((type) => reader.state(type));
  return (value) => {
    const entry = states[value % states.length].entry(`${value}`);
    return entry?.value.value !== value || entry.stale !== undefined;
  };
}

/** Makes the leader of the bucket lead both streams too, so that one crash interrupts all. */
async function uniteLeaders(cluster: NatsCluster): Promise<NatsServer> {
  const { streams } = await manage(...cluster.addresses);
  const bucket = await streams.info("KV_plexo_SITE");
  const preferred = bucket.cluster?.leader;
  const connection = await connectBare({ servers: [...cluster.addresses] });
  onTestFinished(() => connection.close());
  for (const name of ["SITE", "SHOP"]) {
    const move = async (): Promise<string | undefined> => {
      const leader = (await streams.info(name)).cluster?.leader;
      const request = JSON.stringify({ placement: { preferred } });
      if (leader !== preferred)
        await connection.request(`$JS.API.STREAM.LEADER.STEPDOWN.${name}`, request);
      return leader;
    };
    await expect.poll(move, { interval: 1_000 }).toBe(preferred);
  }
  return await cluster.leaderOf(async () => bucket);
}

test("no confirmed setting or job is missing after the leader's crash and a deploy", async () => {
  const cluster = await NatsCluster.start(startServer);
  const url = `nats://${cluster.addresses.join()}?replicas=3&waitForServer`;
  const ports = [await freePort(), await freePort()];
  const [replicas, workers] = await Promise.all([
    Promise.all(ports.map((port) => start("replica", url, `${port}`))),
    Promise.all([start("worker", url), start("worker", url)]),
  ]);
  const readers = new Map([["a device", follow(await openPlexus(`${url}&stream=SITE`))]]);
  for (const port of ports) readers.set(`an open page of ${port}`, follow(openPage(port)));
  const leader = await uniteLeaders(cluster);
  const saves = ports.map((port, index) => saveSettings(port, index * 1_000_000));
  const orders = ports.map((port, index) => postOrders(port, index * 1_000_000));
  const flows = [...saves, ...orders];
  const startMs = performance.now();
  const note = (what: string): void => {
    const counts = flows.map(({ confirmed }) => confirmed.length).join(", ");
    console.log(
      `${Math.round((performance.now() - startMs) / 1_000)} s: ${what} (${counts} confirmed)`,
    );
  };

  await Promise.all(flows.map(expectProgress));
  await leader.stop("SIGKILL");
  note("the leader is killed");
  for (const [index, replica] of replicas.entries()) {
    await Promise.all(flows.map(expectProgress));
    note("a replica stops");
    replica.kill("SIGTERM");
    await replica.ended;
    await start("replica", url, `${ports[index]}`);
    note("its successor is ready");
  }
  await Promise.all(flows.map(expectProgress));
  await Promise.all(flows.map((flow) => flow.stop()));

  for (const port of ports) readers.set(`a new page of ${port}`, follow(openPage(port)));
  const saved = saves.flatMap(({ confirmed }) => confirmed);
  for (const [message, lacks] of readers) {
    await expect.poll(() => saved.filter(lacks), { message }).toEqual([]);
    note(`${message} has all settings`);
  }

  const invoices = new Set<number>();
  const ledger = await openPlexus(`${url}&stream=SHOP&from=all`);
  ledger.react(Invoice, ({ id }) => void invoices.add(id));
  const ordered = orders.flatMap(({ confirmed }) => confirmed);
  await expect.poll(() => ordered.filter((id) => !invoices.has(id))).toEqual([]);
  note("all orders have an invoice");
  for (const { lines } of workers) expect(lines.length).toBeGreaterThan(1);
});
