/**
 * The senders and receivers of the EPGM benchmark: programs on hosts of their own, by plexo or libzmq.
 */
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { Host } from "../../test/services/interop/epgm/lan.ts";
import { LineProgram } from "../../test/services/interop/line-program.ts";

export type Kind = "ours" | "libzmq";

export interface EndSettings {
  readonly role: "sender" | "receiver";
  readonly interface: string;
  readonly group: string;
  readonly kilobitsPerSecond: number;
  /** Whether a sender of plexo limits its rate and bursts to what receivers of libzmq can handle. */
  readonly foreign: boolean;
  readonly byteCount: number;
  readonly count: number;
  /** The index of the message at which the measurement starts. */
  readonly from: number;
}

/**
 * Returns the index of the message at which the measurement starts. The first 40 % are not measured:
 * libzmq may send a full second's allowance at once, and Node programs get faster in their first
 * second.
 */
export function measuredFrom(count: number): number {
  return Math.floor(count * 0.4);
}

export interface Received {
  /** The time from the message `from` to the last one. */
  readonly tookMs: number;
  readonly gotCount: number;
  readonly gapCount: number;
  readonly isOrdered: boolean;
  readonly cpuMs: number;
}

export interface Used {
  readonly cpuMs: number;
  /** How many packets a sender has repeated; -1 if it does not count them. */
  readonly repairs: number;
}

const patienceMs = 60_000;

type Line =
  | { readonly event: "ready" | "probed" }
  | ({ readonly event: "done" } & Received)
  | ({ readonly event: "cpu" } & Used);

export class End extends LineProgram<Line> {
  #isReady = false;
  #hasProbed = false;
  #received: Received | undefined;
  #used: Used | undefined;

  constructor(kind: Kind, python: string, host: Host, settings: EndSettings) {
    const program: [string, ...string[]] =
      kind === "ours"
        ? [process.execPath, fileURLToPath(new URL("./end.js", import.meta.url))]
        : [python, "-B", resolve("bench/epgm/end.py")];
    const text = JSON.stringify({ ...settings, interface: host.address });
    super(`${kind}, the ${settings.role},`, host.command([...program, text]), patienceMs);
  }

  ready(): Promise<void> {
    return this.until("to be ready", () => this.#isReady);
  }

  probed(): Promise<void> {
    return this.until("to be probed", () => this.#hasProbed);
  }

  async done(): Promise<Received> {
    await this.until("to get the last message", () => this.#received !== undefined);
    // "as": `until` has just waited for this value.
    return this.#received as unknown as Received;
  }

  /** The processor time and the repairs of this program since it was ready. */
  async used(): Promise<Used> {
    this.#used = undefined;
    this.tell("cpu");
    await this.until("to say what it used", () => this.#used !== undefined);
    // "as": `until` has just waited for this value.
    return this.#used as unknown as Used;
  }

  protected override take(line: Line): void {
    switch (line.event) {
      case "ready":
        this.#isReady = true;
        break;
      case "probed":
        this.#hasProbed = true;
        break;
      case "done":
        this.#received = line;
        break;
      case "cpu":
        this.#used = line;
        break;
    }
  }

  protected override facts(): readonly string[] {
    return [];
  }
}

/** Ends all programs that were added, however the run went. */
export class Ends implements AsyncDisposable {
  readonly #ends: End[] = [];

  add(end: End): End {
    this.#ends.push(end);
    return end;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const end of this.#ends) await end[Symbol.asyncDispose]();
  }
}
