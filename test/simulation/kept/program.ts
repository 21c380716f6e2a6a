/** A simulated program: it sends kept values, follows them, and joins the networks that it is in. */

import type { Route } from "../../../src/protocol/kept/channel.ts";
import { decodeKeptMessage, encodeKeptMessage } from "../../../src/protocol/kept/control-codec.ts";
import type { KeptMessage } from "../../../src/protocol/kept/control-messages.ts";
import {
  type KeptOutput,
  KeptProtocol,
  type ReadyOutput,
} from "../../../src/protocol/kept/kept-protocol.ts";
import { SubscriberView, type ValueDetails } from "../../../src/protocol/kept/subscriber-view.ts";
import { CacheBudget, TopicCache } from "../../../src/protocol/kept/topic-cache.ts";
import type { Message, Network, Packet, Port } from "./network.ts";
import { contentOf } from "./payload.ts";
import type { World } from "./world.ts";

const topic = "dev.home.Door.json";
const nothing = new Uint8Array();

/** All lines here are ports. */
interface PortWay extends Route {
  readonly channel: Port;
  readonly peer: string | undefined;
}

export class Program {
  readonly id: string;
  readonly ports: readonly Port[];
  /** What it keeps, by key. */
  readonly kept = new Map<string, number>();
  /** The keys whose values it has marked as stale. */
  readonly marked = new Set<string>();
  view: SubscriberView<number> | undefined;
  isReady = false;
  isRunning = true;
  /** For how long it has stood still, in all. */
  stillMs = 0;
  readonly #world: World;
  readonly #talk: KeptProtocol<number>;
  readonly #shelf = new TopicCache(
    topic,
    new CacheBudget({ keysMax: 1_000, bytesMax: 10_000_000 }),
    () => this.#nowMs,
  );
  /** For each sender and key the number of the last message that was taken. It must grow. */
  readonly #taken = new Map<string, Map<string, number>>();
  #isKeeper = false;
  #wakeAtMs: number | undefined;
  #sequence = 0;
  #stoppedMs: number | undefined;
  #waiting: (() => void)[] = [];
  /** What was said last, as it is on the wire: it often goes to many, one after the other. */
  #said: { readonly message: KeptMessage; readonly talk: KeptMessage | undefined } | undefined;

  /** Runs while the program is stopped. Programs differ by up to two hours. */
  readonly #wallClockMs = (): number =>
    Math.floor(this.#world.nowMs) + (Number.parseInt(this.id.slice(-2), 16) % 3) * 3_600_000;

  constructor(world: World, id: string, networks: readonly Network[]) {
    this.#world = world;
    this.id = id;
    this.#talk = new KeptProtocol({
      id,
      channels: () => this.ports,
      wallClockMs: this.#wallClockMs,
    });
    this.ports = networks.map((network) => network.join(this));
    this.#talk.peersChanged(this.#nowMs);
  }

  /** Its own clock, which stands still while it does. */
  get #nowMs(): number {
    return this.#world.nowMs - this.stillMs;
  }

  get isStopped(): boolean {
    return this.#stoppedMs !== undefined;
  }

  /** True if it neither keeps anything in mind nor waits for anything. */
  get isIdle(): boolean {
    return !this.#talk.isUsed && this.#talk.deadlineMs === undefined;
  }

  // As a sender.

  send(key: string, value: number): void {
    const { latest } = this.#shelf;
    const sequence = this.#sequence++;
    const payload = this.#world.payloads.make(key, value);
    this.#shelf.keep(key, { sequence, payload, fields: nothing });
    this.kept.set(key, value);
    this.marked.delete(key);
    if (!this.#isKeeper) {
      this.#isKeeper = true;
      this.#talk.serve(topic, this.#shelf, this.#nowMs, !this.#world.isOnlyTalk);
    }
    if (this.#world.isOnlyTalk) this.#talk.pushChanges(topic, latest, this.#nowMs);
    this.#settle();
    if (this.#world.isOnlyTalk) return;
    this.#spread({ sender: this.id, sequence, key, value, reached: new Set() }, undefined);
  }

  withdraw(key: string): void {
    if (!this.#shelf.has(key)) return;
    const { latest } = this.#shelf;
    const withdrawn = this.#shelf.withdraw(key, this.#sequence++);
    this.kept.delete(key);
    if (this.#world.isOnlyTalk) this.#talk.pushChanges(topic, latest, this.#nowMs);
    else if (withdrawn !== undefined) this.#talk.announce(topic, { withdrawn }, this.#nowMs);
    this.#settle();
  }

  markStale(key: string): void {
    const value = this.#shelf.byKey.get(key);
    if (value === undefined || this.marked.has(key) || this.#world.isOnlyTalk) return;
    this.#shelf.markStale(key, value, this.#sequence++);
    this.marked.add(key);
    this.#talk.announce(topic, { marked: value.sequence }, this.#nowMs);
    this.#settle();
  }

  // As a follower.

  follow(): void {
    if (this.view !== undefined) return;
    this.view = new SubscriberView<number>(10_000, () => {}, this.#wallClockMs);
    this.view.nowMs = () => this.#world.nowMs;
    this.#world.followed(this);
    this.#talk.subscribe(topic, this.view, this.#nowMs);
    this.#settle();
  }

  unfollow(): void {
    if (this.view === undefined) return;
    this.view = undefined;
    this.isReady = false;
    this.#taken.clear();
    this.#talk.unsubscribe(topic, this.#nowMs);
    this.#settle();
  }

  // Its life.

  /** Says goodbye and ends. */
  close(): void {
    this.#talk.close(this.#nowMs);
    this.#settle();
    this.#end(false);
  }

  crash(): void {
    this.#end(true);
  }

  #end(isSudden: boolean): void {
    this.isRunning = false;
    for (const port of this.ports) port.network.leave(port, isSudden);
  }

  /** Does nothing until `goOn`. */
  stop(): void {
    this.#stoppedMs ??= this.#world.nowMs;
  }

  goOn(): void {
    if (this.#stoppedMs === undefined) return;
    this.stillMs += this.#world.nowMs - this.#stoppedMs;
    this.#stoppedMs = undefined;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const action of waiting) this.run(action);
  }

  /** Does something now, or when it goes on. */
  run(action: () => void): void {
    if (!this.isRunning) return;
    if (this.#stoppedMs === undefined) action();
    else this.#waiting.push(action);
  }

  // What comes.

  peersChanged(): void {
    this.run(() => {
      this.#talk.peersChanged(this.#nowMs);
      this.#settle();
    });
  }

  arrive(packet: Packet, port: Port): void {
    if (this.isStopped) this.#waiting.push(() => this.arrive(packet, port));
    else if (packet.kind === "message") this.#spread(packet.message, port);
    else {
      this.#talk.receive(
        { message: packet.talk, route: { channel: port, peer: packet.from } },
        this.#nowMs,
      );
      this.#settle();
    }
  }

  /** Takes a message from here or from a port, and sends it by the others. */
  #spread(message: Message, from: Port | undefined): void {
    if (message.reached.has(this)) return;
    message.reached.add(this);
    if (this.view !== undefined && this.#talk.handleMessage(topic, message, this.#nowMs)) {
      this.#take(message.sender, message.sequence, message.key, message.value);
    }
    this.#settle();
    const packet: Packet = { kind: "message", message };
    for (const port of this.ports) {
      if (port !== from) port.network.send(packet, port, undefined);
    }
  }

  #take(
    sender: string,
    sequence: number,
    key: string,
    value: number,
    details?: ValueDetails,
  ): void {
    const result = this.#talk.subscriberOf(topic)?.put(key, value, { sender, sequence }, details);
    if (result !== "taken") return;
    let ofSender = this.#taken.get(sender);
    if (ofSender === undefined) this.#taken.set(sender, (ofSender = new Map<string, number>()));
    const before = ofSender.get(key) ?? -1;
    if (before > sequence) {
      throw new Error(`${this.id} took message ${sequence} of ${sender} after ${before}`);
    }
    ofSender.set(key, sequence);
  }

  // What the protocol wants.

  #settle(): void {
    for (let outputs = this.#talk.drain(); outputs.length > 0; outputs = this.#talk.drain()) {
      for (const output of outputs) this.#perform(output);
    }
    const { deadlineMs } = this.#talk;
    if (deadlineMs === undefined || deadlineMs === this.#wakeAtMs) return;
    this.#wakeAtMs = deadlineMs;
    this.#world.after(Math.max(0, deadlineMs - this.#nowMs), () => this.#wake(deadlineMs));
  }

  #wake(atMs: number): void {
    if (this.#wakeAtMs !== atMs) return;
    this.run(() => {
      this.#wakeAtMs = undefined;
      // Sums of times may be a little less than what they should be.
      this.#talk.wake(this.#nowMs + 0.001);
      this.#settle();
    });
  }

  #perform(output: KeptOutput): void {
    switch (output.kind) {
      case "say":
        this.#say(output.route, output.message);
        break;
      case "tell":
        this.#tell(output.route, output.messages);
        break;
      case "took": {
        const { sender, value } = output;
        const { key, number } = contentOf(value.payload);
        this.#take(sender, value.sequence, key, number, { markedAgoMs: value.markedAgoMs });
        break;
      }
      case "ready":
        this.#becomeReady(output);
        break;
      case "letter":
        break;
      default:
        output satisfies never;
    }
  }

  #becomeReady(output: ReadyOutput): void {
    if (this.isReady) throw new Error(`${this.id} is ready twice`);
    this.isReady = true;
    this.#world.becameReady(this, output);
  }

  /** Says one after the other, as there is room for them. */
  #tell(way: Route, messages: Iterator<KeptMessage>): void {
    const next = messages.next();
    if (next.done === true) return;
    this.#say(way, next.value);
    this.#world.after(this.#world.random.between(0, 10), () =>
      this.run(() => this.#tell(way, messages)),
    );
  }

  #say(way: Route, message: KeptMessage): void {
    const { channel: line, peer } = way as PortWay;
    this.#world.says(this, message, line, peer);
    const talk = this.#world.isEncoded ? this.#encoded(message) : message;
    if (talk !== undefined) line.network.send({ kind: "talk", talk, from: this.id }, line, peer);
  }

  #encoded(message: KeptMessage): KeptMessage | undefined {
    if (this.#said?.message !== message) {
      this.#said = { message, talk: decodeKeptMessage(encodeKeptMessage(message)) };
    }
    return this.#said.talk;
  }
}
