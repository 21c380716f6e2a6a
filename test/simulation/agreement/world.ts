/** World: runs one schedule with its nodes, events and checkers. */
import { AddressSpace, reservedCount } from "../../../src/protocol/consensus/address-space.ts";
import type { ControlMessage } from "../../../src/protocol/consensus/messages/message.ts";
import type { AgreementOutput } from "../../../src/protocol/consensus/output.ts";
import { Random } from "../../../src/testing/random.ts";
import { SimNetwork } from "../../../src/testing/sim-network.ts";
import { AgreementHost, type Place } from "./agreement-host.ts";
import { Violation } from "./checkers/checker.ts";
import { convergenceMsMax, convergenceName, convergenceProblem } from "./checkers/convergence.ts";
import { DataPlane } from "./data-plane.ts";
import { forgedIntervalMsMax, forgedMessage } from "./forger.ts";
import { type PyplexoMeetings, pyplexoMeetings } from "./pyplexo-meetings.ts";
import { PyplexoNode } from "./pyplexo-node.ts";
import type { Happening, Schedule } from "./schedule.ts";
import { describeEvent, describeOutput } from "./trace.ts";
import { type Seen, Watch } from "./watch.ts";

/** If messages are lost, a run may take this many times longer to converge. */
const patience = 6;

/** The last data messages are sent this long before the end, so that all of them can arrive. */
const dataRestMs = 3_500;

/** The time since 1970 at the start of a run, for the clocks of pyplexo's nodes. */
const epochMs = 1_800_000_000_000;

/** The result of a run without a violation. */
export interface Outcome extends Seen, PyplexoMeetings {
  readonly deliveredCount: number;
  /** True if the nodes did not converge in time, but later. */
  readonly isLate: boolean;
  /** True if messages are still lost after the chaos, or nodes of pyplexo take part. */
  readonly mayBeLate: boolean;
}

export class World {
  readonly #schedule: Schedule;
  readonly #space: AddressSpace;
  readonly #network: SimNetwork<ControlMessage, AgreementOutput>;
  readonly #random: Random;
  readonly #hosts: AgreementHost[] = [];
  /** The host of each node in the network, by index. */
  readonly #hostAt: (AgreementHost | undefined)[] = [];
  readonly #pyplexoAt: (PyplexoNode | undefined)[] = [];
  readonly #forger: Place | undefined;
  readonly #data: DataPlane | undefined;
  readonly #trace: ((line: string) => void) | undefined;
  readonly #watch: Watch;
  #dataEndsMs = Number.POSITIVE_INFINITY;
  /** The share of messages that is lost, by kind. */
  readonly #hushed = new Map<ControlMessage["kind"], number>();

