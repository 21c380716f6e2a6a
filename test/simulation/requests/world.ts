/** World: requesters, responders and the network between them. Equal seeds give equal worlds. */
import { type CallFrame, isRequesterFrame } from "../../../src/protocol/requests/call-frame.ts";
import { callRoles } from "../../../src/protocol/requests/call-mark.ts";
import type { CallLimits } from "../../../src/protocol/requests/call-queue.ts";
import { FrameReader } from "../../../src/protocol/requests/frame-reader.ts";
import { FrameWriter } from "../../../src/protocol/requests/frame-writer.ts";
import { joinBytes } from "../../../src/protocol/zmtp/join-bytes.ts";
import { Random } from "../../../src/testing/random.ts";
import { EventQueue } from "../../../src/util/collections/event-queue.ts";
import { Ledger, Request } from "./ledger.ts";
import { type Message, type Process, textOf } from "./process.ts";
import { Requester } from "./requester.ts";
import { Responder } from "./responder.ts";

const livedMs = 5_000;
/** By then all pauses are over, all requests have ended, and all sessions are forgotten. */
const restMs = 400_000;
/** Longer than a responder remembers a session. */
const longMs = 70_000;
const respondersMax = 4;
const requestMark = Uint8Array.of(callRoles.request);

export class World {
  nowMs = 0;
  readonly random: Random;
  readonly ledger = new Ledger(this);
  /** True if responders only join and drain, and the network is reliable. No request may fail. */
  readonly isRolling: boolean;
  readonly limits: CallLimits;
  readonly #processes = new Map<string, Process>();
  readonly #queue = new EventQueue<undefined, () => void>();
  readonly #show: ((line: string) => void) | undefined;
  readonly #writer = new FrameWriter();
  readonly #reader = new FrameReader<Message>((_, { bytes }) => ({ bytes }));
  readonly #isOrdered: boolean;
  /** The shares of the frames that are lost, and that arrive once more. */
  #loss: number;
  #replay: number;
  /** When the last frame on a connection arrives, so that none overtakes it. */
  readonly #lastMs = new Map<string, number>();
  /** True if the path towards the responders has a backlog at times, also from the start. */
  readonly #hasBacklogs: boolean;
  #backlogMs = 0;
  /** The shortest delay of a frame with a time in each session, and the request of each call. */
  readonly #fastestMs = new Map<string, number>();
  readonly #calls = new Map<string, string>();
  #processCount = 0;

