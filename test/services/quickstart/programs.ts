/** Runs the built publisher and subscriber as processes. */
import { execFile } from "node:child_process";
import { renameSync } from "node:fs";
import { promisify } from "node:util";
import { build } from "esbuild";
import { LineProgram } from "../interop/line-program.ts";
import type { Endpoint } from "./links.ts";
import type { Version } from "./shared.ts";
import type { Line } from "./subscriber.ts";

/** Bundles zod into a program, which would otherwise spend much of its time on loading zod's files. */
async function bundle(program: string): Promise<string> {
  const path = `build/test/services/quickstart/${program}`;
  // Another test process may be running the bundle.
  const outfile = `${path}.${process.pid}.js`;
  await build({
    entryPoints: [`${path}.js`],
    outfile,
    bundle: true,
    format: "esm",
    platform: "node",
    external: ["plexo"],
  });
  renameSync(outfile, `${path}.bundle.js`);
  return `${path}.bundle.js`;
}

const files = { publisher: await bundle("publisher"), subscriber: await bundle("subscriber") };

function commandOf(
  program: keyof typeof files,
  { url, host }: Endpoint,
): readonly [string, ...string[]] {
  const command = [process.execPath, files[program], url] as const;
  return host?.command(command) ?? command;
}

/** Resolves when the publisher has exited. */
export async function publish(
  endpoint: Endpoint,
  version: Version,
  degrees: number,
  { awaitsReady = true }: { awaitsReady?: boolean } = {},
): Promise<void> {
  const [file, ...args] = commandOf("publisher", endpoint);
  args.push(version, `${degrees}`, ...(awaitsReady ? ["ready"] : []));
  await promisify(execFile)(file, args, { timeout: 60_000 });
}

export class Subscriber extends LineProgram<Line> {
  readonly #lines: Line[] = [];

  constructor(endpoint: Endpoint) {
    super("the subscriber", commandOf("subscriber", endpoint));
  }

  get schemaIncidents(): readonly string[] {
    return this.#lines
      .flatMap((line) => (line.event === "incident" ? [`${line.kind}: ${line.message}`] : []))
      .filter((text) => text.startsWith("schema"));
  }

  degreesOf(tank: string): readonly number[] {
    return this.#lines.flatMap((line) =>
      line.event === "handled" && line.tank === tank ? [line.degrees] : [],
    );
  }

  subscribed(): Promise<void> {
    return this.until("to subscribe", () =>
      this.#lines.some(({ event }) => event === "subscribed"),
    );
  }

  /** Resolves when it has handled or reported this many of the publisher's messages. */
  judged(count: number): Promise<void> {
    return this.until(
      `to handle or report ${count} messages`,
      () => this.degreesOf("A").length + this.schemaIncidents.length >= count,
    );
  }

  protected override take(line: Line): void {
    this.#lines.push(line);
  }

  protected override facts(): readonly string[] {
    return this.#lines.map((line) => JSON.stringify(line));
  }
}
