/** RequestProgram: a process that runs `peers/ours/requests.ts`, and what it has reported. */
import { LineProgram } from "../line-program.ts";
import type { RequestCommand } from "../peers/ours/requests.ts";
import type { ReportedIncident } from "../program.ts";
import { commandOf, type Version } from "../versions.ts";

type Report = "executed" | "aborted" | "logged";

type Line =
  | { readonly event: "done"; readonly id: number; readonly result?: unknown }
  | { readonly event: Report; readonly text: string }
  | ({ readonly event: "incident" } & ReportedIncident);

export class RequestProgram extends LineProgram<Line> {
  /** A responder starts its replies with its name. */
  readonly name: string;
  readonly reports: Readonly<Record<Report, string[]>> = { executed: [], aborted: [], logged: [] };
  /** Without those of connections, which depend on who starts first. */
  readonly incidents: string[] = [];
  readonly #results = new Map<number, unknown>();
  #commandCount = 0;

  constructor(role: string, version: Version, urls: readonly string[] | undefined) {
    const name = `${role} ${version}`;
    super(name, commandOf(version, "requests", name, urls));
    this.name = name;
  }

  /** Resolves with the result of the command. */
  async run(command: RequestCommand): Promise<unknown> {
    const id = this.#commandCount++;
    this.tell({ id, ...command });
    await this.until(`to finish ${JSON.stringify(command)}`, () => this.#results.has(id));
    return this.#results.get(id);
  }

  /** Resolves with the replies and errors, in order of arrival. */
  async askAll(request: string): Promise<string[]> {
    // "as": that is the result of this command.
    return (await this.run({ askAll: request })) as string[];
  }

  /** Resolves when it has reported all these texts. */
  reported(report: Report, ...texts: readonly string[]): Promise<void> {
    const isDone = (): boolean => texts.every((text) => this.reports[report].includes(text));
    return this.until(`to have ${report} ${texts.length}, the last "${texts.at(-1)}"`, isDone);
  }

  protected override take(line: Line): void {
    if (line.event === "done") this.#results.set(line.id, line.result);
    else if (line.event !== "incident") this.reports[line.event].push(line.text);
    else if (!line.kind.startsWith("connection-")) {
      this.incidents.push(
        `${this.name}: ${line.kind} ${line.reason} ${line.topic}: ${line.message}`,
      );
    }
  }

  protected override facts(): readonly string[] {
    return [
      ...Object.entries(this.reports).map(([report, texts]) => `${report}: ${texts.length}`),
      `incidents: ${this.incidents.join(", ") || "none"}`,
    ];
  }
}