  constructor(seed: number, show?: (line: string) => void) {
    this.random = new Random(seed);
    this.#show = show;
    const { random } = this;
    this.isRolling = random.chance(0.3);
    this.#isOrdered = this.isRolling || random.chance(0.6);
    this.#loss = this.isRolling ? 0 : random.pick([0, 0.01, 0.2]);
    this.#replay = this.isRolling ? 0 : random.pick([0, 0.05, 0.3]);
    this.#hasBacklogs = !this.isRolling && seed % 4 === 0;
    if (this.#hasBacklogs) this.#changeBacklog();
    this.limits = this.isRolling
      ? { concurrency: random.pick([5, 100]), waitingMax: 100_000 }
      : { concurrency: random.pick([1, 2, 100]), waitingMax: random.pick([0, 3, 1_000]) };
    for (let left = random.pick([1, 3]); left > 0; left--)
      this.#add(new Requester(this.#nextId(), this));
    for (let left = random.pick([1, 3]); left > 0; left--) this.#startResponder();
  }

  live(): void {
    const { random } = this;
    // Behind a backlog, a session needs longer to open.
    const pace = this.#hasBacklogs ? 4 : 1;
    while (this.nowMs < pace * livedMs) {
      this.#act();
      if (this.#hasBacklogs && random.onceIn(20)) this.#changeBacklog();
      this.#run(pace * random.between(0, random.pick([1, 20, 200])));
    }
    this.#backlogMs = 0;
    this.#loss = 0;
    this.#replay = 0;
    this.#startResponder();
    this.#run(restMs);
    this.#checkRest();
  }

  after(delayMs: number, action: () => void): void {
    this.#queue.push(this.nowMs + delayMs, undefined, action);
  }

  note(line: () => string): void {
    this.#show?.(`${(this.nowMs / 1_000).toFixed(3)} ${line()}`);
  }

  /** Carries a frame in its encoded form. */
  send(frame: CallFrame<Message>): undefined {
    const { random } = this;
    const { from, to } = frame.address;
    const message = "message" in frame ? frame.message : undefined;
    const head = this.#writer.write(frame, 0, message && { sequence: 0, fields: undefined });
    const bytes = message ? joinBytes(head, message.bytes) : head;
    this.note(() => `${from} to ${to}: ${describe(frame)}`);
    const sentMs = this.nowMs;
    const arrive = (): void => this.#arrive(bytes, sentMs);
    const backlogMs = isRequesterFrame(frame) ? this.#backlogMs : 0;
    if (random.chance(this.#replay))
      this.after(backlogMs + random.between(0, random.pick([50, 2 * longMs])), arrive);
    if (random.chance(this.#loss)) return;
    let atMs = this.nowMs + backlogMs + random.between(0.1, this.#isOrdered ? 5 : 40);
    if (this.#isOrdered) {
      atMs = Math.max(atMs, this.#lastMs.get(`${from} ${to}`) ?? 0);
      this.#lastMs.set(`${from} ${to}`, atMs);
    }
    this.#queue.push(atMs, undefined, arrive);
  }

  /** Every responder subscribes to the request type, and so gets the copy for subscribers. */
  publishCopy(sender: Requester, request: Message): void {
    for (const responder of this.#all(Responder)) {
      this.after(this.random.between(0.1, 5), () => {
        responder.input(() => responder.receiveCopy(sender.id, request, requestMark));
      });
    }
  }

  exit(process: Process): void {
    if (!this.#processes.delete(process.id)) return;
    this.note(() => `${process.id} exits`);
    process.isRunning = false;
    this.#withdrawOffer(process, 4_000);
  }

  #arrive(bytes: Uint8Array, sentMs: number): void {
    const frame = this.#reader.read(bytes);
    if (frame === undefined) throw new Error(`a frame of kind ${bytes[0]} cannot be read`);
    const { from, to, session } = frame.address;
    const receiver = this.#processes.get(to);
    const key = `${from} ${session}`;
    if (frame.kind === "request") this.#calls.set(`${key} ${frame.id}`, textOf(frame.message));
    if (frame.kind === "cancel") {
      const request = this.ledger.requests.get(this.#calls.get(`${key} ${frame.id}`) ?? "");
      // One that arrives within a few milliseconds of the start cannot be known.
      this.after(30, () => request?.cancelledAt.add(to));
    }
    receiver?.input(() => {
      if (frame.kind === "hello" || frame.kind === "request") {
        const fastestMs = Math.min(this.#fastestMs.get(key) ?? Infinity, this.nowMs - sentMs);
        this.#fastestMs.set(key, fastestMs);
        if (frame.kind === "request")
          this.ledger.slackMs.set(`${textOf(frame.message)} ${to}`, fastestMs);
      }
      receiver.receive(frame);
    });
  }

  #changeBacklog(): void {
    this.#backlogMs = this.random.pick([0, 450, 2_500, 2_500]);
  }

  #act(): void {
    const { random } = this;
    const responders = this.#all(Responder);
    const [requesters, choice] = [this.#all(Requester), random.below(100)];
    const requester = requesters[random.below(requesters.length)];
    const responder = responders[random.below(responders.length)];
    if (choice < 80 && requester !== undefined) requester.input(() => this.#ask(requester));
    else if (choice < 87 && responders.length < respondersMax) this.#startResponder();
    else if (choice < 92 && responder?.queue.isDraining === false) {
      this.note(() => `${responder.id} drains`);
      responder.input(() => responder.drain(this.isRolling ? restMs / 2 : random.pick([0, 2_000])));
      this.#withdrawOffer(responder, 50);
    } else if (this.isRolling) return;
    else if (choice < 98) {
      const paused = random.chance(0.7) ? responder : requester;
      paused?.pause(random.between(0, random.pick([200, 3_000, 3_000, longMs])));
    } else if (responder !== undefined && choice < 99) this.exit(responder);
    else if (requester !== undefined && requesters.length > 1) this.exit(requester);
  }

  #ask(requester: Requester): void {
    for (let left = this.random.pick([1, 1, 10]); left > 0; left--) {
      const request = new Request(`request ${this.ledger.requests.size}`, requester, this);
      this.ledger.requests.set(request.name, request);
      requester.ask(request);
    }
  }

  #startResponder(): void {
    const responder = this.#add(new Responder(this.#nextId(), this));
    for (const requester of this.#all(Requester)) {
      // Each learns of the other after some time, and the copies of requests may arrive before.
      this.after(this.random.between(0, 300), () => responder.knownRequesters.add(requester.id));
      this.after(this.random.between(0, 300), () => {
        if (responder.isRunning && !responder.queue.isDraining) requester.offers.add(responder.id);
      });
    }
  }

  #withdrawOffer({ id }: Process, delayMsMax: number): void {
    for (const { offers } of this.#all(Requester)) {
      this.after(this.random.between(0, delayMsMax), () => offers.delete(id));
    }
  }

  #nextId(): string {
    return (++this.#processCount).toString(16).padStart(16, "0");
  }

  #add<P extends Process>(process: P): P {
    this.note(() => `${process.id} starts as a ${process.constructor.name}`);
    this.#processes.set(process.id, process);
    return process;
  }

  #all<P extends Process>(kind: new (...args: never) => P): P[] {
    return [...this.#processes.values()].filter((process) => process instanceof kind) as P[];
  }

  #run(durationMs: number): void {
    const untilMs = this.nowMs + durationMs;
    while (this.#queue.nextAtMs <= untilMs && this.#queue.take()) {
      this.nowMs = this.#queue.atMs;
      this.#queue.payload?.();
    }
    this.nowMs = untilMs;
  }

  #checkRest(): void {
    for (const { name, outcome, requester } of this.ledger.requests.values()) {
      if (outcome === undefined && requester.isRunning) throw new Error(`${name} never ends`);
    }
    for (const { id, sessions } of this.#all(Requester)) {
      if (sessions.size > 0) throw new Error(`${id} still has ${sessions.size} sessions`);
    }
    for (const { id, sessions, queue } of this.#all(Responder)) {
      const left = [sessions.all.length, queue.waitingCount, queue.runningCount].join(", ");
      if (left !== "0, 0, 0")
        throw new Error(`${id} still has ${left} sessions, waiting and running calls`);
    }
  }
}

function describe(frame: CallFrame<Message>): string {
  const message = "message" in frame ? frame.message : undefined;
  return JSON.stringify({
    ...frame,
    address: frame.address.session,
    message: message && textOf(message),
  });
}
