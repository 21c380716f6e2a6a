/** The faults that the operator causes. Each resolves when it has repaired what it broke. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../../src/testing/index.ts";
import type { StopSignal } from "../../../services/ways/settings/program.ts";
import type { History, Member } from "./history.ts";
import type { Link } from "./link.ts";
import type { Site } from "./site.ts";

const replicas: readonly Member[] = ["replica 1", "replica 2"];

export class Faults {
  readonly #site: Site;
  readonly #history: History;

  constructor(site: Site, history: History) {
    this.#site = site;
    this.#history = history;
  }

  /** Draws all that is random at once, so that timing cannot change a seed's later choices. */
  choose(random: Random): () => Promise<void> {
    const site = this.#site;
    const index = random.pick([0, 1]);
    const signal = random.pick(["SIGTERM", "SIGKILL"] as const);
    // After 3.5 s of silence, a sender's values are stale.
    const downMs = random.pick([0, 300, 1_000, 4_500]);
    const stallMs = random.pick([0, 700]);
    const readerLink = random.pick(site.readerLinks);
    const cut = (link: Link, ...members: Member[]) => this.#cut(link, members, stallMs, downMs);
    return random.pick([
      () => this.#restartReplica(index, signal, downMs),
      () => this.#deploy(index),
      () => this.#deploy(index),
      () => this.#killReplicas(),
      () => this.#restartScheduler(signal, downMs),
      () => this.#restartScheduler(signal, 0),
      () => this.#restartNats(downMs),
      () => cut(site.replicaLinks[index], replicas[index]),
      () => cut(site.schedulerLink, "scheduler"),
      () => cut(site.pageLink),
      () => cut(readerLink),
      () => cut(site.readerLinks[0]),
    ]);
  }

  async #restartReplica(index: number, signal: StopSignal, downMs: number): Promise<void> {
    this.#history.note(`${signal} for ${replicas[index]}`);
    await this.#history.outage("restart", [replicas[index]], async () => {
      await this.#site.stopReplica(index, signal);
      await sleep(downMs);
      await this.#site.startReplica(index);
    });
    this.#history.note(`${replicas[index]} is ready`);
  }

  /** Stops the second replica only when the first is ready again. */
  async #deploy(firstIndex: number): Promise<void> {
    await this.#restartReplica(firstIndex, "SIGTERM", 0);
    await this.#restartReplica(1 - firstIndex, "SIGTERM", 0);
  }

  async #killReplicas(): Promise<void> {
    await Promise.all(replicas.map((_, index) => this.#restartReplica(index, "SIGKILL", 0)));
  }

  async #restartScheduler(signal: StopSignal, downMs: number): Promise<void> {
    this.#history.note(`${signal} for the scheduler`);
    await this.#history.outage("restart", ["scheduler"], async () => {
      await this.#site.scheduler.stop(signal);
      await sleep(downMs);
      await this.#site.startScheduler();
    });
    this.#history.note("the scheduler is ready");
  }

  async #restartNats(downMs: number): Promise<void> {
    this.#history.note("NATS stops");
    await this.#history.outage("cut", [...replicas, "scheduler"], async () => {
      await this.#site.nats.stop();
      await sleep(downMs);
      await this.#site.nats.restart();
    });
    this.#history.note("NATS runs");
  }

  /** @param stallMs For how long the link loses data before its peers notice. */
  async #cut(link: Link, members: Member[], stallMs: number, downMs: number): Promise<void> {
    this.#history.note(`the link from ${link.name} breaks, after losing data for ${stallMs} ms`);
    await this.#history.outage("cut", members, async () => {
      link.stall();
      await sleep(stallMs);
      link.cut();
      await sleep(downMs);
      link.restore();
    });
    this.#history.note(`the link from ${link.name} is back`);
  }
}
