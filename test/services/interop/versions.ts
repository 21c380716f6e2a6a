/** Versions: runs programs of the current code and of the previous release together, on any transport. */
import { randomUUID } from "node:crypto";
import { fileURLToPath } from "node:url";
import { freePort } from "../../support/free-port.ts";
import { Mosquitto } from "../../support/mosquitto.ts";
import { NatsServer } from "../../support/nats-server.ts";
import type { MosquittoProgram } from "../../support/set-up/mosquitto.ts";
import type { NatsServerProgram } from "../../support/set-up/nats-server.ts";
import type { Playable } from "./playable.ts";
import { programOfPrevious } from "./set-up/previous.ts";

export type Version = "ours" | "previous";
type Transport = "mesh" | "pair" | "pubsub" | "multicast" | "nats" | "mqtt" | "websocket";

/** A server is undefined if it could not be set up. */
export interface Servers {
  readonly nats: NatsServerProgram | undefined;
  readonly mosquitto: MosquittoProgram | undefined;
}

/** The command that starts a program of `peers/ours` with one ganglion for each URL. */
export function commandOf(
  version: Version,
  program: string,
  argument: string,
  urls: readonly string[] = [],
): readonly [string, ...string[]] {
  const file =
    version === "ours"
      ? fileURLToPath(new URL(`./peers/ours/${program}.js`, import.meta.url))
      : programOfPrevious(program);
  return [process.execPath, file, argument, ...urls.map((url) => JSON.stringify({ url }))];
}

/** A mesh that stays on this machine, and meets no other case. */
export function newMeshUrl(): string {
  return `mesh://${randomUUID().slice(0, 23)}?interface=127.0.0.1&port=0`;
}

/** One case for each transport. A transport is left out if its server is missing. */
export function onEachTransport(
  servers: Servers,
  nameOf: (transport: string) => string,
  play: (testbed: Testbed) => Promise<void>,
): readonly Playable[] {
  const transports: Transport[] = ["mesh", "pair", "pubsub", "multicast", "websocket"];
  if (servers.nats !== undefined) transports.push("nats");
  if (servers.mosquitto !== undefined) transports.push("mqtt");
  return transports.map((transport) => ({
    name: nameOf(transport),
    play: async () => {
      await using testbed = new Testbed(transport, servers);
      await play(testbed);
    },
  }));
}

/** The networks and the processes of one case. */
export class Testbed implements AsyncDisposable {
  readonly transport: Transport;
  readonly #servers: Servers;
  readonly #owned: AsyncDisposable[] = [];

  constructor(transport: Transport, servers: Servers) {
    this.transport = transport;
    this.#servers = servers;
  }

  /** Brokers do not count subscribers. There, a subscription is in effect once it is confirmed. */
  get hasBroker(): boolean {
    return this.transport === "nats" || this.transport === "mqtt";
  }

  /** Ends a process when the case ends. */
  own<Owned extends AsyncDisposable>(owned: Owned): Owned {
    this.#owned.unshift(owned);
    return owned;
  }

  /** The URLs for each member of a new network. With pairs and WebSocket, the first member is the hub of a star. */
  async network(size: number): Promise<string[][]> {
    const forAll = (url: string): string[][] => Array.from({ length: size }, () => [url]);
    if (this.transport === "mesh") return forAll(newMeshUrl());
    if (this.transport === "multicast") {
      return forAll(`multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`);
    }
    const { nats, mosquitto } = this.#servers;
    if (this.transport === "nats" && nats !== undefined) {
      // The previous release needs this option for the control subjects of the current one.
      const { address } = this.own(await NatsServer.start(nats.file));
      return forAll(`nats://${address}?protectedState`);
    }
    if (this.transport === "mqtt" && mosquitto !== undefined) {
      return forAll(`${this.own(await Mosquitto.start(mosquitto)).url}?protectedState`);
    }
    if (this.transport === "websocket") {
      const url = `ws://127.0.0.1:${await freePort()}/`;
      return [[`${url}?bind`], ...forAll(url).slice(1)];
    }
    const ports = await Promise.all(Array.from({ length: size }, freePort));
    const addresses = ports.map((port) => `127.0.0.1:${port}`);
    if (this.transport === "pair") {
      const spokes = addresses.slice(1).map((address) => `pair://${address}`);
      return [spokes.map((url) => `${url}?bind`), ...spokes.map((url) => [url])];
    }
    return addresses.map((own) => [
      `pubsub://${own}?peers=${addresses.filter((each) => each !== own).join(",")}`,
    ]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const owned of this.#owned) await owned[Symbol.asyncDispose]();
  }
}
