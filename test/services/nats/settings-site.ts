/** Replicas, programs and pages on one stream, for the tests of shared durable values. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import * as plexo from "plexo";
import { connect } from "plexo/client";
import { ClientServer } from "plexo/client/server";
import { HttpGateway } from "plexo/http";
import { jsonCodec } from "plexo/json";
import { fileStore } from "plexo/store";
import { expect, onTestFinished } from "vitest";
import { startServe } from "../../support/console/running-serve.ts";
import { Relay } from "../../support/relay.ts";
import { startServer } from "./server.ts";

export function targetType(durable = true) {
  return new plexo.Neuron("Target", "dev.brewery", jsonCodec(), { keep: "tank", durable });
}

export const Target = targetType();
export const topic = Target.name;
export const patiently = { timeoutMs: 100_000 };

export async function startStream(configuration = "") {
  const nats = await startServer({ jetstream: true, configuration });
  return { nats, url: `nats://${nats.address}?stream=SITE`, plainUrl: `nats://${nats.address}` };
}

export async function delayedUrlOf(nats: { address: string }, delayMs: number): Promise<string> {
  const relay = await Relay.open();
  onTestFinished(() => relay.close());
  relay.target = { host: "127.0.0.1", port: Number(nats.address.split(":")[1]) };
  relay.delayMs = delayMs;
  return `nats://127.0.0.1:${relay.address.port}?stream=SITE`;
}

export async function startProgram(url: string, { transport = {}, store = "" } = {}) {
  const plexus = new plexo.Plexus({
    ganglia: [await plexo.openGanglion(url, transport)],
    ...(store && { store: fileStore(store) }),
  });
  const incidents: string[] = [];
  plexus.on("incident", ({ message }) => incidents.push(message));
  // It rejects after a deletion that NATS has denied.
  onTestFinished(() => plexus.close().catch(() => {}));
  return { plexus, incidents, type: targetType() };
}

export function pageOf(url: string, options = {}) {
  const page = connect(url, options);
  page.on("incident", () => {});
  onTestFinished(() => page.close({ lingerMs: 0 }).catch(() => {}));
  return page;
}

export async function startReplica(
  url: string,
  { clients = {}, types: given = [], ...options } = {},
) {
  const program = await startProgram(url, options);
  const types = [program.type, ...given];
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const clientServer = new ClientServer(program.plexus, { server, types, ...clients });
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const page = pageOf(`ws://${address}`);
  return {
    ...program,
    clientServer,
    page,
    server,
    url: `ws://${address}`,
    set: (tank: string, degrees: unknown) => page.transmit(Target, { tank, degrees }, patiently),
    async remove(tank: string) {
      const remover = pageOf(`ws://${address}`);
      await remover.state(Target).ready;
      remover.withdraw(Target, tank);
      await remover.close({ lingerMs: Infinity });
    },
    openGateway() {
      server.on("request", new HttpGateway(program.plexus, { types }).handle);
      return async (method: string, path: string, value?: object) => {
        const headers = { "content-type": "application/json" };
        const request = { method, headers, body: JSON.stringify(value) };
        return await (await fetch(`http://${address}${path}`, request)).json();
      };
    },
  };
}

export async function serveOn(url: string, store: string) {
  const served = await startServe([url, "--store", store]);
  await expect.poll(async () => (await served.request(`/state/${topic}`)).status).toBe(200);
  return served;
}

type Targets = plexo.State<{ degrees: unknown }>;

/** A stale value is expected as its degrees and its reason. */
export async function expectAll(states: readonly Targets[], expected: object): Promise<void> {
  const shownBy = (state: Targets) =>
    Object.fromEntries(
      Array.from(state.entries(), ({ key, value: { degrees }, stale }) => [
        key,
        stale ? [degrees, stale.reason] : degrees,
      ]),
    );
  await Promise.all(states.map(({ ready }) => ready));
  await expect.poll(() => states.map(shownBy)).toEqual(states.map(() => expected));
}
