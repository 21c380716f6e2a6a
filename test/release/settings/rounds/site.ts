/** The processes and links of one site: NATS, two replicas, a scheduler, a page and the readers. */
import { join } from "node:path";
import process from "node:process";
import { type Client, connect } from "plexo/client";
import { Disk } from "../../../services/ways/disk.ts";
import { Program, type StopSignal } from "../../../services/ways/settings/program.ts";
import { Setting } from "../../../services/ways/settings/programs/types.js";
import { programs, Replica } from "../../../services/ways/settings/replica.ts";
import { freePort } from "../../../support/free-port.ts";
import { NatsServer } from "../../../support/nats-server.ts";
import { Link } from "./link.ts";
import { Readers, type View } from "./readers.ts";

export interface Plan {
  /** Whether the replicas have file stores. The scheduler always has one. */
  readonly hasFiles: boolean;
  readonly natsServer: string;
  readonly python: string;
}

interface HttpEntry {
  readonly key: string;
  readonly value: { readonly value: number };
  readonly isStale: boolean;
  readonly stale?: { readonly reason: string };
}

export class Site implements AsyncDisposable {
  readonly plan: Plan;
  readonly replicas: Replica[] = [];
  /** From each replica to NATS. */
  readonly replicaLinks: Link[] = [];
  /** From the running plexuses to NATS, and from the running clients to each replica. */
  readonly readerLinks: Link[] = [];
  schedulerLink: Link;
  /** To either replica. */
  pageLink: Link;
  nats: NatsServer;
  page: Client;
  scheduler: Program;
  readers: Readers;
  readonly #cleanUps: (() => unknown)[] = [];
  readonly #disk = new Disk();
  readonly #schedulerFolder = this.#disk.newFolder();

  constructor(plan: Plan) {
    this.plan = plan;
    this.#defer(() => this.#disk.remove());
  }

  /** @param isShared See `Readers.follow`. */
  async open(isShared: boolean): Promise<void> {
    this.nats = await NatsServer.start(this.plan.natsServer, { jetstream: true });
    this.#defer(() => this.nats[Symbol.asyncDispose]());
    await this.#addReplica("replica 1");
    await this.#addReplica("replica 2");
    this.schedulerLink = await this.#link("the scheduler to NATS", this.nats.port);
    this.#defer(() => this.scheduler?.stop("SIGKILL"));
    await Promise.all([this.startScheduler(), this.#openPage(), this.#startReaders(isShared)]);
  }

  async startScheduler(): Promise<void> {
    const file = join(programs, "scheduler.js");
    const args = [file, streamUrlOf(this.schedulerLink), this.#schedulerFolder];
    this.scheduler = new Program(process.execPath, args);
    await this.scheduler.call("ready");
  }

  /** The page moves to the other replica, as behind a load balancer. */
  async stopReplica(index: number, signal: StopSignal): Promise<void> {
    this.pageLink.redirect(portOf(this.replicas[1 - index]));
    await this.replicas[index].stop(signal);
  }

  async startReplica(index: number): Promise<void> {
    await this.replicas[index].start();
  }

  /** Starts further readers, which the caller stops. Their connections have no faults. */
  async withNewReaders(isShared: boolean, use: (readers: Readers) => Promise<void>): Promise<void> {
    const readers = new Readers(this.plan.python);
    try {
      const replicas = this.replicas.map(({ socketUrl }) => socketUrl);
      await readers.follow("new", { nats: streamUrlOf(this.nats), replicas }, isShared);
      await use(readers);
    } finally {
      await readers.stop();
    }
  }

  /** What the running readers and `/state` show. */
  async read(): Promise<View[]> {
    const ofHttp = this.replicas.map((_, index) => this.#readHttp(index));
    return (await Promise.all([this.readers.read(), ...ofHttp])).flat();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const cleanUp of this.#cleanUps) await cleanUp();
  }

  #defer(cleanUp: () => unknown): void {
    this.#cleanUps.unshift(cleanUp);
  }

  async #link(name: string, port: number): Promise<Link> {
    const link = await Link.open(name, port);
    this.#defer(() => link.close());
    return link;
  }

  async #addReplica(name: string): Promise<void> {
    const link = await this.#link(`${name} to NATS`, this.nats.port);
    const replica = new Replica(
      {
        server: "own server",
        storage: this.plan.hasFiles ? "file and bucket" : "bucket",
        hasTypes: true,
      },
      streamUrlOf(link),
      await freePort(),
      this.#disk.newFolder(),
    );
    this.#defer(() => replica.stop("SIGKILL"));
    this.replicas.push(replica);
    this.replicaLinks.push(link);
    await replica.start();
  }

  async #openPage(): Promise<void> {
    this.pageLink = await this.#link("the page to its replica", portOf(this.replicas[0]));
    this.page = connect(`ws://${this.pageLink.address}`, { retryMinMs: 50, retryMaxMs: 500 });
    this.#defer(() => this.page.close({ lingerMs: 0 }).catch(() => {}));
  }

  async #startReaders(isShared: boolean): Promise<void> {
    const toNats = await this.#link("the running plexuses to NATS", this.nats.port);
    const toReplicas = await Promise.all(
      this.replicas.map((replica, index) =>
        this.#link(`the running clients to replica ${index + 1}`, portOf(replica)),
      ),
    );
    this.readerLinks.push(toNats, ...toReplicas);
    this.readers = new Readers(this.plan.python);
    this.#defer(() => this.readers.stop());
    const replicas = toReplicas.map(({ address }) => `ws://${address}`);
    await this.readers.follow("running", { nats: streamUrlOf(toNats), replicas }, isShared);
  }

  async #readHttp(index: number): Promise<View> {
    const text = await this.replicas[index].request("GET", `/state/${Setting.name}`);
    const { entries } = JSON.parse(text) as { entries: HttpEntry[] };
    const shown = entries.map(({ key, value: { value }, isStale, stale }) => [
      key,
      isStale ? `${value} (${stale?.reason})` : value,
    ]);
    return {
      name: `/state of replica ${index + 1}`,
      isHandler: false,
      shown: Object.fromEntries(shown) as View["shown"],
    };
  }
}

function streamUrlOf({ address }: { readonly address: string }): string {
  return `nats://${address}?stream=SITE`;
}

function portOf({ origin }: Replica): number {
  return Number(new URL(origin).port);
}
