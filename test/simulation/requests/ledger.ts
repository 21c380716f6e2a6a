/** Ledger: the side effects of all requests, against which the guarantees are checked. */
import { costOf, windowCost } from "../../../src/protocol/requests/call-frame.ts";
import type { Process } from "./process.ts";
import type { World } from "./world.ts";

/** A responder ignores a steady delay of up to this. */
const slackMsMax = 250;

/** What the handler of a request does. */
interface Plan {
  readonly partCount: number;
  readonly partBytes: number;
  readonly stepMs: number;
  readonly fails: boolean;
}

export class Request {
  readonly name: string;
  readonly requester: Process;
  readonly plan: Plan;
  readonly timeoutMs: number;
  readonly cancelAfterMs: number | undefined;
  readonly askedMs: number;
  /** How long the reader takes for each part, and when it has read those that have arrived. */
  readonly readMs: number;
  readyMs = 0;
  consumedCount = 0;
  receivedCount = 0;
  executedBy: string | undefined;
  outcome: string | undefined;
  /** The responders that have a cancellation of it in their input. */
  readonly cancelledAt = new Set<string>();
  cancel = (): void => {};
  readonly #world: World;

  constructor(name: string, requester: Process, world: World) {
    const { random, isRolling } = world;
    this.name = name;
    this.requester = requester;
    this.#world = world;
    this.askedMs = world.nowMs;
    const partCount = random.onceIn(40) ? 40 : random.pick([1, 1, 1, 3]);
    this.plan = {
      partCount,
      partBytes: partCount === 40 ? 60_000 : 0,
      stepMs: random.between(0, partCount === 40 ? 2 : random.pick([1, 20, 300])),
      fails: random.onceIn(8),
    };
    this.readMs = random.pick([0, 10]);
    const endless = Number.POSITIVE_INFINITY;
    this.timeoutMs = isRolling ? endless : random.pick([100, 1_000, 5_000, endless]);
    this.cancelAfterMs = !isRolling && random.onceIn(8) ? random.pick([0, 1, 200]) : undefined;
  }

  received(text: string): void {
    const expected = `${this.name} ${this.receivedCount++}`;
    if (text !== expected) throw new Error(`the reply "${text}" came in place of "${expected}"`);
  }

  /** The session has ended the call. */
  settle(outcome: string): void {
    if (this.outcome !== undefined)
      throw new Error(`${this.name} ends as ${outcome} after ${this.outcome}`);
    if (outcome === "ok" && this.receivedCount !== this.plan.partCount) {
      throw new Error(`${this.name} is complete after ${this.receivedCount} parts`);
    }
    if (this.#world.isRolling && outcome !== "ok" && outcome !== "error") {
      throw new Error(`R7: ${this.name} ends as ${outcome} in a rolling restart`);
    }
    this.outcome = outcome;
    this.#world.note(() => `${this.name} ends: ${outcome}`);
  }

  /** The caller no longer waits. */
  end(outcome: string): void {
    if (this.outcome !== undefined) return;
    this.outcome = outcome;
    this.cancel();
  }
}

export class Ledger {
  readonly requests = new Map<string, Request>();
  /** The shortest delay of a frame with a time, by requester and responder; see `started`. */
  readonly slackMs = new Map<string, number>();
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  planOf(name: string): Plan {
    return this.#find(name).plan;
  }

  executed(name: string, responder: Process): void {
    const request = this.#find(name);
    this.#world.note(() => `${responder.id} executes ${name}`);
    if (request.executedBy !== undefined) {
      throw new Error(`R2: ${name} is executed by ${request.executedBy}, and by ${responder.id}`);
    }
    if (request.outcome === "busy") throw new Error(`${name} is executed after it was refused`);
    request.executedBy = responder.id;
  }

  /** A request may start late by the delay of its session's fastest frame, up to `slackMsMax`. */
  started(name: string, responder: Process): void {
    this.executed(name, responder);
    const { askedMs, timeoutMs, cancelledAt } = this.#find(name);
    if (cancelledAt.has(responder.id))
      throw new Error(`R3: ${name} starts after its cancellation arrived`);
    const lateMs = this.#world.nowMs - askedMs - timeoutMs;
    const slackMs = Math.min(this.slackMs.get(`${name} ${responder.id}`) ?? 0, slackMsMax);
    if (lateMs > slackMs + 100) {
      throw new Error(`R3: ${name} starts ${Math.round(lateMs)} ms after its timeout`);
    }
  }

  produced(name: string, part: number): void {
    const { consumedCount, plan } = this.#find(name);
    const cost = (part - consumedCount) * (costOf(undefined) + plan.partBytes);
    if (cost >= windowCost) throw new Error(`R6: ${name} is ${cost} bytes ahead of its reader`);
  }

  #find(name: string): Request {
    const request = this.requests.get(name);
    if (request === undefined) throw new Error(`"${name}" was never asked`);
    return request;
  }
}
