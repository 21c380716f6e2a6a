/** The network of one cell: the programs that will be killed, a link that can fail, and the far end behind it. */
import process from "node:process";
import { Plexus, type State } from "plexo";
import { MeshGanglion } from "plexo/mesh";
import { type ExpectStatic, type TestContext } from "vitest";
import { freePort } from "../../../support/free-port.ts";
import { ownMesh } from "../../../support/mesh-world.ts";
import { NatsServer } from "../../../support/nats-server.ts";
import { Relay } from "../../../support/relay.ts";
import { setUpNatsServer } from "../../../support/set-up/nats-server.ts";
import { Disk } from "../disk.ts";
import type { DriverOptions } from "../driver.ts";
import { Program } from "../settings/program.ts";
import { type Configuration, Replica } from "../settings/replica.ts";
import { collect } from "../site.ts";
import { Heat, type Reading, Sample } from "../types.ts";

export type Network = "mesh" | "stream";

export class Site {
  /** The cells run concurrently, so each needs the `expect` of its own test. */
  readonly expect: ExpectStatic;
  readonly network: Network;
  /** Joins the network through the relay. */
  url: string;
  /** What the far end has received. On a stream, it reads the stream. */
  samples: readonly Reading[];
  heats: State<Reading>;
  readonly #defer: DriverOptions["defer"];
  readonly #kills: (() => unknown)[] = [];
  #relay: Relay;
  #port: number;
  #server: Replica | undefined;

  constructor(network: Network, { expect, onTestFinished }: TestContext) {
    this.network = network;
    this.expect = expect;
    this.#defer = (cleanUp) => onTestFinished(async () => void (await cleanUp()));
  }

  async open(): Promise<void> {
    this.#relay = await Relay.open();
    this.#defer(() => this.#relay.close());
    const farEnd = await (this.network === "mesh" ? this.#openMesh() : this.#openStream());
    this.#defer(() => farEnd.close({ lingerMs: 0 }));
    farEnd.on("incident", () => {});
    this.heats = farEnd.state(Heat);
    this.samples = await collect(farEnd, Sample);
    this.restore();
  }

  /** Registers how `kill` ends a program. The end of the test does so too. */
  readonly onKill = (kill: () => unknown): void => {
    this.#kills.push(kill);
    this.#defer(kill);
  };

  startProgram(...[file, args, env]: ConstructorParameters<typeof Program>): Program {
    const program = new Program(file, args, env);
    this.onKill(() => program.stop("SIGKILL"));
    return program;
  }

  startPublisher(): Program {
    return this.startProgram(process.execPath, ["test/services/ways/kills/publisher.js", this.url]);
  }

  /** `plexo serve` always has a file store, so only a user's own server can rely on the bucket alone. */
  async startServer(hasFile = true): Promise<Replica> {
    const configuration: Configuration = hasFile
      ? { server: "plexo serve", storage: "file", hasTypes: true }
      : { server: "own server", storage: "bucket", hasTypes: true };
    const disk = new Disk();
    this.#defer(() => disk.remove());
    const server = new Replica(configuration, this.url, await freePort(), disk.newFolder());
    this.#server = server;
    this.onKill(() => server.stop("SIGKILL"));
    await server.start();
    return server;
  }

  /** Sends until a message has reached the far end. */
  async probe(send: (reading: Reading) => Promise<unknown>): Promise<void> {
    const reading = { tank: "probe", value: 0 };
    await this.expect.poll(() => send(reading).then(() => this.samples)).toContainEqual(reading);
  }

  /** Breaks the link, refuses new connections, and waits until a server has noticed. */
  async disconnect(): Promise<void> {
    this.#cut();
    const health = () => this.#server?.request("GET", "/health").catch(String) ?? "503";
    await this.expect.poll(health).toContain("503");
  }

  /** Forwards nothing, also for a new connection. */
  stall(): void {
    this.#relay.target = undefined;
    this.#relay.stall();
  }

  resume(): void {
    this.#relay.resume();
    this.restore();
  }

  restore(): void {
    this.#relay.target = { host: "127.0.0.1", port: this.#port };
  }

  /** As in a power cut, what the programs have only written to their sockets is lost too. */
  async kill(): Promise<void> {
    const ended = this.#kills.map((kill) => kill());
    this.#cut();
    await Promise.all(ended);
  }

  #cut(): void {
    this.#relay.target = undefined;
    this.#relay.cut();
  }

  async #openMesh(): Promise<Plexus> {
    const options = { ...ownMesh(), discovery: false };
    const mesh = new MeshGanglion(options);
    const plexus = new Plexus({ ganglia: [mesh] });
    await mesh.opened;
    this.#port = mesh.port;
    this.url = `mesh://${options.name}?interface=127.0.0.1&discovery=off&port=0&peers=127.0.0.1:${this.#relay.address.port}`;
    return plexus;
  }

  async #openStream(): Promise<Plexus> {
    const nats = await NatsServer.start((await setUpNatsServer()).file, { jetstream: true });
    this.#defer(() => nats[Symbol.asyncDispose]());
    this.#port = nats.port;
    this.url = `nats://127.0.0.1:${this.#relay.address.port}?stream=SITE`;
    return await Plexus.open(`nats://${nats.address}?stream=SITE`);
  }
}
