/** A simulated program: it sends kept values, follows them, and joins the networks that it is in. */

import type { Route } from "../../../src/protocol/kept/channel.ts";
import { decodeKeptMessage, encodeKeptMessage } from "../../../src/protocol/kept/control-codec.ts";
import type { KeptMessage } from "../../../src/protocol/kept/control-messages.ts";
import {
  type KeptOutput,
  KeptProtocol,
  type ReadyOutput,
} from "../../../src/protocol/kept/kept-protocol.ts";
import type { Clock } from "./clock.ts";
import type { Message, Network, Packet, Port } from "./network.ts";
import { Sender, type Store, topic } from "./sender.ts";
import { Subscriber } from "./subscriber.ts";
import type { ServedValue, Unreadable } from "./values.ts";
import type { World } from "./world.ts";

/** What a program has in common with its successor after a restart. */
export interface Traits {
  readonly networks: readonly Network[];
  readonly clock: Clock;
  readonly store: Store | undefined;
  /** False if it learns only from the senders that their values are durable, as a tool does. */
  readonly declaresDurable: boolean;
  /** True if it cannot read some values of other programs. */
  readonly hasOlderSchema: boolean;
}

/** All lines here are ports. */
interface PortWay extends Route {
  readonly channel: Port;
  readonly peer: string | undefined;
}

export class Program {
  readonly id: string;
  readonly ports: readonly Port[];
  readonly traits: Traits;
  readonly sender: Sender;
  subscriber: Subscriber | undefined;
  isReady = false;
  isRunning = true;
  /** For how long it has stood still, in all. */
  stillMs = 0;
  readonly #world: World;
  readonly #talk: KeptProtocol<number>;
  #isKeeper = false;
  #wakeAtMs: number | undefined;
  #stoppedMs: number | undefined;
  #waiting: (() => void)[] = [];
  /** What was said last, as it is on the wire: it often goes to many, one after the other. */
  #said: { readonly message: KeptMessage; readonly talk: KeptMessage | undefined } | undefined;

  constructor(world: World, id: string, traits: Traits) {
    this.#world = world;
    this.id = id;
    this.traits = traits;
    this.#talk = new KeptProtocol({
      id,
      channels: () => this.ports,
      wallClockMs: () => this.clock.nowMs,
    });
    this.sender = new Sender(world, this, {
      announce: (change) => this.#talk.announce(topic, change, this.#nowMs),
      pushChanges: (after) => this.#talk.pushChanges(topic, after, this.#nowMs),
    });
    this.ports = traits.networks.map((network) => network.join(this));
    this.#talk.peersChanged(this.#nowMs);
  }

  get clock(): Clock {
    return this.traits.clock;
  }

  get store(): Store | undefined {
    return this.traits.store;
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

  send(key: string, unreadable?: Unreadable): ServedValue {
    const { latest } = this.sender.cache;
    const message = this.sender.keep(key, unreadable);
    this.#serve();
    if (this.#world.isOnlyTalk) this.#talk.pushChanges(topic, latest, this.#nowMs);
    this.#settle();
    if (!this.#world.isOnlyTalk) this.#spread(message, undefined);
    return this.#world.servedBy(this.id, message.sequence);
  }

  /** See `Sender.restore`. */
  restore(refusedKey?: string): void {
    this.sender.restore(refusedKey);
    if (this.sender.served.size > 0) this.#serve();
    this.#settle();
  }

  #serve(): void {
    if (this.#isKeeper) return;
    this.#isKeeper = true;
    this.#talk.serve(topic, this.sender.cache, this.#nowMs, !this.#world.isOnlyTalk);
  }

  withdraw(key: string): void {
    this.sender.withdraw(key);
    this.#settle();
  }

  markStale(key: string): void {
    this.sender.markStale(key);
    this.#settle();
  }

  // As a follower.

  follow(): void {
    if (this.subscriber !== undefined) return;
    this.subscriber = new Subscriber(this.#world, this, this.#talk);
    this.#world.followed(this);
    this.#talk.subscribe(topic, this.subscriber.view, this.#nowMs);
    this.#settle();
  }

  unfollow(): void {
    if (this.subscriber === undefined) return;
    this.subscriber = undefined;
    this.isReady = false;
    this.#talk.unsubscribe(topic, this.#nowMs);
    this.#settle();
  }

  /** Undefined if this program can read the value. */
  unreadablePartOf({ sent }: ServedValue): Unreadable | undefined {
    return this.traits.hasOlderSchema ? sent.unreadable : undefined;
  }

  // Its life.

  /** Says goodbye and ends. */
  close(): void {
    this.subscriber = undefined;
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
      const { talk: message } = packet;
      this.#talk.receive({ message, route: { channel: port, peer: packet.from } }, this.#nowMs);
      this.#performOutputs();
      if (message.kind === "told" && message.to.includes(this.id)) {
        this.subscriber?.snapshotReceived(message);
      }
      this.#settle();
    }
  }

  /** Takes a message from here or from a port, and sends it by the others. */
  #spread(message: Message, from: Port | undefined): void {
    if (message.reached.has(this)) return;
    message.reached.add(this);
    this.subscriber?.messageReceived(message, this.#nowMs);
    this.#settle();
    const packet: Packet = { kind: "message", message };
    for (const port of this.ports) {
      if (port !== from) port.network.send(packet, port, undefined);
    }
  }

  // What the protocol wants.

  #performOutputs(): void {
    for (let outputs = this.#talk.drain(); outputs.length > 0; outputs = this.#talk.drain()) {
      for (const output of outputs) this.#perform(output);
    }
  }

  #settle(): void {
    do this.#performOutputs();
    while (this.subscriber?.reportReplacedValues() === true);
    if (this.#world.valuesCompete) this.subscriber?.handler.eventEnded();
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
      case "took":
        this.subscriber?.valueReceived(output.sender, output.value);
        break;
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
