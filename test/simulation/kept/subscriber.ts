/**
 * The subscriber's side of a simulated program. It passes values and their ages to the protocol, as
 * `src/plexus/kept/kept-values.ts` does, and uses no more of the protocol than that file and `replica.ts`.
 */
import { decodeFields } from "../../../src/protocol/compact/fields.ts";
import type { ReceivedValue, Snapshot } from "../../../src/protocol/kept/control-messages.ts";
import type { KeptProtocol } from "../../../src/protocol/kept/kept-protocol.ts";
import { SubscriberView } from "../../../src/protocol/kept/subscriber-view.ts";
import type { MessageId } from "../../../src/protocol/kept/topic-subscriber.ts";
import { unknownAgeMs } from "../../../src/protocol/kept/version.ts";
import type { ArrivalDetails } from "../../../src/protocol/kept/viewed-value.ts";
import { Handler } from "./handler.ts";
import type { Message } from "./network.ts";
import { contentOf } from "./payload.ts";
import type { Program } from "./program.ts";
import { Receipts } from "./receipts.ts";
import { topic } from "./sender.ts";
import type { World } from "./world.ts";

interface Arrival extends MessageId {
  readonly key: string;
  readonly value: number;
}

export class Subscriber {
  readonly view: SubscriberView<number>;
  readonly handler: Handler;
  readonly receipts = new Receipts();
  readonly subscribedMs: number;
  readonly #world: World;
  readonly #program: Program;
  readonly #protocol: KeptProtocol<number>;
  /** For each sender and key the number of the last message that was taken. It must grow. */
  readonly #taken = new Map<string, Map<string, number>>();
  /** The highest version of the unreadable values, by key; `undefined` stands for any key. */
  readonly #unreadableVersions = new Map<string | undefined, number>();
  readonly #changedKeys = new Set<string>();
  /** The keys that had a replaced value at their last change. */
  readonly #contestedKeys = new Set<string>();

  constructor(world: World, program: Program, protocol: KeptProtocol<number>) {
    this.#world = world;
    this.#program = program;
    this.#protocol = protocol;
    this.subscribedMs = world.nowMs;
    const changed = (key: string): void => {
      if (program.store !== undefined) this.#changedKeys.add(key);
      this.handler.check(key);
    };
    this.view = new SubscriberView<number>(10_000, changed, {
      valuesCompete: world.valuesCompete,
      nowMs: () => world.nowMs,
      wallClockMs: () => program.clock.nowMs,
      confirmed: (key) => this.handler.check(key),
      senderLost: (sender) => {
        for (const { key } of this.view.valuesOf(sender)) this.handler.check(key);
      },
    });
    this.handler = new Handler(world, this.view, {
      id: program.id,
      declaresDurable: world.isDurable && program.traits.declaresDurable,
      busyCount: Number.parseInt(program.id, 16) % 3 === 0 ? 20 : 0,
    });
  }

  /** The highest version that it has seen of a key; 0 if there is none. */
  versionOf(key: string): number {
    return Math.max(
      this.#unreadableVersions.get(undefined) ?? 0,
      this.#unreadableVersions.get(key) ?? 0,
      ...this.view.all(key).map(({ version }) => version ?? 0),
    );
  }

  /** @param protocolMs The time of the protocol, which stops while the program is paused. */
  messageReceived(message: Message, protocolMs: number): void {
    const { sender, key, version } = message;
    const served = this.#world.servedBy(sender, message.sequence);
    if (!this.#program.unreadablePartOf(served)) this.handler.messageReceived(message);
    if (!this.#protocol.handleMessage(topic, message, protocolMs, version)) return;
    const { nowMs } = this.#world;
    const isTaken = this.#put(message, {
      version,
      keptAtMs: nowMs,
      age: sender === this.#program.id ? "exact" : undefined,
      provenMs: nowMs,
      isDurable: this.#isDurable(sender),
    });
    if (isTaken && this.view.conflicts?.isDisputed(key, sender)) {
      this.#protocol.subscriberOf(topic)?.requestAges(sender, protocolMs);
    }
  }

