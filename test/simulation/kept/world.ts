/** World: programs, the networks between them, and the time. Equal seeds give equal worlds. */
import type { KeptMessage } from "../../../src/protocol/kept/control-messages.ts";
import type { ReadyOutput } from "../../../src/protocol/kept/kept-protocol.ts";
import { Random } from "../../../src/testing/random.ts";
import { EventQueue } from "../../../src/util/collections/event-queue.ts";
import { Clock } from "./clock.ts";
import { Network, type NetworkKind, type Packet, type Port } from "./network.ts";
import { Payloads } from "./payload.ts";
import { Program, type Traits } from "./program.ts";
import { Truth } from "./truth.ts";
import type { ServedValue, Unreadable } from "./values.ts";

const keyCount = 50;
const programsMax = 20;

const networkKinds: [NetworkKind, ...NetworkKind[]] = ["tcp", "tcp", "multicast", "blind"];

export class World {
  nowMs = 0;
  readonly random: Random;
  readonly networks: readonly Network[];
  readonly truth: Truth;
  /** Whether messages are turned into bytes and back, which takes longer. */
  readonly isEncoded: boolean;
  /** Whether changes are told to followers instead of sent as messages, as those of a network's picture are. */
  readonly isOnlyTalk: boolean;
  /** False if each sender has its own values, as with descriptions. */
  readonly valuesCompete: boolean;
  /** Whether every program has a store. */
  readonly isDurable: boolean;
  readonly hasWrongClocks: boolean;
  readonly payloads: Payloads;
  readonly programsMax: number;
  programs: Program[] = [];
  /** The programs that have ended, and whose stores no successor has opened. */
  restartable: Program[] = [];
  /** True while nothing goes wrong, so that programs that become ready must know everything. */
  isCalm = false;
  /** How many messages of each kind were said. */
  readonly said: Record<KeptMessage["kind"], number> = {
    lost: 0,
    follow: 0,
    beat: 0,
    beats: 0,
    query: 0,
    here: 0,
    ask: 0,
    told: 0,
    letter: 0,
  };
  readonly #queue = new EventQueue<Port, Packet | (() => void)>();
  readonly #show: ((line: string) => void) | undefined;
  readonly #notes: string[] = [];
  /** Also those that have ended. */
  readonly #programsById = new Map<string, Program>();
  #valueCount = 0;

  /** @param show Gets a line for each thing that happens. */
  constructor(seed: number, show?: (line: string) => void) {
    this.#show = show;
    this.random = new Random(seed);
    const { random } = this;
    this.isEncoded = random.onceIn(10);
    this.isOnlyTalk = seed % 5 === 4;
    this.valuesCompete = seed % 10 !== 9;
    this.isDurable = seed % 5 === 1 || seed % 5 === 3;
    this.hasWrongClocks = seed % 4 !== 2;
    this.truth = new Truth(this.isDurable);
    this.payloads = new Payloads(random.pick([8, 8, 8, 5_000]));
    this.programsMax = random.pick([3, 5, 8, programsMax]);
    const count = random.pick([1, 1, 2, 3]);
    this.networks = Array.from(
      { length: count },
      () => new Network(random.pick(networkKinds), this),
    );
  }

  // Time.

  after(delayMs: number, action: () => void): void {
    this.#queue.push(this.nowMs + delayMs, undefined, action);
  }

  deliver(packet: Packet, to: Port, atMs: number): void {
    this.#queue.push(atMs, to, packet);
  }

  run(durationMs: number): void {
    const untilMs = this.nowMs + durationMs;
    const queue = this.#queue;
    while (queue.nextAtMs <= untilMs && queue.take()) {
      this.nowMs = queue.atMs;
      const { target, payload } = queue;
      if (typeof payload === "function") payload();
      else if (payload && target?.program.isRunning === true && !target.isCut)
        target.arrive(payload);
    }
    this.nowMs = untilMs;
  }

  beginCalm(): void {
    this.isCalm = true;
    this.truth.calmSinceMs = this.nowMs;
  }

  // Programs.

  /** The subscribers that are not paused. */
  get followers(): Program[] {
    return this.programs.filter(({ subscriber, isStopped }) => subscriber && !isStopped);
  }

