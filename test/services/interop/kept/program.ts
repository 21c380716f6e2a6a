/** KeptProgram: a program in a case about kept values, and what it has said. */
import { isDeepStrictEqual } from "node:util";
import { isOfProbe } from "../foos.ts";
import { LineProgram } from "../line-program.ts";
import type { KeptCommand } from "../peers/ours/kept.ts";

type Line =
  | { readonly event: "listening" | "joined" }
  | { readonly event: "arrived"; readonly value: string }
  | { readonly event: "state"; readonly values: readonly string[] }
  | { readonly event: "counted"; readonly counts: unknown }
  | {
      readonly event: "incident";
      readonly kind: string;
      readonly message: string;
      readonly topic?: string;
    };

export class KeptProgram extends LineProgram<Line> {
  /** The received Foos, without probes. */
  readonly values: string[] = [];
  /** Without those of connections, which depend on who starts first. */
  readonly incidents: string[] = [];
  /** The kept values that it knows, sorted and without probes; undefined until it knows all. */
  state: readonly string[] | undefined;
  #counts: unknown;
  readonly #probes = new Set<string>();
  readonly #said = new Set<string>();

  do(command: KeptCommand): void {
    this.tell(command);
  }

  listening(): Promise<void> {
    return this.until("to listen", () => this.#said.has("listening"));
  }

  /** Resolves when so many others listen to it. */
  async joined(receivers: number): Promise<void> {
    this.#said.delete("joined");
    this.do({ receivers });
    await this.until(`to have ${receivers} receivers`, () => this.#said.has("joined"));
  }

  /** Resolves when a probe has arrived. */
  probed(probe: string): Promise<void> {
    return this.until(`to get ${probe}`, () => this.#probes.has(probe));
  }

  arrived(value: string): Promise<void> {
    return this.until(`to get ${value}`, () => this.values.includes(value));
  }

  reported(text: string): Promise<void> {
    return this.until(`to report ${text}`, () =>
      this.incidents.some((each) => each.includes(text)),
    );
  }

  /** Resolves when it knows exactly these kept values. */
  knows(values: readonly string[]): Promise<void> {
    const wanted = [...values].sort();
    return this.until(`to know ${wanted.join(", ")}`, () => isDeepStrictEqual(this.state, wanted));
  }

  /** Its counters for Foo. */
  async counts(): Promise<unknown> {
    this.#said.delete("counted");
    this.do({ count: true });
    await this.until("to count", () => this.#said.has("counted"));
    return this.#counts;
  }

  protected override take(line: Line): void {
    this.#said.add(line.event);
    switch (line.event) {
      case "listening":
      case "joined":
        break;
      case "arrived":
        if (isOfProbe(line.value)) this.#probes.add(line.value);
        else this.values.push(line.value);
        break;
      case "state":
        this.state = line.values.filter((value) => !isOfProbe(value)).sort();
        break;
      case "counted":
        this.#counts = line.counts;
        break;
      case "incident":
        if (!line.kind.startsWith("connection-")) {
          this.incidents.push(`${line.kind} ${line.topic}: ${line.message}`);
        }
        break;
      default:
        line satisfies never;
    }
  }

  protected override facts(): readonly string[] {
    return [
      `it got ${this.values.join(", ") || "nothing"}`,
      `it knows ${this.state?.join(", ") ?? "nothing"}`,
      `incidents: ${this.incidents.join(", ") || "none"}`,
    ];
  }
}
