/** A ledger between one sender of a kept type and a disk, in virtual time. */
import type { MessageEvent, ProgramEvent } from "../../../src/inspect/monitor/events.ts";
import { type Fetch, Ledger, type SavedLedger } from "../../../src/record/catch-up/ledger.ts";

const [topic, sender, key] = ["dev.brewery.Level.json", "sensor", "tank"];
const batchCount = 3;
const tickMs = 500;

export class SimulatedLog {
  readonly events = [];
  fetchedCount = 0;
  /** If true, every fetch fails, as behind a bridge that passes no histories. */
  blocksFetches = false;
  readonly #historyMs: number;
  /** By sequence number. */
  readonly #history: { sequence: number; sentAtMs: number; isMessage: boolean }[] = [];
  readonly #startsMs = new Map<string, number>();
  readonly #queued = [];
  #fetches: { fetch: Fetch; next: number }[] = [];
  #nowMs = 1_000_000;
  #ledger: Ledger;
  #isConnected = false;
  #flushedCount = 0;
  #checkpoint: { json: string; eventCount: number };

  /** @param earlierCount How many messages precede the log. Without any, the sender starts after it. */
  constructor({ earlierCount = 0, historyMs = 3_600_000 }) {
    this.#historyMs = historyMs;
    this.#startsMs.set(sender, this.#nowMs + (earlierCount > 0 ? 0 : 2));
    for (let count = 0; count < earlierCount; count++) this.sendUnheard();
    this.#nowMs += 1;
    this.#start();
    this.#nowMs += 1;
    this.connect();
    this.checkpoint();
  }

  get sent(): number[] {
    return this.#history.filter(({ isMessage }) => isMessage).map(({ sequence }) => sequence);
  }

  get logged(): number[] {
    const messages = this.events.filter(({ role }) => role === "message");
    return messages.map(({ sequence }) => sequence).sort((one, other) => one - other);
  }

  get polledCount(): number {
    return this.#ledger.sources.withHistory.size;
  }

  get losses() {
    return this.events.filter(({ kind }) => kind === "loss");
  }

  sendUnheard() {
    this.#nowMs += 10;
    const held = { sequence: this.#history.length, sentAtMs: this.#nowMs, isMessage: true };
    this.#history.push(held);
    return held;
  }

  send(): void {
    this.#receive(this.sendUnheard());
  }

  sendDropped(): void {
    this.sendUnheard();
    this.countDrop();
  }

  countDrop(): void {
    this.#ledger.dropped(topic, "queue-full", 1);
  }

  sendQueued(): void {
    this.#queued.push(this.sendUnheard());
  }

  releaseQueue(): void {
    for (const held of this.#queued.splice(0)) this.#receive(held);
  }

  sendToSlowDisk(): void {
    const held = this.sendUnheard();
    if (!this.#ledger.postpone(this.#eventOf(held))) this.#receive(held);
  }

  withdraw(): void {
    this.sendUnheard().isMessage = false;
  }

  snapshot(): void {
    const last = this.#history.at(-1);
    if (last?.isMessage)
      this.#receive({ ...last, role: "snapshot", ageMs: this.#nowMs - last.sentAtMs });
  }

  connect(): void {
    this.#isConnected = true;
    this.#ledger.describe(topic, sender, this.#historyMs);
    this.program("joined");
  }

  disconnect(): void {
    this.#isConnected = false;
    this.failFetch();
    this.program("silent");
  }

  startSuccessor(): void {
    this.#startsMs.set("successor", this.#nowMs);
    this.#ledger.describe(topic, "successor", this.#historyMs);
    this.program("joined", "successor");
  }

  program(status: ProgramEvent["status"], id = sender): void {
    const timeMs = this.#nowMs;
    this.#ledger.programChanged({ kind: "program", timeMs, id, name: "tank", host: "pi", status });
  }

  failFetch(): void {
    for (const { fetch } of this.#fetches.splice(0)) this.#ledger.finish(fetch, false);
  }

  flush(): void {
    this.#flushedCount = this.events.length;
  }

  checkpoint(): void {
    this.flush();
    this.#checkpoint = {
      json: JSON.stringify(this.#ledger.save()),
      eventCount: this.events.length,
    };
  }

  /** After a kill. */
  restart(): void {
    this.events.length = this.#flushedCount;
    this.#start();
    this.#ledger.restore(JSON.parse(this.#checkpoint.json) as SavedLedger);
    for (const event of this.events.slice(this.#checkpoint.eventCount)) this.#ledger.replay(event);
    if (this.#isConnected) this.connect();
  }

  wait(durationMs: number): void {
    for (let waitedMs = 0; waitedMs < durationMs; waitedMs += tickMs) this.tick(10 * batchCount);
  }

  /** Each running fetch gets one batch. */
  tick(count = batchCount): void {
    this.#nowMs += tickMs;
    for (const fetch of this.#ledger.plan()) {
      if (fetch.source.sender === sender) this.#fetches.push({ fetch, next: fetch.from });
    }
    if (this.blocksFetches) this.failFetch();
    for (const { fetch, next } of this.#fetches.splice(0)) {
      const last = fetch.to ?? this.#history.length - 1;
      const batch = this.#batchOf(next, Math.min(last, next + count - 1));
      this.fetchedCount += batch.messages.length;
      for (const message of this.#ledger.select(fetch, batch))
        this.#receive({ ...message, isFetched: true });
      this.#ledger.expire(fetch, batch);
      if (batch.to === last) this.#ledger.finish(fetch, true);
      else this.#fetches.push({ fetch, next: batch.to + 1 });
    }
  }

  #batchOf(from: number, to: number) {
    const all = this.#history.slice(from, to + 1).map((held) => {
      const ageMs = this.#nowMs - held.sentAtMs;
      return { ...held, ageMs, heldMs: ageMs };
    });
    const lastExpired = all.findLast(({ ageMs }) => ageMs > this.#historyMs);
    const messages = all.filter(({ ageMs, isMessage }) => isMessage && ageMs <= this.#historyMs);
    return { from, to, expired: lastExpired && [from, lastExpired.sequence], messages };
  }

  #start(): void {
    this.#fetches = [];
    this.#ledger = new Ledger({
      nowMs: () => this.#nowMs,
      timeMs: () => this.#nowMs,
      uptimeOf: (id) => this.#nowMs - this.#startsMs.get(id),
      lost: (event) => this.events.push(event),
    });
  }

  #eventOf(members: Partial<MessageEvent>): MessageEvent {
    return {
      kind: "message",
      timeMs: this.#nowMs,
      topic,
      sender,
      key,
      role: "message",
      ...members,
    };
  }

  #receive(members: Partial<MessageEvent>): void {
    const event = this.#isConnected && this.#ledger.admit(this.#eventOf(members));
    if (event) this.events.push(event);
  }
}
