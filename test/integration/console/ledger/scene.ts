/** A brewery on a mesh, whose programs send seeded values, and enter each into a ledger. */
import { spawn } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { Neuron, openGanglion, Plexus } from "plexo";
import { jsonCodec } from "plexo/json";
import { fileStore } from "plexo/store";
import { assert, expect, onTestFinished } from "vitest";
import * as z from "zod";
import { startProgram } from "../../../support/console/network.ts";
import { type RunningConsole, startConsole } from "../../../support/console/running-console.ts";
import { makeFolder, startServe } from "../../../support/console/running-serve.ts";
import { endWithUs } from "../../../support/end-with-us.ts";
import { expectSoon, Ledger, topicOf } from "./ledger.ts";

const typeOf = (name, schema, options) =>
  new Neuron(name, "dev.brewery", jsonCodec(schema), options);
const reading = z.object({ tank: z.string(), v: z.number() });
const types = {
  Temperature: typeOf("Temperature", reading, { keep: "tank" }),
  SetPoint: typeOf("SetPoint", reading, { keep: "tank", durable: true }),
  Alert: typeOf("Alert", reading, {}),
};
const Air = typeOf("Air", z.object({ n: z.number() }), { keep: true, historyMs: 3_600_000 });
const Filler = typeOf("Filler", z.string(), {});
const withClock = new URL("clock.js", import.meta.url).href;

export class Scene {
  readonly ledger = new Ledger();
  readonly via = `mesh://ledger-${randomUUID().slice(0, 8)}?interface=127.0.0.1`;
  readonly file = makeFolder();
  log = this.file("log.mcap");
  #seed = Number(process.env["TEST_SEED"] ?? 1);
  #probe: Plexus;
  #airCount = 0;

  serve() {
    const args = [this.via, "--log", this.log, "--max-size", "2MB"];
    return startServe(args, { cwd: this.file("."), import: withClock });
  }

  console(...files: string[]): Promise<RunningConsole> {
    return startConsole([...files, "--via", this.via], { import: withClock });
  }

  /** Sends the first values, and kills the probe of tank C. */
  async begin(page: RunningConsole): Promise<void> {
    const { ledger } = this;
    const cooling = await startProgram("cooling", this.via, {
      store: fileStore(this.file("cooling")),
    });
    this.#probe = await startProgram("probe", this.via);
    cooling.react(types.SetPoint, () => {});
    const names = async () => (await page.call("graph", {})).programs.map(({ name }) => name);
    await expectSoon(names).toEqual(expect.arrayContaining(["cooling", "probe"]));
    for (const [plexus, name] of [
      [cooling, "SetPoint"],
      [this.#probe, "Temperature"],
      [this.#probe, "Alert"],
    ]) {
      await this.#send(plexus, name, "A");
    }
    await ledger.arrived(page);
    const program = fileURLToPath(new URL("doomed.js", import.meta.url));
    const doomed = spawn(
      process.execPath,
      [program, this.via, String(ledger.next("Temperature"))],
      { stdio: "ignore" },
    );
    endWithUs(doomed);
    onTestFinished(() => void doomed.kill("SIGKILL"));
    await ledger.arrived(page);
    await expectSoon(names).toContain("doomed");
    doomed.kill("SIGKILL");
    const number = expect.any(Number);
    await expectSoon(() => ledger.failureIn(page)).toEqual({ silentMs: number, staleMs: number });
    ledger.failure = await ledger.failureIn(page);
    assert.equal(ledger.failure.silentMs, ledger.failure.staleMs, "the failure has two times");
  }

  /** Sends some values. The console of `plexo serve` also changes the set-point. */
  async play(page: RunningConsole): Promise<void> {
    const { isService } = await page.call("status", {});
    const topic = topicOf("SetPoint");
    const acts = [
      () => this.#send(this.#probe, "Temperature", this.#pick(["A", "B"])),
      () => this.#send(this.#probe, "Alert", "A"),
    ];
    const save = () =>
      page.call("send", {
        topic,
        key: "A",
        json: JSON.stringify({ tank: "A", v: this.ledger.next("SetPoint") }),
      });
    if (isService) acts.push(save);
    for (const act of [...acts, ...acts.map(() => this.#pick(acts))]) {
      await act();
      // A plot shows only the extremes of each of its intervals.
      await sleep(200);
    }
  }

  /** Sends enough to fill several parts of the log. */
  async fill(): Promise<void> {
    for (let count = 0; count < 20; count++) {
      await this.#probe.transmit(Filler, randomBytes(18_000).toString("base64"));
      await sleep(50);
    }
  }

  /** A sensor takes a reading while its network is down. The log fetches it, and takes over. */
  async catchUp(page: RunningConsole): Promise<void> {
    const sensor = new Plexus({ name: "sensor" });
    sensor.on("incident", () => {});
    onTestFinished(() => sensor.close({ lingerMs: 20 }));
    const missed = ++this.#airCount;
    await sensor.transmit(Air, { n: missed });
    await sleep(300);
    await sensor.transmit(Air, { n: 0 });
    sensor.infuse(await openGanglion(this.via));
    const query = { topic: Air.name, field: "n", bucketCount: 10_000 };
    const plotted = async () =>
      (await page.call("plot", query)).lines.flatMap(({ values }) => values);
    await expectSoon(plotted).toContain(missed);
  }

  /** Passes a command to clock.js, and waits until the log has taken over the last alert. */
  async takeOver(page: RunningConsole, command: string | number = "renew"): Promise<void> {
    const lastId = async () => (await this.ledger.listed(page, "Alert")).at(-1)?.id;
    await this.ledger.arrived(page);
    const before = await lastId();
    // The log leaves the last two seconds to the live history.
    await sleep(2_500);
    page.command.child.stdin.write(`${command}\n`);
    await expectSoon(lastId).not.toBe(before);
  }

  /** Sets the clock of the console's machine, and waits until the console has noticed that. */
  async step(page: RunningConsole, stepMs: number): Promise<void> {
    const offsetMs = async () => (await page.call("status", {})).nowMs - Date.now();
    const wantedMs = (await offsetMs()) + stepMs;
    page.command.child.stdin.write(`${stepMs}\n`);
    const isNear = async () => {
      await this.#probe.transmit(Filler, "");
      return Math.abs((await offsetMs()) - wantedMs) < Math.abs(stepMs) / 2;
    };
    await expectSoon(isNear).toBe(true);
  }

  async #send(plexus: Plexus, name: keyof typeof types, tank: string): Promise<void> {
    await plexus.ready(types[name], { receivers: 1, watchers: true });
    await plexus.transmit(types[name], { tank, v: this.ledger.next(name) });
  }

  #pick<T>(all: readonly T[]): T {
    this.#seed = (this.#seed * 48_271) % 2_147_483_647;
    return all[this.#seed % all.length];
  }
}
