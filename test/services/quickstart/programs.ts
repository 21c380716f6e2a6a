/** Runs the built publisher and subscriber as processes. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { LineProgram } from "../interop/line-program.ts";
import type { Endpoint } from "./links.ts";
import type { Version } from "./shared.ts";
import type { Line } from "./subscriber.ts";

function commandOf(program: string, { url, host }: Endpoint): readonly [string, ...string[]] {
  const command = [process.execPath, `build/test/services/quickstart/${program}.js`, url] as const;
  return host?.command(command) ?? command;
}

/** Resolves when the publisher has exited. */
export async function publish(
  endpoint: Endpoint,
  version: Version,
  degrees: number,
  { awaitsReady = true, receivers }: { awaitsReady?: boolean; receivers?: number } = {},
): Promise<void> {
  const [file, ...args] = commandOf("publisher", endpoint);
  args.push(version, `${degrees}`, ...(awaitsReady ? [`${receivers ?? "default"}`] : []));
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
