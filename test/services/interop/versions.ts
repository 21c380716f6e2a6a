/** Versions: runs programs of the current code and of the releases together, on any transport. */
import { fileURLToPath } from "node:url";
import { freePort } from "../../support/free-port.ts";
import { NatsServer } from "../../support/nats-server.ts";
import type { NatsServerProgram } from "../../support/set-up/nats-server.ts";
import type { Playable } from "./playable.ts";
import { programOfReleased } from "./set-up/released.ts";

export type Version = "ours" | "released" | "released-0.2";
type Transport = "pair" | "pubsub" | "multicast" | "nats";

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
      : programOfReleased(program, version);
  return [process.execPath, file, argument, ...urls.map((url) => JSON.stringify({ url }))];
}

/** One case for each transport. NATS is left out if there is no server. */
export function onEachTransport(
  nats: NatsServerProgram | undefined,
  nameOf: (transport: string) => string,
  play: (testbed: Testbed) => Promise<void>,
): readonly Playable[] {
  const transports: Transport[] = ["pair", "pubsub", "multicast"];
  if (nats !== undefined) transports.push("nats");
  return transports.map((transport) => ({
    name: nameOf(transport),
    play: async () => {
      await using testbed = new Testbed(transport, nats?.file ?? "");
      await play(testbed);
    },
  }));
}

/** The networks and the processes of one case. */
export class Testbed implements AsyncDisposable {
  readonly transport: Transport;
  readonly #natsFile: string;
  readonly #owned: AsyncDisposable[] = [];

  constructor(transport: Transport, natsFile: string) {
    this.transport = transport;
    this.#natsFile = natsFile;
  }

  /** Ends a process when the case ends. */
  own<Owned extends AsyncDisposable>(owned: Owned): Owned {
    this.#owned.unshift(owned);
    return owned;
  }

  /** The URLs for each member of a new network. With pairs, the first member is the hub of a star. */
  async network(size: number): Promise<string[][]> {
    const forAll = (url: string): string[][] => Array.from({ length: size }, () => [url]);
    if (this.transport === "multicast") {
      return forAll(`multicast://239.255.0.0/16:${await freePort()}?interface=127.0.0.1`);
    }
    if (this.transport === "nats") {
      return forAll(`nats://${this.own(await NatsServer.start(this.#natsFile)).address}`);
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
