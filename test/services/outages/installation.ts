/** Installation: `plexo serve` on one host, and a sensor on each of two others. It ends with its test. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import process from "node:process";
import { inject, type TestContext } from "vitest";
import { Site } from "../../release/mesh/site.ts";
import { endWithUs } from "../../support/end-with-us.ts";
import { setUpMosquitto } from "../../support/set-up/mosquitto.ts";

export const routes = ["a mesh with a key", "multicast", "MQTT", "NATS", "a bridge"] as const;
export type Route = (typeof routes)[number];

/** How many readings of each type each sensor has sent. */
export type Counts = Record<string, Record<string, number>>;

export interface Program {
  stdout: string;
  stderr: string;
  writeLine(line: string): void;
  end(signal: NodeJS.Signals): Promise<unknown>;
}

interface KeptState {
  readonly entries: readonly { key: string; value: { number: number } }[];
}

const clockErrorsMs = { cellar: 0, shed: -3_600_000 };
const rooms = Object.keys(clockErrorsMs);
const plexo = [process.execPath, resolve("dist/cli/main.js")];

export class Installation {
  readonly folder: string = mkdtempSync(join(tmpdir(), "plexo-outages-"));
  /** Added to the environment of each later `serve`. */
  serveEnv: Record<string, string> = {};
  readonly #context: TestContext;
  readonly #site: Site;
  readonly #sensors = new Map<string, Program>();
  readonly #wallOffsetMs = Date.now() - performance.now();
  #urls = { sensor: "", serve: "" };
  #keyFile: string | undefined;

  static async open(context: TestContext, route: Route): Promise<Installation> {
    const site = await Site.open(context, { near: ["pi", ...rooms] });
    const installation = new Installation(context, site);
    installation.#urls = await installation.#openRoute(route);
    return installation;
  }

  private constructor(context: TestContext, site: Site) {
    this.#context = context;
    this.#site = site;
    context.onTestFinished(({ task }) => {
      if (task.result?.state === "fail") site.print(`the log and all output are in ${this.folder}`);
      else rmSync(this.folder, { recursive: true });
    });
  }

  get clientUrl(): string {
    return `ws://${this.#site.lan.host("pi").address}:5590`;
  }

