/** Site: two hosts on one network, and the programs that one test runs on them. */
import { type ChildProcessByStdio, spawn } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import type { Readable, Writable } from "node:stream";
import { text } from "node:stream/consumers";
import type { Finding } from "plexo/network";
import type { TestContext } from "vitest";
import { type Host, Lan } from "../../services/interop/epgm/lan.ts";
import { linesOf } from "../../support/cli/shell.ts";
import { topic } from "../../support/why/network.ts";

export const multicast = "multicast://?open";

export class Site {
  readonly cellar: Host;
  readonly office: Host;
  readonly #main: string;
  readonly #stops: (() => Promise<unknown>)[] = [];

  /**
   * @param context Concurrent tests need the `onTestFinished` of their own context.
   * @param main The file of the `plexo` command.
   */
  static async open(context: TestContext, main: string): Promise<Site> {
    const lan = await Lan.open({ near: ["cellar", "office"] });
    const site = new Site(lan, main);
    context.onTestFinished(async () => {
      await Promise.all(site.#stops.map((stop) => stop()));
      await lan[Symbol.asyncDispose]();
    });
    for (const host of lan.hosts) await host.ip("route", "add", "default", "dev", "eth0");
    return site;
  }

  private constructor(lan: Lan, main: string) {
    this.cellar = lan.host("cellar");
    this.office = lan.host("office");
    this.#main = main;
  }

  /** Starts `plexo send` on `cellar`, with ten messages a second. */
  startSender(url = multicast): void {
    const args = ["send", topic, "--wait", "0", "--quiet", "--via", url];
    const child = this.#start(this.cellar, this.#main, ...args);
    // It is killed while it is written to.
    child.stdin.on("error", () => {});
    const timer = setInterval(() => child.stdin.write("11\n"), 100);
    child.once("close", () => clearInterval(timer));
  }

  /** Starts a subscriber on `office`. Resolves when it has received a message. */
  async startSubscriber(url = multicast): Promise<void> {
    const program = `
      import { openGanglion, Plexus } from "plexo";
      const plexus = new Plexus({ name: "office", ganglia: [await openGanglion("${url}")] });
      plexus.on("incident", () => {});
      plexus.reactRaw("${topic}", () => console.log("received"));`;
    const { stdout } = this.#start(this.office, "--input-type=module", "-e", program);
    await once(stdout, "data");
    stdout.resume();
  }

  /** Runs `plexo why` on a host. */
  async findingsAt(host: Host, url = multicast): Promise<readonly Finding[]> {
    const { stdout } = this.#start(host, this.#main, "why", topic, "--via", url);
    return linesOf(await text(stdout)) as unknown as Finding[];
  }

  #start(host: Host, ...args: readonly string[]): ChildProcessByStdio<Writable, Readable, null> {
    const [file, ...rest] = host.command([process.execPath, ...args]);
    const child = spawn(file, rest, { stdio: ["pipe", "pipe", "inherit"] });
    const closed = once(child, "close");
    this.#stops.push(() => {
      child.kill("SIGKILL");
      return closed;
    });
    return child;
  }
}
