/** The built `plexo console` in a process of its own, and its page in Chromium. */
import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import process from "node:process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import type { Browser, Page } from "puppeteer-core";
// oxlint-disable-next-line no-restricted-imports -- The API of the console has no entry point, and these are only its types.
import type { Api, Input, Output, Result } from "../../src/server/console/api.ts";
import { endWithUs } from "../../test/support/end-with-us.ts";

export interface Settings {
  readonly browser: Browser;
  readonly isQuick: boolean;
  readonly durationMs: number;
}

const command = fileURLToPath(new URL("../../../dist/cli/main.js", import.meta.url));

export class RunningConsole implements Disposable {
  readonly url: URL;
  readonly #child: ChildProcess;

  private constructor(child: ChildProcess, url: URL) {
    this.#child = child;
    this.url = url;
  }

  static start(via: string): Promise<RunningConsole> {
    return RunningConsole.startWith("--via", via);
  }

  static startWith(...given: readonly string[]): Promise<RunningConsole> {
    return RunningConsole.run("console", ...given, "--no-open");
  }

  static async run(...given: readonly string[]): Promise<RunningConsole> {
    const args = [command, ...given, "--port", "0"];
    const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
    endWithUs(child);
    for await (const line of createInterface(child.stdout)) {
      return new RunningConsole(child, new URL(line));
    }
    throw new Error("plexo console ended without printing its URL");
  }

  /** The URL of the page with a view, such as `{ topic }`. */
  urlOf(view: Readonly<Record<string, string>>): string {
    return `${this.url.href}&${new URLSearchParams(view).toString()}`;
  }

  async call<Name extends keyof Api>(name: Name, input: Input<Name>): Promise<Output<Name>> {
    // "as": there is an output for each input.
    return (await this.callEach(name, [input]))[0] as Output<Name>;
  }

  /** @param inputs At most 64. */
  async callEach<Name extends keyof Api>(
    name: Name,
    inputs: readonly Input<Name>[],
  ): Promise<Output<Name>[]> {
    const token = new URLSearchParams(this.url.hash.slice(1)).get("token");
    const response = await fetch(new URL("/api", this.url), {
      method: "POST",
      headers: {
        authorization: `Bearer ${token}`,
        origin: this.url.origin,
        "content-type": "application/json",
      },
      body: JSON.stringify(inputs.map((input) => ({ name, input }))),
    });
    if (!response.ok) throw new Error(`${name} has failed: ${await response.text()}`);
    // "as": this is the contract of the API.
    return ((await response.json()) as Result<Output<Name>>[]).map((result) => {
      if ("error" in result) throw new Error(`${name} has failed: ${result.error}`);
      return result.output;
    });
  }

  get residentBytes(): number {
    return this.#bytesOf("VmRSS");
  }

  get peakResidentBytes(): number {
    return this.#bytesOf("VmHWM");
  }

  #bytesOf(name: string): number {
    const status = readFileSync(`/proc/${this.#child.pid}/status`, "utf8");
    return Number(new RegExp(`${name}:\\s*(\\d+)`).exec(status)?.[1]) * 1024;
  }

  get cpuMs(): number {
    const fields = readFileSync(`/proc/${this.#child.pid}/stat`, "utf8").split(") ")[1]?.split(" ");
    // User and system time, in hundredths of a second.
    return (Number(fields?.[11]) + Number(fields?.[12])) * 10;
  }

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }
}

/** The marker at the end of a plotted line. */
export const plotted = ".plot-end";

/** Resolves with the wall-clock time of the first frame in which the page has all these elements. */
export async function shownAtMs(page: Page, ...selectors: readonly string[]): Promise<number> {
  const script = `new Promise((resolve, reject) => {
    const selectors = ${JSON.stringify(selectors)};
    setTimeout(() => reject(new Error("the page does not show " + selectors)), 60_000);
    const look = () => {
      if (selectors.every((each) => document.querySelector(each))) resolve(Date.now());
      else requestAnimationFrame(look);
    };
    look();
  })`;
  return Number(await page.evaluate(script));
}

export async function until(isTrue: () => Promise<boolean>, timeoutMs: number): Promise<boolean> {
  const endsMs = performance.now() + timeoutMs;
  while (!(await isTrue())) {
    if (performance.now() > endsMs) return false;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  return true;
}