  /** Takes a value from a snapshot. */
  valueReceived(sender: string, received: ReceivedValue): void {
    const { sequence, payload, fields, ageMs = 0, markedAgoMs } = received;
    const { key, number } = contentOf(payload);
    const { version, durableId, isReplaced } = decodeFields(fields);
    const { nowMs } = this.#world;
    const hasAge = ageMs < unknownAgeMs;
    const sentAfterMs = sender === this.#program.id ? nowMs : this.#sentAfterMsOf(sender);
    this.#put(
      { sender, sequence, key, value: number },
      {
        version,
        keptAtMs: hasAge ? nowMs - ageMs : nowMs,
        age: hasAge ? "exact" : "unknown",
        provenMs: sentAfterMs - ageMs,
        markedAgoMs,
        durableId,
        isDurable: durableId !== undefined || this.#isDurable(sender),
        isReplaced,
      },
    );
  }

  /** Corrects the ages of the values that it already has. */
  snapshotReceived({ from: sender, values }: Snapshot): void {
    const sentAfterMs = this.#sentAfterMsOf(sender);
    const disputed = new Set(this.view.conflicts?.disputedOf(sender));
    for (const { sequence, ageMs = 0 } of values) {
      if (ageMs >= unknownAgeMs) continue;
      const seemsSentMs = this.#world.nowMs - ageMs;
      const value = this.view.measured({ sender, sequence }, seemsSentMs, sentAfterMs - ageMs);
      if (value !== undefined && disputed.has(sequence)) this.handler.check(value.key);
      this.receipts.addAge(this.#world.servedBy(sender, sequence), sequence, seemsSentMs);
    }
  }

  /**
   * Reports to the program's sender which of its values another sender has replaced.
   * @returns False if no key has changed.
   */
  reportReplacedValues(): boolean {
    if (this.#changedKeys.size === 0) return false;
    const { view } = this;
    const { id, sender } = this.#program;
    for (const key of this.#changedKeys) {
      this.#changedKeys.delete(key);
      const values = view.all(key);
      const isContested = values.some((each) => each.isStale && view.conflicts?.isReplaced(each));
      if (isContested) this.#contestedKeys.add(key);
      else if (!this.#contestedKeys.delete(key)) continue;
      const own = values.find((each) => each.sender === id);
      if (own !== undefined)
        sender.setReplaced(key, own.sequence, view.conflicts?.isReplaced(own) === true);
    }
    return true;
  }

  #sentAfterMsOf(sender: string): number {
    return this.#protocol.subscriberOf(topic)?.sentAfterMsOf(sender) ?? this.#world.nowMs;
  }

  #isDurable(sender: string): boolean {
    const { id, store, traits } = this.#program;
    if (store !== undefined && (traits.declaresDurable || sender === id)) return true;
    return this.#protocol.subscriberOf(topic)?.hasStore(sender) === true;
  }

  /** @returns True if the view has taken the value. */
  #put({ sender, sequence, key, value }: Arrival, details: ArrivalDetails): boolean {
    const served = this.#world.servedBy(sender, sequence);
    const unreadable = this.#program.unreadablePartOf(served);
    this.receipts.add(served, sequence, unreadable);
    if (unreadable !== undefined) {
      const knownKey = unreadable === "key" ? undefined : key;
      const before = this.#unreadableVersions.get(knownKey) ?? 0;
      this.#unreadableVersions.set(knownKey, Math.max(before, details.version ?? 0));
      if (knownKey === undefined)
        this.#protocol.subscriberOf(topic)?.handleUnknownKey({ sender, sequence });
      this.view.conflicts?.putUnusable(knownKey, { sender, sequence, isStale: false, details });
      return false;
    }
    const subscriber = this.#protocol.subscriberOf(topic);
    if (subscriber?.put(key, value, { sender, sequence }, details) !== "taken") return false;
    let ofSender = this.#taken.get(sender);
    if (ofSender === undefined) this.#taken.set(sender, (ofSender = new Map<string, number>()));
    const before = ofSender.get(key) ?? -1;
    if (before > sequence) {
      throw new Error(`${this.#program.id} took message ${sequence} of ${sender} after ${before}`);
    }
    ofSender.set(key, sequence);
    return true;
  }
}
