/** Program: one process, as its leader sees it. */
import { fileURLToPath } from "node:url";
import { LineProgram } from "../../services/interop/line-program.ts";
import type { Command, Line, MemberSettings, Values } from "./plan.ts";

/** Long, because the programs share the processors with others. */
const patienceMs = 60_000;

type Of<Event extends Line["event"]> = Extract<Line, { readonly event: Event }>;

export class Program extends LineProgram<Line> {
  readonly name: string;
  isStopped = false;
  isResting = true;
  readiness: Of<"ready"> | undefined;
  readonly #fault: (message: string) => void;
  #listens = false;
  #shown: Of<"shown"> | undefined;
  #showCount = 0;

  /** @param fault Called with what the program finds wrong. */
  constructor(settings: MemberSettings, fault: (message: string) => void) {
    const file = fileURLToPath(new URL("./member.js", import.meta.url));
    super(settings.name, [process.execPath, file, JSON.stringify(settings)], patienceMs);
    this.name = settings.name;
    this.#fault = fault;
  }

  listening(): Promise<void> {
    return this.until("to listen", () => this.#listens);
  }

  async ready(): Promise<Of<"ready">> {
    await this.until("to be ready", () => this.readiness !== undefined);
    // "as": `until` has checked it.
    return this.readiness as Of<"ready">;
  }

  work(): void {
    this.isResting = false;
    this.#order({ do: "work" });
  }

  async rest(): Promise<void> {
    this.#order({ do: "rest" });
    await this.until("to rest", () => this.isResting);
  }

  async show(): Promise<Of<"shown">> {
    const number = ++this.#showCount;
    this.#order({ do: "show", number });
    await this.until("to show what it knows", () => this.#shown?.number === number);
    // "as": `until` has checked it.
    return this.#shown as Of<"shown">;
  }

  /** Lets the system stop the process, until `goOn`. */
  stop(): void {
    this.#signal("SIGSTOP");
    this.isStopped = true;
  }

  goOn(): void {
    this.#signal("SIGCONT");
    this.isStopped = false;
  }

  protected override take(line: Line): void {
    switch (line.event) {
      case "listening":
        this.#listens = true;
        break;
      case "rested":
        this.isResting = true;
        break;
      case "ready":
        this.readiness = line;
        break;
      case "shown":
        this.#shown = line;
        break;
      case "fault":
        this.#fault(line.message);
        break;
      default:
        line satisfies never;
    }
  }

  protected override facts(): readonly string[] {
    return [this.isStopped ? "it is stopped" : "it is not stopped"];
  }

  #signal(signal: "SIGSTOP" | "SIGCONT"): void {
    if (this.processId !== undefined && this.runs) process.kill(this.processId, signal);
  }

  #order(command: Command): void {
    this.tell(command);
  }
}

/** What is in one of the two only, in a few words; empty if they are the same. */
export function differenceOf(found: Values, wanted: Values): string {
  const [has, wants] = [new Set(found), new Set(wanted)];
  const missing = wanted.filter((value) => !has.has(value));
  const surplus = found.filter((value) => !wants.has(value));
  const some = (values: Values): string => `${values.length} (${values.slice(0, 3).join(", ")})`;
  return [
    ...(missing.length > 0 ? [`misses ${some(missing)}`] : []),
    ...(surplus.length > 0 ? [`has too many: ${some(surplus)}`] : []),
  ].join(", ");
}
