/** A simulated network that tests protocols under reproducible faults in virtual time. */

import { EventQueue } from "../util/collections/event-queue.ts";
import { UsageError } from "../util/errors.ts";
import { Random } from "./random.ts";
import { checkFaults, Link, type LinkFaults, noFaults } from "./sim/link.ts";
import { checkTime, type SimHost, SimNode, type SimNodeOptions, toTick } from "./sim/sim-node.ts";

/** Options of a simulated network. */
export interface SimNetworkOptions<Input, Output> {
  /** The seed; its lower 32 bits count. */
  readonly seed: number;
  /**
   * Performs an output of the machine on `node`, for example by `node.broadcast(output.message)`.
   */
  readonly perform: (node: SimNode<Input, Output>, output: Output) => void;
  /** Faults of all links. Missing values are 0: messages arrive at once, in order and always. */
  readonly faults?: Partial<LinkFaults>;
}

/**
 * An event in the life of a message, for a trace or a check. `unheard` means that it arrived at a
 * node without a running machine. A message to several nodes has separate events for each.
 */
export interface SimEvent<Input, Output> {
  readonly kind: "sent" | "cut" | "lost" | "delivered" | "unheard";
  /** The time by the network's clock. */
  readonly atMs: number;
  readonly from: SimNode<Input, Output>;
  readonly to: SimNode<Input, Output>;
  readonly message: Input;
}

/** A message in flight. In the event queue, a wake has no payload, and an action is a function. */
interface Flight<Input, Output> {
  readonly from: SimNode<Input, Output>;
  readonly message: Input;
}

type Payload<Input, Output> = Flight<Input, Output> | (() => void);

/**
 * How many messages may be sent and arrive at one instant. Beyond that, machines probably reply to
 * each other endlessly, and time would never advance. A large network is allowed
 * `messagesOfPairMax` for each pair of nodes, if that is more.
 */
const messagesAtOnceMax = 1_000_000;
const messagesOfPairMax = 100;

/**
 * Connects any number of state machines in one thread. Its links lose, duplicate, delay and reorder
 * messages, and can be cut. It is deterministic and uses virtual time: the same seed and actions
 * give the same run, and a simulated hour takes only as long as processing its events.
 */
export class SimNetwork<Input, Output> {
  /** The network's own clock, in milliseconds from 0. */
  nowMs = 0;
  /** Random numbers for machines and their owners, independent of those of the links. */
  readonly random: Random;
  /** The number of events so far: arrivals, wakes and actions. */
  stepCount = 0;
  /** The number of messages delivered to machines. */
  deliveredCount = 0;
  readonly #linkRandom: Random;
  readonly #nodes: SimNode<Input, Output>[] = [];
  readonly #queue = new EventQueue<SimNode<Input, Output>, Payload<Input, Output>>();
  readonly #host: SimHost<Input, Output>;
  readonly #taps: ((event: SimEvent<Input, Output>) => void)[] = [];
  #faults: LinkFaults;
  #lastArrivalMs = 0;
  /**
   * The last time at which a message had no delay, and the number of such messages at that time.
   */
  #instantMs = 0;
  #instantCount = 0;

