/** Member: a program on its own host with a multicast node, of this package, its previous release or the original. */
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { Host } from "../epgm/lan.ts";
import { LineProgram } from "../line-program.ts";
import type { MulticastCommand, MulticastSettings } from "../peers/ours/multicast.ts";
import { programOfPrevious } from "../set-up/previous.ts";

export type MemberKind = "ours" | "previous" | "original";

/** The address of a type at a member, and how long it took to get it. */
export interface Adapted {
  readonly type: string;
  readonly tookMs: number;
  readonly address: string;
}

type Line =
  | { readonly event: "listening" }
  | { readonly event: "peers"; readonly count: number }
  | ({ readonly event: "adapted" } & Adapted)
  | { readonly event: "arrived"; readonly type: string; readonly text: string }
  | { readonly event: "incident"; readonly kind: string; readonly message: string };

/** Long, because programs start slowly on a busy machine, and heartbeats take time. */
const patienceMs = 60_000;

export interface MemberOptions {
  readonly kind: MemberKind;
  readonly host: Host;
  /** The Python that runs the original; undefined if none of its nodes takes part. */
  readonly python: string | undefined;
  readonly heartbeatIntervalMs: number;
  /** Only for `ours`. Default: a constructor with the address of the host. */
  readonly url?: MulticastSettings["url"];
}

export class Member extends LineProgram<Line> {
  readonly kind: MemberKind;
  readonly name: string;
  readonly adapted = new Map<string, Adapted>();
  /** The numbers of received messages, by `TYPE SENDER`, not counting probes. */
  readonly arrived = new Map<string, number[]>();
  readonly incidents: string[] = [];
  readonly #probed = new Set<string>();
  #peerCount = 0;

  constructor({ kind, host, python, heartbeatIntervalMs, url }: MemberOptions) {
    const settings: MulticastSettings = {
      name: host.name,
      interface: host.address,
      network: "239.255.0.0/16",
      port: 5560,
      heartbeatIntervalMs,
      // The previous release refuses these options.
      ...(kind === "ours" && { open: true, url }),
    };
    const command = [...programOf(kind, python), JSON.stringify(settings)] as const;
    super(`${kind}, ${host.name},`, host.command(command), patienceMs);
    this.kind = kind;
    this.name = host.name;
  }

  /** Resolves when the member hears `count` others. */
  hears(count: number): Promise<void> {
    return this.until(`to hear ${count} others`, () => this.#peerCount === count);
  }

  /** Lets the member use a type. Resolves when it has an address for it. */
  async adapt(type: string): Promise<Adapted> {
    this.do({ adapt: type });
    await this.until(`to get an address for ${type}`, () => this.adapted.has(type));
    const adapted = this.adapted.get(type);
    if (adapted === undefined) throw new Error(`${this.name} has forgotten ${type}`);
    return adapted;
  }

  do(command: MulticastCommand): void {
    this.tell(command);
  }

  /** Resolves when a probe of this type has arrived from this sender. */
  probed(type: string, sender: string): Promise<void> {
    return this.until(`to hear ${sender} on ${type}`, () => this.#probed.has(`${type} ${sender}`));
  }

  /** Resolves when the message with this number has arrived. */
  reached(type: string, sender: string, index: number): Promise<void> {
    const wanted = `to get message ${index} of ${type} from ${sender}`;
    return this.until(wanted, () => this.of(type, sender).at(-1) === index);
  }

  of(type: string, sender: string): readonly number[] {
    return this.arrived.get(`${type} ${sender}`) ?? [];
  }

  protected override take(line: Line): void {
    switch (line.event) {
      case "listening":
        break;
      case "peers":
        this.#peerCount = line.count;
        break;
      case "adapted":
        this.adapted.set(line.type, line);
        break;
      case "arrived":
        this.#arrive(line.type, line.text);
        break;
      case "incident":
        this.incidents.push(`${line.kind}: ${line.message}`);
        break;
      default:
        line satisfies never;
    }
  }

  protected override facts(): readonly string[] {
    const counts = [...this.arrived].map(([from, indexes]) => `${from}: ${indexes.length}`);
    return [
      `it hears ${this.#peerCount}`,
      `its addresses: ${[...this.adapted.values()].map(({ type, address }) => `${type} ${address}`).join(", ") || "none"}`,
      `came: ${counts.join(", ") || "nothing"}`,
      `incidents: ${this.incidents.join(", ") || "none"}`,
    ];
  }

  #arrive(type: string, text: string): void {
    const [sender = "", index] = text.split(" ");
    const from = `${type} ${sender}`;
    if (index === "probe") this.#probed.add(from);
    else this.arrived.set(from, [...(this.arrived.get(from) ?? []), Number(index)]);
  }
}

function programOf(kind: MemberKind, python = "python3"): readonly [string, ...string[]] {
  switch (kind) {
    case "ours":
      return [
        process.execPath,
        fileURLToPath(new URL("../peers/ours/multicast.js", import.meta.url)),
      ];
    case "previous":
      return [process.execPath, programOfPrevious("multicast")];
    case "original":
      // -B: writes no compiled files beside the sources.
      return [python, "-B", resolve("test/services/interop/peers/original/multicast.py")];
  }
}
