/** A link from a publisher to a subscriber on each transport, with or without a delay. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inject, type TestContext } from "vitest";
import type { StreamAddress } from "../../../src/io/address.ts";
import { Site } from "../../release/mesh/site.ts";
import { freePort } from "../../support/free-port.ts";
import { ownMesh } from "../../support/mesh-world.ts";
import { Mosquitto } from "../../support/mosquitto.ts";
import { NatsServer } from "../../support/nats-server.ts";
import { Relay } from "../../support/relay.ts";
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";
import type { Host } from "../interop/epgm/lan.ts";

export interface Endpoint {
  readonly url: string;
  /** Undefined on loopback. */
  readonly host?: Host;
}

export interface Link {
  readonly publisher: Endpoint;
  readonly subscriber: Endpoint;
}

/** The link ends with the test. `delayMs` applies to each direction; a broker is beside the publisher. */
type OpenLink = (context: TestContext, delayMs: number) => Promise<Link>;

export const links = {
  pair: async (context, delayMs) => {
    const [bound, dialled] = await addressesOf(context, delayMs, await freePort());
    return linkOf(`pair://${dialled}`, `pair://${bound}?bind`);
  },
  ipc: async (context, delayMs) => {
    const folder = mkdtempSync(join(tmpdir(), "plexo-"));
    context.onTestFinished(() => rmSync(folder, { recursive: true }));
    const path = join(folder, "pair");
    const dialled = await delayed(context, delayMs, { path });
    return linkOf(`pair+ipc://${dialled.path}`, `pair+ipc://${path}?bind`);
  },
  pubsub: async (context, delayMs) => {
    const [bound, dialled] = await addressesOf(context, delayMs, await freePort());
    return linkOf(`pubsub://${bound}`, `pubsub://127.0.0.1:0?peers=${dialled}`);
  },
  mesh: async (context, delayMs) => {
    const url = `mesh://${ownMesh().name}?interface=127.0.0.1`;
    if (delayMs === 0) return linkOf(`${url}&port=0`);
    const port = await freePort();
    const [, seed] = await addressesOf(context, delayMs, port);
    return linkOf(`${url}&discovery=off&port=0&peers=${seed}`, `${url}&discovery=off&port=${port}`);
  },
  multicast: async (context, delayMs) => {
    if (delayMs === 0) {
      return linkOf(`multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`);
    }
    const site = await Site.open(context, { near: ["cellar", "office"] });
    await site.makeWireless(delayMs, 0);
    const url = "multicast://?open&interface=eth0";
    return {
      publisher: { url, host: site.lan.host("cellar") },
      subscriber: { url, host: site.lan.host("office") },
    };
  },
  "ws to the server": async (context, delayMs) => {
    const [bound, dialled] = await addressesOf(context, delayMs, await freePort());
    return linkOf(`ws://${dialled}/`, `ws://${bound}/?bind`);
  },
  "ws to a client": async (context, delayMs) => {
    const [bound, dialled] = await addressesOf(context, delayMs, await freePort());
    return linkOf(`ws://${bound}/?bind`, `ws://${dialled}/`);
  },
  nats: (context, delayMs) => natsLink(context, delayMs, ""),
  "nats stream": (context, delayMs) => natsLink(context, delayMs, "?stream=BREWERY"),
  mqtt: async (context, delayMs) => {
    const broker = await Mosquitto.start(await setUpMosquitto());
    context.onTestFinished(() => broker[Symbol.asyncDispose]());
    const [near, far] = await addressesOf(context, delayMs, broker.port);
    return linkOf(`mqtt://${near}`, `mqtt://${far}`);
  },
} satisfies Record<string, OpenLink>;

function linkOf(publisherUrl: string, subscriberUrl: string = publisherUrl): Link {
  return { publisher: { url: publisherUrl }, subscriber: { url: subscriberUrl } };
}

async function natsLink(context: TestContext, delayMs: number, query: string): Promise<Link> {
  const server = await NatsServer.start(inject("systemNatsServer"), { jetstream: true });
  context.onTestFinished(() => server[Symbol.asyncDispose]());
  const [near, far] = await addressesOf(context, delayMs, server.port);
  return linkOf(`nats://${near}${query}`, `nats://${far}${query}`);
}

/** The address of a port, and an address that leads there with the delay. */
async function addressesOf(
  context: TestContext,
  delayMs: number,
  port: number,
): Promise<readonly [string, string]> {
  const host = "127.0.0.1";
  const far = await delayed(context, delayMs, { host, port });
  return [`${host}:${port}`, `${host}:${far.port}`];
}

async function delayed(
  context: TestContext,
  delayMs: number,
  target: StreamAddress,
): Promise<StreamAddress> {
  if (delayMs === 0) return target;
  const relay = await Relay.open(target.path && `${target.path}-far`);
  context.onTestFinished(() => relay.close());
  relay.target = target;
  relay.delayMs = delayMs;
  return relay.address;
}