  start(traits: Partial<Traits> = {}): Program {
    const { random, networks } = this;
    const first = random.below(networks.length);
    const isBridge = random.chance(0.3);
    const id = (this.#programsById.size + 1).toString(16).padStart(16, "0");
    this.truth.changeCount += 1;
    const program = new Program(this, id, {
      networks: networks.filter((_, index) => index === first || isBridge),
      clock: new Clock(this),
      store: this.isDurable ? { id: `store of ${id}`, records: new Map() } : undefined,
      declaresDurable: random.chance(0.5),
      hasOlderSchema: random.chance(0.5),
      ...traits,
    });
    const joined = program.traits.networks.map((each) => networks.indexOf(each)).join(" and ");
    this.note(`${id} starts on ${joined}, with a clock error of ${program.clock.errorMs} ms`);
    this.programs.push(program);
    this.#programsById.set(id, program);
    return program;
  }

  /** Starts the successor of a program that has ended. See `Sender.restore`. */
  restart(predecessor: Program, refusedKey?: string): Program {
    this.restartable = this.restartable.filter((each) => each !== predecessor);
    const program = this.start(predecessor.traits);
    this.note(`${program.id} restores the values of ${predecessor.id}`);
    program.restore(refusedKey);
    return program;
  }

  stepClock({ id, clock }: Program): void {
    clock.step();
    this.note(`the clock of ${id} steps to an error of ${clock.errorMs} ms`);
  }

  /** Ends a program, which says goodbye, or is killed. */
  end(program: Program, isSudden: boolean): void {
    this.note(`${program.id} ${isSudden ? "is killed" : "closes"}`);
    this.truth.changeCount += 1;
    if (isSudden) program.crash();
    else program.close();
    this.programs = this.programs.filter((each) => each !== program);
    if (program.store !== undefined) this.restartable.push(program);
  }

  stop(program: Program): void {
    if (program.isStopped) return;
    this.note(`${program.id} stands still`);
    this.truth.changeCount += 1;
    program.stop();
  }

  goOn(program: Program): void {
    if (!program.isStopped) return;
    this.note(`${program.id} goes on`);
    this.truth.changeCount += 1;
    program.goOn();
  }

  cut(port: Port): void {
    this.note(`${port.name} is cut off from ${this.networks.indexOf(port.network)}`);
    this.truth.changeCount += 1;
    port.network.cut(port);
  }

  mend(port: Port): void {
    if (!port.isCut) return;
    this.note(`${port.name} is back on ${this.networks.indexOf(port.network)}`);
    this.truth.changeCount += 1;
    port.network.mend(port);
  }

  send(program: Program, unreadable?: Unreadable): void {
    const key = `${this.random.below(keyCount)}`;
    program.run(() => program.send(key, unreadable));
  }

  nextValueNumber(): number {
    return this.#valueCount++;
  }

  servedBy(sender: string, sequence: number): ServedValue {
    const served = this.#programsById.get(sender)?.sender.history.get(sequence);
    if (served === undefined) throw new Error(`${sender} has sent no message ${sequence}`);
    return served;
  }

  withdraw(program: Program): void {
    const key = `${this.random.below(keyCount)}`;
    program.run(() => program.withdraw(key));
  }

  markStale(program: Program): void {
    const key = `${this.random.below(keyCount)}`;
    program.run(() => program.markStale(key));
  }

  // What programs report.

  followed(program: Program): void {
    this.note(`${program.id} follows`);
    this.truth.followed(program);
  }

  becameReady(program: Program, output: ReadyOutput): void {
    this.note(
      `${program.id} is ready, ${output.isSure ? "sure" : "unsure"}, without ${output.missing.length}`,
    );
    this.truth.becameReady(program, output);
    if (this.isCalm) this.truth.checkComplete(program, this.truth.reachedFrom(program));
  }

  says(program: Program, message: KeptMessage, line: Port, peer: string | undefined): void {
    // What is for a neighbour that has gone is not sent.
    if (peer === undefined || line.known.has(peer) || line.isShared) this.said[message.kind] += 1;
    if (this.#show === undefined) return;
    const parts = Object.entries(message).flatMap(([name, part]) => {
      if (name === "topic" || name === "kind" || part === undefined) return [];
      return [`${name}=${Array.isArray(part) ? `(${part.length})` : String(part)}`];
    });
    const way = `${this.networks.indexOf(line.network)}:${peer ?? "all"}`;
    this.#show(
      `${this.nowMs.toFixed(1)} ${program.id} -> ${way} ${message.kind} ${parts.join(" ")}`,
    );
  }

  // The trace.

  note(text: string): void {
    const line = `${this.nowMs.toFixed(1)} ${text}`;
    this.#show?.(line);
    this.#notes.push(line);
    if (this.#notes.length > 24) this.#notes.shift();
  }

  /** What happened last. */
  get trace(): string {
    const kinds = this.networks.map(({ kind }, index) => `${index}: ${kind}`).join(", ");
    return [`networks ${kinds}`, ...this.#notes].join("\n  ");
  }
}
