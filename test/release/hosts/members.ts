/** Members: the processes of the network, each on its host, and what they have reported. */
import { fileURLToPath } from "node:url";
import type { Host } from "../../services/interop/epgm/lan.ts";
import { LineProgram } from "../../services/interop/line-program.ts";
import type { Command, Line, MemberSettings, Row } from "./plan.ts";

/** Long, because 15 processes share two processors with other programs. */
const patienceMs = 120_000;

type Of<Event extends Line["event"]> = Extract<Line, { readonly event: Event }>;

export class Member extends LineProgram<Line> {
  readonly name: string;
  readonly host: Host;
  readonly number: number;
  state: Omit<Of<"state">, "event"> = { peers: 0, types: 0, map: "" };
  begunMs = Number.NaN;
  measured: Of<"measured"> | undefined;
  readonly faults: string[] = [];
  /** What the member has sent in each completed phase. */
  readonly sent = new Map<string, readonly Row[]>();
  readonly #said = new Set<string>();
  readonly #heard: (line: Line) => void;
  #missing = "nothing";

  /** @param heard Called with each line after it was handled. */
  constructor(host: Host, settings: MemberSettings, heard: (line: Line) => void) {
    const program = fileURLToPath(new URL("./member.js", import.meta.url));
    const node = [process.execPath, "--expose-gc", program, JSON.stringify(settings)] as const;
    super(settings.name, host.command([...node]), patienceMs);
    this.name = settings.name;
    this.host = host;
    this.number = settings.number;
    this.#heard = heard;
  }

  order(command: Command): void {
    this.tell(command);
  }

  /** Resolves when the member has reported this event of a phase. */
  async said(event: "sending" | "sent" | "complete", phase: string): Promise<void> {
    await this.until(`to say ${event} of ${phase}`, () => this.#said.has(`${event} ${phase}`));
  }

  async measure(): Promise<Of<"measured">> {
    this.measured = undefined;
    this.order({ do: "measure" });
    await this.until("to measure itself", () => this.measured !== undefined);
    // "as": `until` has checked it.
    return this.measured as unknown as Of<"measured">;
  }

  protected override take(line: Line): void {
    switch (line.event) {
      case "begun":
        this.begunMs = line.atMs;
        break;
      case "state":
        this.state = line;
        break;
      case "sent":
        this.sent.set(line.phase, line.rows);
        this.#said.add(`sent ${line.phase}`);
        break;
      case "sending":
      case "complete":
        this.#said.add(`${line.event} ${line.phase}`);
        break;
      case "behind":
        this.#missing = line.missing;
        break;
      case "fault":
        this.faults.push(line.message);
        break;
      case "measured":
        this.measured = line;
        break;
      case "first":
      case "moved":
        break;
      default:
        line satisfies never;
    }
    this.#heard(line);
  }

  /**
   * What the member has reported, for an error message: how many others it hears, its types, and what
   * it waits for.
   */
  get description(): string {
    const { peers, types, map } = this.state;
    return `${this.name} hears ${peers} and knows ${types} types (${map}); missing: ${this.#missing}`;
  }

  protected override facts(): readonly string[] {
    return [this.description, `faults: ${this.faults.slice(0, 3).join(", ") || "none"}`];
  }
}
