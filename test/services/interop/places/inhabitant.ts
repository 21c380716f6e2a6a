/** Inhabitant: a plexo multicast node on a host, and what it has reported. */
import { fileURLToPath } from "node:url";
import type { MulticastOptions } from "plexo/multicast";
import type { Host } from "../epgm/lan.ts";
import { LineProgram } from "../line-program.ts";

type Line =
  | { readonly event: "open"; readonly interface: string }
  | { readonly event: "refused"; readonly message: string }
  | { readonly event: "incident"; readonly kind: string; readonly message: string }
  | { readonly event: "peers"; readonly count: number }
  | { readonly event: "ready" | "sent"; readonly type: string }
  | { readonly event: "heard"; readonly type: string; readonly from: string };

const program = fileURLToPath(new URL("../peers/ours/multicast-node.js", import.meta.url));
const patienceMs = 60_000;

export interface Inhabiting {
  readonly host: Host;
  readonly options?: MulticastOptions;
  /** The types it listens to. */
  readonly types?: readonly string[];
  /** The maximum number of open files. */
  readonly filesMax?: number;
}

export class Inhabitant extends LineProgram<Line> {
  interface = "";
  peerCount = 0;
  refusal = "";
  readonly incidents: string[] = [];
  readonly ready = new Set<string>();
  readonly sent = new Set<string>();
  /** Each received type, with the address from which it came. */
  readonly heard = new Set<string>();

  constructor({ host, options = {}, types = [], filesMax }: Inhabiting) {
    const node = [
      process.execPath,
      program,
      JSON.stringify({ open: true, ...options }),
      ...types,
    ] as const;
    const limit = ["sh", "-c", `ulimit -n ${filesMax}; exec "$@"`, "sh"] as const;
    super(
      `the node on ${host.name}`,
      host.command(filesMax ? [...limit, ...node] : node),
      patienceMs,
    );
  }

  /** Resolves when `isDone` returns true, which is checked after each line. */
  override until(wanted: string, isDone: () => boolean): Promise<void> {
    return super.until(wanted, isDone);
  }

  /** Resolves when the node has joined its network. */
  async open(): Promise<this> {
    await this.until("to open", () => this.interface !== "" || this.refusal !== "");
    if (this.refusal !== "") throw new Error(this.refusal);
    return this;
  }

  async refused(pattern: RegExp): Promise<void> {
    await this.until(`to refuse by ${pattern}`, () => pattern.test(this.refusal));
  }

  async told(pattern: RegExp): Promise<void> {
    const isTold = (): boolean => this.incidents.some((incident) => pattern.test(incident));
    await this.until(`to tell ${pattern}`, isTold);
  }

  async meets(count: number): Promise<void> {
    await this.until(`to hear ${count} others`, () => this.peerCount === count);
  }

  protected override take(line: Line): void {
    switch (line.event) {
      case "open":
        this.interface = line.interface;
        break;
      case "refused":
        this.refusal = line.message;
        break;
      case "incident":
        this.incidents.push(`${line.kind}: ${line.message}`);
        break;
      case "peers":
        this.peerCount = line.count;
        break;
      case "ready":
      case "sent":
        this[line.event].add(line.type);
        break;
      case "heard":
        this.heard.add(`${line.type} ${line.from}`);
        break;
      default:
        line satisfies never;
    }
  }

  protected override facts(): readonly string[] {
    return [
      `by ${this.interface || "no interface"} it hears ${this.peerCount} others`,
      `refusal: ${this.refusal || "none"}`,
      `incidents: ${this.incidents.join(" | ") || "none"}`,
      `ready ${this.ready.size}, sent ${this.sent.size}, heard ${this.heard.size}`,
    ];
  }
}
