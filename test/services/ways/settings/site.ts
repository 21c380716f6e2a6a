/** The servers, devices and writers of one configuration. With a bucket, there are two replicas. */
import { openGanglion, Plexus } from "plexo";
import { type Client, connect } from "plexo/client";
import { fileStore } from "plexo/store";
import { vi } from "vitest";
import { freePort } from "../../../support/free-port.ts";
import { ownMesh } from "../../../support/mesh-world.ts";
import { NatsServer } from "../../../support/nats-server.ts";
import { setUpNatsServer } from "../../../support/set-up/nats-server.ts";
import { Disk } from "../disk.ts";
import type { DriverOptions } from "../driver.ts";
import { startPython } from "../python-driver.ts";
import type { Reading, Type } from "../types.ts";
import { Device } from "./device.ts";
import { Setting } from "./programs/types.js";
import { type Configuration, Replica, token } from "./replica.ts";

/** Each call resolves when the writer would report the change as saved. */
export interface Writer {
  readonly name: "page" | "Python" | "HTTP" | "console" | "code" | "plexus";
  set(type: Type, reading: Reading): Promise<unknown>;
  delete(type: Type, key: string): Promise<unknown>;
}

export class Site {
  readonly configuration: Configuration;
  readonly replicas: Replica[] = [];
  /** A plexus, and then a client of each replica. */
  readonly devices: Device[] = [];
  /** All but the plexus write through the first replica. */
  readonly writers: Writer[] = [];
  /** A further plexus with its own store. */
  scheduler: Writer;
  nats: NatsServer | undefined;
  readonly #defer: DriverOptions["defer"];
  readonly #disk = new Disk();
  #url: string;

  constructor(configuration: Configuration, defer: DriverOptions["defer"]) {
    this.configuration = configuration;
    this.#defer = defer;
    defer(() => this.#disk.remove());
  }

  async open(): Promise<void> {
    const device = new Device("plexus", await this.#openNetwork(), Setting);
    await device.ready;
    const count = this.nats ? 2 : 1;
    while (this.replicas.length < count) {
      const replica = new Replica(
        this.configuration,
        this.#url,
        await freePort(),
        this.#disk.newFolder(),
      );
      this.#defer(() => replica.stop("SIGKILL"));
      this.replicas.push(replica);
    }
    await Promise.all(this.replicas.map((replica) => replica.start()));
    const [clients, scheduler] = await Promise.all([
      this.follow(Setting),
      this.#plexusWriter(),
      this.#addWriters(),
    ]);
    this.devices.push(device, ...clients);
    this.scheduler = scheduler;
    await this.learned(Setting);
  }

  /** Starts a client of each replica. */
  async follow(type: Type): Promise<Device[]> {
    const devices = this.replicas.map(
      (replica, index) => new Device(`client ${index + 1}`, this.#connect(replica), type),
    );
    await Promise.all(devices.map(({ ready }) => ready));
    return devices;
  }

  /** Resolves when the writers' replica knows the type, which it may have to learn from the network. */
  async learned({ name }: Type): Promise<void> {
    await vi.waitFor(() => this.replicas[0].request("GET", `/state/${name}`), 60_000);
  }

  /** Kills all replicas, as a power cut does, and starts them again. */
  async crash(): Promise<void> {
    await Promise.all(this.replicas.map((replica) => replica.stop("SIGKILL")));
    await Promise.all(this.replicas.map((replica) => replica.start()));
  }

  /** @returns Its first member. */
  async #openNetwork(): Promise<Plexus> {
    if (this.configuration.storage === "file") {
      const mesh = `mesh://${ownMesh().name}?interface=127.0.0.1&discovery=off`;
      const port = await freePort();
      this.#url = `${mesh}&port=0&peers=127.0.0.1:${port}`;
      return await this.#openPlexus(`${mesh}&port=${port}`);
    }
    const nats = await NatsServer.start((await setUpNatsServer()).file, { jetstream: true });
    this.#defer(() => nats[Symbol.asyncDispose]());
    this.nats = nats;
    this.#url = `nats://${nats.address}?stream=SITE`;
    return await this.#openPlexus(this.#url);
  }

  async #openPlexus(url: string): Promise<Plexus> {
    const plexus = new Plexus({
      ganglia: [await openGanglion(url)],
      store: fileStore(this.#disk.newFolder()),
    });
    plexus.on("incident", () => {});
    this.#defer(() => plexus.close({ lingerMs: 0 }));
    return plexus;
  }

  #connect({ socketUrl }: Replica): Client {
    const client = connect(socketUrl, {
      token,
      retryMinMs: 50,
      retryMaxMs: 200,
    });
    client.on("incident", () => {});
    this.#defer(() => client.close({ lingerMs: 0 }).catch(() => {}));
    return client;
  }

  async #addWriters(): Promise<void> {
    const [replica] = this.replicas;
    this.writers.push(httpWriter("HTTP", replica, "topics", "state"));
    if (this.configuration.server === "plexo serve") this.writers.push(consoleWriter(replica));
    else this.writers.push(httpWriter("code", replica, "code", "code"));
    const programs = await Promise.all([this.#pythonWriter(replica), this.#plexusWriter()]);
    this.writers.push(pageWriter(this.#connect(replica)), ...programs);
  }

  async #pythonWriter({ socketUrl: url }: Replica): Promise<Writer> {
    const options = { url, token, sleeps: false, defer: this.#defer };
    const driver = await startPython(options);
    return {
      name: "Python",
      set: (type, reading) => driver.transmit(type, reading),
      delete: (type, key) => driver.withdraw(type, key).then(() => driver.flush()),
    };
  }

  async #plexusWriter(): Promise<Writer> {
    const plexus = await this.#openPlexus(this.#url);
    // As the manual advises for a type with several publishers.
    await plexus.state(Setting).ready;
    return {
      name: "plexus",
      set: (type, reading) => plexus.transmit(type, reading),
      async delete(type, key) {
        plexus.withdraw(type, key);
        await plexus.flush();
      },
    };
  }
}

function pageWriter(client: Client): Writer {
  return {
    name: "page",
    set: (type, reading) => client.transmit(type, reading),
    async delete(type, key) {
      client.withdraw(type, key);
      // A client has no flush, but its saves take effect in order.
      await client.transmit(type, { tank: "flush", value: 0 });
    },
  };
}

function httpWriter(
  name: Writer["name"],
  replica: Replica,
  setPath: string,
  deletePath: string,
): Writer {
  return {
    name,
    set: (type, reading) => replica.request("POST", `/${setPath}/${type.name}`, reading),
    delete: (type, key) => replica.request("DELETE", `/${deletePath}/${type.name}/${key}`),
  };
}

function consoleWriter(replica: Replica): Writer {
  async function call(name: string, input: object): Promise<void> {
    const text = await replica.request("POST", "/api", [{ name, input }]);
    const [{ error }] = JSON.parse(text) as [{ error?: string }];
    if (error !== undefined) throw new Error(error);
  }
  return {
    name: "console",
    set: ({ name: topic }, reading) => call("send", { topic, json: JSON.stringify(reading) }),
    delete: ({ name: topic }, key) => call("withdraw", { topic, key }),
  };
}
