/** Program: a process in a case, and what it has reported so far. */
import { isDeepStrictEqual } from "node:util";
import { isOfProbe } from "./foos.ts";
import { LineProgram } from "./line-program.ts";

/** An error that a program reports. The original reports none. */
export interface ReportedIncident {
  readonly kind: string;
  readonly reason?: string;
  readonly topic?: string;
  readonly message: string;
}

/** A line of a program: an object with the name of the event. */
type Line =
  | { readonly event: "listening" }
  | { readonly event: "arrived"; readonly value: unknown }
  | { readonly event: "probed"; readonly network: number; readonly probe: string }
  | ({ readonly event: "incident" } & ReportedIncident);

export class Program extends LineProgram<Line> {
  /** The received messages, oldest first, without probes and their answers. */
  readonly values: unknown[] = [];
  readonly incidents: ReportedIncident[] = [];
  /** When the last of `values` arrived, by `performance.now()`. */
  lastArrivalMs = 0;
  readonly #probes: unknown[] = [];
  /** Only for a plexus: its networks, with the probes that have arrived from each. */
  readonly #probedFrom = new Set<string>();
  #listens = false;

  /** Resolves when the program listens, and reacts to messages. */
  listening(): Promise<void> {
    return this.until("to listen", () => this.#listens);
  }

  /** Resolves when `count` values have arrived. */
  arrived(count: number): Promise<void> {
    return this.until(`to get ${count} messages`, () => this.values.length >= count);
  }

  /** Resolves when this probe, or the answer to one, has arrived. */
  probed(probe: unknown): Promise<void> {
    const hasCome = (): boolean => this.#probes.some((each) => isDeepStrictEqual(each, probe));
    return this.until(`to get ${JSON.stringify(probe)}`, hasCome);
  }

  /** Resolves when the program has reported an incident of this kind. */
  reported(kind: string): Promise<void> {
    const isReported = (): boolean => this.incidents.some((each) => each.kind === kind);
    return this.until(`to report ${kind}`, isReported);
  }

  /** Resolves when `count` different probes have arrived, counted separately for each network. */
  probedFrom(count: number): Promise<void> {
    return this.until(`to get ${count} probes`, () => this.#probedFrom.size >= count);
  }

  protected override take(line: Line): void {
    switch (line.event) {
      case "listening":
        this.#listens = true;
        break;
      case "arrived":
        this.#arrived(line.value);
        break;
      case "probed":
        this.#probedFrom.add(`${line.network} ${line.probe}`);
        break;
      case "incident":
        this.incidents.push(line);
        break;
    }
  }

  protected override facts(): readonly string[] {
    const [first] = this.incidents;
    return [
      `messages: ${this.values.length}`,
      `incidents: ${this.incidents.length}`,
      ...(first === undefined ? [] : [`the first: ${first.kind}, ${first.message}`]),
    ];
  }

  #arrived(value: unknown): void {
    if (isOfProbe(value)) {
      this.#probes.push(value);
      return;
    }
    this.values.push(value);
    this.lastArrivalMs = performance.now();
  }
}
