/** Site: a Windows host under Wine and a Linux host, each in its own network namespace. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { onTestFinished } from "vitest";
import { type Host, Lan } from "../../services/interop/epgm/lan.ts";
import { setUpNamespaces } from "../../services/interop/epgm/namespaces.ts";
import { run } from "../../support/set-up/process.ts";
import { addRandomLibrary, setUpProject, setUpRuntimes, setUpWine } from "./set-up.ts";

type Command = readonly [string, ...string[]];

export interface Program {
  /** Standard output and standard error so far. */
  readonly output: () => string;
  succeeds(): Promise<void>;
  kill(): Promise<void>;
}

export class Site {
  readonly windows: Host;
  readonly linux: Host;
  /** The working directory of all programs. It is on drive C: for those under Wine. */
  readonly project: string;
  readonly #lan: Lan;
  readonly #folder: string;
  readonly #env: NodeJS.ProcessEnv;
  #programCount = 0;

  static async open(): Promise<Site> {
    await setUpNamespaces();
    await setUpWine();
    const runtimes = await setUpRuntimes();
    const folder = await mkdtemp(join(tmpdir(), "plexo-windows-"));
    const site = new Site(await Lan.open({ near: ["windows", "linux"] }), folder, runtimes);
    try {
      await site.#boot();
    } catch (error) {
      await site.close();
      throw error;
    }
    return site;
  }

  private constructor(lan: Lan, folder: string, runtimes: string) {
    this.#lan = lan;
    this.#folder = folder;
    this.windows = lan.host("windows");
    this.linux = lan.host("linux");
    this.project = join(folder, "drive_c", "Jürgen Müller", "Brauerei Süd");
    this.#env = {
      PATH: process.env["PATH"],
      HOME: folder,
      // Wine decodes file names by the locale.
      LC_ALL: "C.UTF-8",
      WINEPREFIX: folder,
      WINEPATH: `Z:${runtimes.replaceAll("/", "\\")}`,
      WINEDEBUG: "-all",
      // Wine would offer to download .NET and a browser.
      WINEDLLOVERRIDES: "mscoree=;mshtml=",
    };
  }

  async #boot(): Promise<void> {
    for (const host of this.#lan.hosts) await host.ip("route", "add", "default", "dev", "eth0");
    // The server outlives the pauses between programs, and ends by itself if the tests are killed.
    const script = "wineserver -p120 && wineboot -i && winecfg -v win10";
    const [file, ...args] = this.windows.command(["sh", "-c", `(${script}) >boot.txt 2>&1`]);
    await run(file, args, { cwd: this.#folder, env: this.#env }).catch((cause: unknown) => {
      throw new Error(readFileSync(join(this.#folder, "boot.txt"), "utf8"), { cause });
    });
    await addRandomLibrary(join(this.#folder, "drive_c/windows/system32"));
    await setUpProject(this.project);
  }

  /** Starts the Node of this host. The program ends with the test. */
  node(host: Host, ...args: readonly string[]): Program {
    const node: Command = host === this.windows ? ["wine", "node.exe"] : [process.execPath];
    return this.#start(host.command([...node, ...args]));
  }

  /** Starts Python on the Windows host. Under Wine it needs a terminal, which `script` provides. */
  python(file: string): Program {
    return this.#start(
      this.windows.command(["script", "-qec", `wine python.exe ${file}`, "/dev/null"]),
    );
  }

  #start([file, ...args]: Command): Program {
    // Under Wine, Node cannot write to a Unix pipe.
    const path = join(this.#folder, `output-${this.#programCount++}.txt`);
    const descriptor = openSync(path, "a");
    const child = spawn(file, args, {
      cwd: this.project,
      env: this.#env,
      stdio: ["ignore", descriptor, descriptor],
    });
    closeSync(descriptor);
    const exit = once(child, "exit");
    const output = (): string => readFileSync(path, "utf8");
    const kill = async (): Promise<void> => {
      child.kill("SIGKILL");
      await exit;
    };
    onTestFinished(kill);
    return {
      output,
      kill,
      async succeeds() {
        await exit;
        if (child.exitCode !== 0) throw new Error(`exit code ${child.exitCode}: ${output()}`);
      },
    };
  }

  async close(): Promise<void> {
    // Ends only the programs of this WINEPREFIX. The first command fails if none is left.
    await run("sh", ["-c", "wineserver -k; wineserver -w"], { env: this.#env });
    await this.#lan[Symbol.asyncDispose]();
    await rm(this.#folder, { recursive: true });
  }
}