  /** @param trace Called with a line for everything that happens. */
  constructor(schedule: Schedule, trace?: (line: string) => void) {
    this.#schedule = schedule;
    this.#trace = trace;
    this.#space = spaceOf(schedule);
    this.#network = new SimNetwork({
      seed: schedule.seed,
      faults: schedule.chaosFaults,
      perform: (place, output) => this.#perform(place, output),
    });
    this.#random = new Random(this.#network.random.uint32());
    for (const plan of schedule.nodes) this.#addNode(plan);
    if (schedule.kind === "flood") this.#forger = this.#network.addNode({ name: "forger" });
    this.#watch = new Watch(schedule, this.#space, () => this.#network.stepCount);
    this.#data = schedule.dataTypes.length > 0 ? this.#dataPlane() : undefined;
    if (trace !== undefined) this.#network.tap((event) => trace(describeEvent(event)));
  }

  /** @throws {Violation} for the first broken guarantee. */
  run(): Outcome {
    const network = this.#network;
    for (const happening of this.#schedule.happenings) {
      network.at(happening.atMs, () => this.#let(happening));
    }
    if (this.#data !== undefined) this.#sendData(this.#data);
    network.run(this.#schedule.chaosMs);
    this.#calmDown();
    const isLate = this.#converge();
    this.#watch.ended(network.nowMs);
    return this.#outcome(isLate);
  }

  #calmDown(): void {
    const network = this.#network;
    network.merge();
    this.#hushed.clear();
    for (const host of this.#hosts) host.expectNothing();
    network.setFaults(this.#schedule.quietFaults);
    this.#say("--- it becomes quiet");
    // Messages still under way may come from nodes that are gone.
    network.run(Math.max(network.nowMs, network.lastArrivalMs));
  }

  /**
   * Waits until all nodes agree.
   * @returns True if that took too long.
   * @throws {Violation} if they never agree.
   */
  #converge(): boolean {
    const network = this.#network;
    const sinceMs = network.nowMs;
    const takesMs = convergenceMsMax([
      ...this.#schedule.nodes.map(({ intervalMs }) => intervalMs),
      // The forged nodes have to be given up, too.
      this.#forger === undefined ? 0 : forgedIntervalMsMax,
    ]);
    this.#dataEndsMs = sinceMs + takesMs - dataRestMs;
    const typeNames = new Set(this.#schedule.typeNames);
    for (let waits = 0; ; waits += 1) {
      network.run(network.nowMs + takesMs);
      const problem = convergenceProblem(this.#hosts, typeNames);
      if (problem === undefined) return waits > 0;
      if (this.#mayBeLate && waits < patience) continue;
      const tookMs = Math.round(network.nowMs - sinceMs);
      throw new Violation(convergenceName, `${problem}, ${tookMs} ms after it became quiet`);
    }
  }

  get #mayBeLate(): boolean {
    return this.#schedule.quietFaults.loss > 0 || this.#pyplexoNodes.length > 0;
  }

  get #pyplexoNodes(): PyplexoNode[] {
    return this.#pyplexoAt.flatMap((node) => node ?? []);
  }

  #outcome(isLate: boolean): Outcome {
    const { seen } = this.#watch;
    return {
      ...seen,
      ...pyplexoMeetings(this.#hosts, this.#pyplexoNodes),
      checkedCounts: { ...seen.checkedCounts, [convergenceName]: 1 },
      deliveredCount: this.#network.deliveredCount,
      isLate,
      mayBeLate: this.#mayBeLate,
    };
  }

  #addNode(plan: Schedule["nodes"][number]): void {
    const { clockOffsetMs, hearsItself, kind } = plan;
    const name = `${kind === "pyplexo" ? "pyplexo" : "node"} ${this.#network.nodes.length}`;
    const place = this.#network.addNode({ name, clockOffsetMs, hearsItself });
    if (kind === "pyplexo") return;
    const host = new AgreementHost({
      plan,
      place,
      space: this.#space,
      random: this.#random,
      isFlooded: this.#schedule.kind === "flood",
    });
    this.#hosts.push(host);
    this.#hostAt[place.index] = host;
  }

  #dataPlane(): DataPlane {
    return new DataPlane({
      hosts: this.#hosts,
      typeNames: this.#schedule.dataTypes,
      delayMaxMs: this.#schedule.dataDelayMaxMs,
      random: this.#random,
      checker: this.#watch.continuity,
      nowMs: () => this.#network.nowMs,
      at: (atMs, action) => this.#network.at(atMs, action),
    });
  }

  #sendData(data: DataPlane): void {
    const network = this.#network;
    if (network.nowMs > this.#dataEndsMs) return;
    data.sendAll();
    network.at(network.nowMs + this.#schedule.dataEveryMs, () => this.#sendData(data));
  }

  #let(happening: Happening): void {
    if (this.#trace !== undefined) this.#say(`    ${JSON.stringify(happening)}`);
    const network = this.#network;
    switch (happening.kind) {
      case "split":
        network.split(
          ...happening.groups.map((group) => group.flatMap((node) => this.#place(node))),
        );
        return;
      case "merge":
        network.merge();
        return;
      case "cut":
        network.cut(this.#place(happening.from), this.#place(happening.to));
        return;
      case "mend":
        network.mend(this.#place(happening.from), this.#place(happening.to));
        return;
      case "faults":
        network.setFaults(happening.faults);
        return;
      case "hush":
        this.#hushed.set(happening.messages, happening.share);
        return;
      case "forge":
        this.#forge(happening.count);
        return;
      case "start":
      case "crash":
      case "isolate":
      case "close":
      case "use":
      case "release":
        this.#letNode(happening);
        return;
      default:
        happening satisfies never;
    }
  }

  #letNode(happening: Extract<Happening, { readonly node: number }>): void {
    const host = this.#hostAt[happening.node];
    if (host === undefined) {
      this.#letPyplexo(happening);
      return;
    }
    const { nowMs } = this.#network;
    switch (happening.kind) {
      case "start":
        host.start(nowMs);
        return;
      case "crash":
        host.when(happening.moment, () => host.crash());
        return;
      case "isolate":
        host.when(happening.moment, () => this.#isolate(host.place));
        return;
      case "close":
        host.close();
        return;
      case "use": {
        const { typeName, sends, listens } = happening;
        this.#watch.used(host, typeName, nowMs);
        host.use(typeName, { sends, listens });
        return;
      }
      case "release":
        host.release(happening.typeName);
        return;
      default:
        happening satisfies never;
    }
  }

  #letPyplexo(happening: Extract<Happening, { readonly node: number }>): void {
    const place = this.#place(happening.node);
    const node = this.#pyplexoAt[place.index];
    if (happening.kind === "start") this.#startPyplexo(place);
    else if (happening.kind === "use") {
      if (node !== undefined) place.act((nowMs) => node.adapt(happening.typeName, nowMs));
    } else if (happening.kind === "isolate") {
      this.#isolate(place);
    } else if (happening.kind !== "release") {
      this.#pyplexoAt[place.index] = undefined;
      place.crash();
    }
  }

  #startPyplexo(place: Place): void {
    const { intervalMs = 1_000, clockOffsetMs = 0 } = this.#schedule.nodes[place.index] ?? {};
    const node = new PyplexoNode(
      {
        instanceId: this.#random.uint64() | 1n,
        space: this.#space,
        random: this.#random,
        // The node's clock already includes its offset.
        epochMs: epochMs - clockOffsetMs + this.#random.below(3_600_000),
        intervalMs,
        timeoutMs: 1_000,
      },
      place.nowMs,
    );
    this.#pyplexoAt[place.index] = node;
    place.start(node);
  }

  #perform(place: Place, output: AgreementOutput): void {
    const { nowMs } = this.#network;
    const host = this.#hostAt[place.index];
    if (output.kind === "send") {
      this.#watch.sent(host, output.message, nowMs);
      if (!this.#isHushed(output.message)) place.broadcast(output.message);
    } else if (host !== undefined) {
      if (this.#trace !== undefined) this.#say(`${place.name} ${describeOutput(output)}`);
      this.#note(host, output);
      this.#watch.put(host, output, nowMs);
    }
    host?.hasPerformed(output);
  }

  #isHushed({ kind }: ControlMessage): boolean {
    const share = this.#hushed.get(kind) ?? 0;
    return share > 0 && this.#random.chance(share);
  }

  #isolate(place: Place): void {
    for (const other of this.#network.nodes) {
      if (other === place) continue;
      this.#network.cut(place, other);
      this.#network.cut(other, place);
    }
  }

  /** Handles an output like the owner of an agreement does. */
  #note(host: AgreementHost, output: AgreementOutput): void {
    const { running } = host;
    if (running === undefined) return;
    if (output.kind === "record") running.records.set(output.record.typeName, output.record);
    else if (output.kind === "view") running.voters = output.voters;
    else if (output.kind === "route") {
      running.routes.set(output.typeName, output);
      this.#data?.route(host, output);
    }
  }

  #forge(count: number): void {
    for (let forged = 0; forged < count; forged += 1) {
      const message = forgedMessage(this.#random, this.#space);
      this.#watch.sent(undefined, message, this.#network.nowMs);
      this.#forger?.broadcast(message);
    }
  }

  #place(node: number): Place {
    const place = this.#network.nodes[node];
    if (place === undefined) throw new RangeError(`there is no node ${node}`);
    return place;
  }

  #say(line: string): void {
    this.#trace?.(`${this.#network.nowMs.toFixed(3).padStart(10)} ${line}`);
  }
}

const spaces = new Map<string, AddressSpace>();

/** Cached, because many schedules have the same space, which takes long to create. */
function spaceOf({ network, addressesMax }: Schedule): AddressSpace {
  const key = `${network} ${addressesMax}`;
  let space = spaces.get(key);
  if (space === undefined) {
    const whole = new AddressSpace(network);
    const skipped: string[] = [];
    for (let offset = reservedCount + addressesMax; offset < whole.size; offset += 1) {
      skipped.push(whole.textAt(offset));
    }
    space = new AddressSpace(network, skipped);
    spaces.set(key, space);
  }
  return space;
}