  /** @throws {UsageError} if the faults are invalid. */
  constructor(options: SimNetworkOptions<Input, Output>) {
    this.random = new Random(options.seed);
    this.#linkRandom = new Random(this.random.uint32());
    this.#faults = merged(noFaults, options.faults);
    this.#host = {
      now: () => this.nowMs,
      perform: options.perform,
      broadcast: (from, message) => this.#broadcast(from, message),
      send: (from, to, message) => this.#transfer(from, to, { from, message }),
      wakeAt: (node, atMs) => this.#queue.push(atMs, node, undefined),
    };
  }

  get nodes(): readonly SimNode<Input, Output>[] {
    return this.#nodes;
  }

  /** When the last message in flight arrives; in the past if there is none. */
  get lastArrivalMs(): number {
    return this.#lastArrivalMs;
  }

  /**
   * Adds a node without a machine.
   * @throws {UsageError} if the clock offset is not finite.
   */
  addNode(options: SimNodeOptions = {}): SimNode<Input, Output> {
    const added = new SimNode(this.#nodes.length, this.#host, options);
    for (const node of [...this.#nodes, added]) {
      node.links[added.index] = new Link(this.#faults);
      added.links[node.index] = new Link(this.#faults);
    }
    this.#nodes.push(added);
    return added;
  }

  /**
   * Changes the faults from now on, on all links or only on the one between `ends`. Missing values
   * stay as they are.
   * @throws {UsageError} if the faults are invalid.
   */
  setFaults(
    faults: Partial<LinkFaults>,
    ends?: { readonly from: SimNode<Input, Output>; readonly to: SimNode<Input, Output> },
  ): void {
    if (ends !== undefined) {
      const link = this.#link(ends.from, ends.to);
      link.faults = merged(link.faults, faults);
      return;
    }
    this.#faults = merged(this.#faults, faults);
    for (const { links } of this.#nodes) {
      for (const link of links) link.faults = merged(link.faults, faults);
    }
  }

  /**
   * Cuts the link from one node to another, but not the reverse one. Messages already on their way
   * arrive.
   */
  cut(from: SimNode<Input, Output>, to: SimNode<Input, Output>): void {
    this.#link(from, to).isCut = true;
  }

  /** Undoes {@link cut}. */
  mend(from: SimNode<Input, Output>, to: SimNode<Input, Output>): void {
    this.#link(from, to).isCut = false;
  }

  /** Partitions the network: only nodes of the same group can reach each other. */
  split(...groups: readonly (readonly SimNode<Input, Output>[])[]): void {
    const groupOf = new Map(groups.flatMap((group) => group.map((node) => [node, group])));
    for (const from of this.#nodes) {
      for (const to of this.#nodes) {
        this.#link(from, to).isCut = from !== to && groupOf.get(from) !== groupOf.get(to);
      }
    }
  }

  /** Repairs everything that was cut or split. */
  merge(): void {
    for (const { links } of this.#nodes) for (const link of links) link.isCut = false;
  }

  /**
   * Runs `action` when the network's clock shows `atMs`, or at once when that has passed.
   * @throws {UsageError} if `atMs` is not finite.
   */
  at(atMs: number, action: () => void): void {
    checkTime("atMs", atMs);
    this.#queue.push(Math.max(toTick(atMs), this.nowMs), undefined, action);
  }

  /** Calls `listener` for every message event from now on. */
  tap(listener: (event: SimEvent<Input, Output>) => void): void {
    this.#taps.push(listener);
  }

  /**
   * Advances the time to `untilMs` and runs everything due by then. `Infinity` runs all events.
   * @throws {UsageError} if it is NaN or negative infinity.
   * @throws {Error} if machines exchange messages endlessly without the time advancing.
   */
  run(untilMs: number): void {
    if (untilMs !== Number.POSITIVE_INFINITY) checkTime("untilMs", untilMs);
    const queue = this.#queue;
    while (queue.nextAtMs <= untilMs && queue.take()) {
      this.nowMs = queue.atMs;
      this.stepCount += 1;
      const { target, payload } = queue;
      if (typeof payload === "function") payload();
      else if (target === undefined) continue;
      else if (payload === undefined) target.wake();
      else this.#deliver(payload, target);
    }
    if (untilMs > this.nowMs && untilMs < Number.POSITIVE_INFINITY) this.nowMs = toTick(untilMs);
  }

  #broadcast(from: SimNode<Input, Output>, message: Input): void {
    const flight = { from, message };
    for (const to of this.#nodes) {
      if (to !== from || from.hearsItself) this.#transfer(from, to, flight);
    }
  }

  #transfer(
    from: SimNode<Input, Output>,
    to: SimNode<Input, Output>,
    flight: Flight<Input, Output>,
  ): void {
    const link = this.#link(from, to);
    this.#notifyTaps(link.isCut ? "cut" : "sent", flight, to);
    if (link.isCut) return;
    const arrivalMs = link.arrivalMs(this.nowMs, this.#linkRandom);
    // Also drawn for a lost message, so that known seeds keep their results.
    const duplicateMs = link.duplicateArrivalMs(this.nowMs, this.#linkRandom);
    if (arrivalMs === undefined) {
      this.#notifyTaps("lost", flight, to);
      return;
    }
    this.#scheduleArrival(flight, to, arrivalMs);
    if (duplicateMs !== undefined) this.#scheduleArrival(flight, to, duplicateMs);
  }

  #scheduleArrival(
    flight: Flight<Input, Output>,
    to: SimNode<Input, Output>,
    arrivalMs: number,
  ): void {
    const atMs = toTick(arrivalMs);
    if (atMs === this.nowMs) this.#countInstant(flight, to);
    if (atMs > this.#lastArrivalMs) this.#lastArrivalMs = atMs;
    this.#queue.push(atMs, to, flight);
  }

  #countInstant({ from }: Flight<Input, Output>, to: SimNode<Input, Output>): void {
    this.#instantCount = this.nowMs === this.#instantMs ? this.#instantCount + 1 : 1;
    this.#instantMs = this.nowMs;
    const countMax = Math.max(messagesAtOnceMax, messagesOfPairMax * this.#nodes.length ** 2);
    if (this.#instantCount <= countMax) return;
    throw new Error(
      `${countMax} messages were sent and arrived at ${this.nowMs} ms, and there is another ` +
        `from ${from.name} to ${to.name}; let messages take time, by delayMinMs and delayMaxMs`,
    );
  }

  #deliver(flight: Flight<Input, Output>, to: SimNode<Input, Output>): void {
    this.#notifyTaps(to.isRunning ? "delivered" : "unheard", flight, to);
    if (to.receive(flight.message)) this.deliveredCount += 1;
  }

  #notifyTaps(
    kind: SimEvent<Input, Output>["kind"],
    { from, message }: Flight<Input, Output>,
    to: SimNode<Input, Output>,
  ): void {
    if (this.#taps.length === 0) return;
    const event = { kind, atMs: this.nowMs, from, to, message };
    for (const tap of this.#taps) tap(event);
  }

  #link(from: SimNode<Input, Output>, to: SimNode<Input, Output>): Link {
    const link = from.links[to.index];
    if (link === undefined || this.#nodes[to.index] !== to) {
      throw new UsageError(`nodes ${from.name} and ${to.name} are not in the same network`);
    }
    return link;
  }
}

function merged(faults: LinkFaults, changes: Partial<LinkFaults> = {}): LinkFaults {
  const result = { ...faults, ...changes };
  checkFaults(result);
  return result;
}