  /** How far the machine's wall clock has been set since the start, as after a pause of a virtual machine. */
  get clockStepMs(): number {
    return Math.round(Date.now() - performance.now() - this.#wallOffsetMs);
  }

  async startServe(...options: string[]): Promise<Program> {
    const command = [...plexo, "serve", this.#urls.serve, "--host", "0.0.0.0"];
    const files = ["--log", "log.mcap", "--max-size", "1GB", "--token-file", "token"];
    const serve = this.start("pi", [...command, ...files, ...options], this.serveEnv);
    await this.#prints(serve, "http://");
    return serve;
  }

  startSensor(room: keyof typeof clockErrorsMs): Program {
    const command = [process.execPath, resolve("test/services/outages/sensor.js")];
    const sensor = this.start(room, [
      ...command,
      room,
      this.#urls.sensor,
      `${clockErrorsMs[room]}`,
    ]);
    this.addSensor(room, sensor);
    return sensor;
  }

  /** @param sensor A program that responds to commands as sensor.js does. */
  addSensor(room: string, sensor: Program): void {
    this.#sensors.set(room, sensor);
  }

  /** After `stop`, the sensors stay online but send no more readings. */
  async commandSensors(command: "count" | "burst" | "stop"): Promise<Counts> {
    const counts: Counts = {};
    for (const [room, sensor] of this.#sensors) {
      sensor.stdout = "";
      sensor.writeLine(command);
      await this.#context.expect.poll(() => sensor.stdout).toContain("\n");
      counts[room] = JSON.parse(sensor.stdout) as Counts[string];
    }
    return counts;
  }

  /** Resolves when `serve` has a reading of each sensor that was sent after this call. */
  async receivesLive(): Promise<void> {
    const counts = await this.commandSensors("count");
    const token = readFileSync(join(this.folder, "token"), "utf8").trim();
    const curl = `curl -sS --noproxy "*" -H "Authorization: Bearer ${token}" 127.0.0.1:5590/state/dev.brewery.Kept.json`;
    const liveRooms = async () => {
      const { entries } = JSON.parse(await this.#site.sh("pi", curl)) as KeptState;
      return Object.keys(counts).filter((room) =>
        entries.some(({ key, value }) => key === room && value.number >= counts[room].Kept),
      );
    };
    await this.#context.expect.poll(liveRooms, { interval: 500 }).toEqual(Object.keys(counts));
  }

  /** Drops all packets between the sensors and the Pi. No host is notified. */
  async dropLink(): Promise<void> {
    await this.#site.lan.part(rooms);
  }

  async restoreLink(): Promise<void> {
    await this.#site.lan.heal(rooms);
  }

  /** Lets the Pi receive only this much more from the sensors, until `removeQuota`. */
  async setQuota(byteCount: number): Promise<void> {
    const rule = `iif eth0 quota over ${byteCount} bytes counter drop`;
    const chain = `chain input { type filter hook input priority 0; ${rule}; }`;
    await this.#site.lan.host("pi").nft(`table inet metered { ${chain}; }`);
  }

  async exceedsQuota(): Promise<void> {
    const rules = () => this.#site.lan.host("pi").nft("list table inet metered");
    await this.#context.expect.poll(rules, { interval: 500 }).toMatch(/counter packets [1-9]/);
  }

  async removeQuota(): Promise<void> {
    await this.#site.lan.host("pi").nft("delete table inet metered");
  }

  /** Starts the servers that the route needs. */
  async #openRoute(route: Route): Promise<{ sensor: string; serve: string }> {
    const { address } = this.#site.lan.host("pi");
    const shared = (url: string) => ({ sensor: url, serve: url });
    switch (route) {
      case "a mesh with a key":
        this.#keyFile = this.#site.makeKey();
        return shared("mesh://");
      case "multicast":
        for (const host of this.#site.lan.hosts)
          await host.ip("route", "add", "default", "dev", "eth0");
        return shared("multicast://?open");
      case "MQTT": {
        const { file, env } = await setUpMosquitto();
        writeFileSync(join(this.folder, "broker.conf"), "listener 1883\nallow_anonymous true\n");
        await this.#prints(this.start("pi", [file, "-c", "broker.conf"], env), "running");
        return shared(`mqtt://${address}`);
      }
      case "NATS":
        await this.#prints(this.start("pi", [inject("systemNatsServer")]), "Server is ready");
        return shared(`nats://${address}`);
      case "a bridge": {
        const { serve } = await this.#openRoute("NATS");
        this.start("pi", [...plexo, "bridge", "mesh://?open", serve, "--topic", "dev.brewery.>"]);
        return { sensor: "mesh://?open", serve };
      }
    }
  }

  async #prints(program: Program, text: string): Promise<void> {
    await this.#context.expect.poll(() => program.stdout + program.stderr).toContain(text);
  }

  start(host: string, command: readonly string[], env = {}): Program {
    const [file, ...args] = this.#site.lan.host(host).command(command as [string]);
    const child = spawn(file, args, {
      cwd: this.folder,
      // Linux may share the processors among sessions, so that one busy host would stall all others.
      detached: true,
      env: { PATH: process.env.PATH, PLEXO_KEY: this.#keyFile, ...env },
    });
    endWithUs(child);
    const ended = once(child, "close");
    const program: Program = {
      stdout: "",
      stderr: "",
      writeLine: (line) => child.stdin.write(`${line}\n`),
      end: (signal) => {
        child.kill(signal);
        return ended;
      },
    };
    for (const stream of ["stdout", "stderr"] as const) {
      child[stream].setEncoding("utf8").on("data", (text: string) => {
        program[stream] += text;
        const entry = `${new Date().toISOString()} ${host} ${child.pid}: ${text}`;
        writeFileSync(join(this.folder, "output.txt"), entry, { flag: "a" });
      });
    }
    this.#context.onTestFinished(() => program.end("SIGKILL"));
    return program;
  }
}
