/**
 * Makes a reading arrive once, although several adapters read it. The leader sends it at once. Any
 * other adapter waits for the leader's copy, and sends its own only if that does not come.
 */

import type { LocalSender, Replay } from "../../core/local-sender.ts";
import type { Neuron } from "../../core/neuron.ts";
import type { Subscription } from "../../core/subscription.ts";
import { Alarm } from "../../io/alarm.ts";
import { systemClock } from "../../io/clock.ts";
import { isSame } from "../../util/collections/is-same.ts";
import { ClosedError } from "../../util/errors.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { AdapterPeers, type PeersOwner } from "./adapter-peers.ts";

export interface StandbyOwner
  extends Pick<PeersOwner, "id" | "duties" | "publish" | "ping" | "report"> {
  readonly sender: LocalSender;
  /** The neurons that the adapters read from devices, and publish. */
  readonly neurons: readonly Neuron[];
  /** Whether the messages of a topic may go to the broker. */
  publishes(topic: string): boolean;
  failed(cause: unknown): void;
  /** `peers.staleAfterMs` may have changed. */
  changed?(): void;
}

interface Reading {
  readonly neuron: Neuron;
  readonly value: unknown;
  /** Its topic and key, if it is kept. */
  readonly slot: string | undefined;
  readonly atMs: number;
  /** How long it may wait for its copy, which a former leader may still have in its queue. */
  readonly holdMs?: number;
}

/** The state of a key that this plexus would keep, if the leader did not. */
interface Shadow {
  readonly last: Reading;
  value: unknown;
  replay: Replay;
}

/** Beyond this, the oldest waiting reading is sent, and the oldest copy is forgotten. */
const readingsMax = 10_000;
/** How long a reading is remembered for its copy. */
const memoryMs = 5_000;
/** Longer, because a stalled link also holds up the copy that shows a reading to be doubled. */
const sentMemoryMs = 60_000;
const lateMs = 50;

export class Standby {
  readonly peers: AdapterPeers;
  /** What the adapters send with. */
  readonly sender: LocalSender;
  readonly #owner: StandbyOwner;
  /** Own readings that wait for the leader's copy. */
  readonly #waiting = new Set<Reading>();
  /** Copies that have overtaken the device's message. */
  readonly #early = new Set<Reading>();
  /** What this adapter has sent as the leader. */
  readonly #sent = new Set<Reading>();
  /** At most one for each key of the adapters. */
  readonly #shadows = new Map<string | undefined, Shadow>();
  readonly #alarm = new Alarm(systemClock, () => {
    // While this process was paused, the copies may have arrived unread.
    if (systemClock.nowMs() > this.#dueMs + lateMs) this.#progressMs = systemClock.nowMs();
    this.#release();
  });
  #dueMs = 0;
  /** When a copy of the oldest waiting reading last arrived. A leader with a backlog gets more time. */
  #progressMs = Number.NEGATIVE_INFINITY;
  #subscriptions: Subscription[] = [];

  constructor(owner: StandbyOwner) {
    const { sender } = owner;
    this.#owner = owner;
    this.#alarm.unref();
    this.peers = new AdapterPeers({
      ...owner,
      sender: sender.id,
      isPassive: () => sender.isPassive(),
      changed: () => this.#peersChanged(),
    });
    this.sender = {
      ...sender,
      transmit: (neuron, value, returns = true) => this.#transmit(neuron, value, returns),
      keepStored: (neuron, value, replay) => {
        const shadow = this.#shadows.get(slotOf(neuron, neuron.keyOf(value)));
        if (shadow === undefined) sender.keepStored(neuron, value, replay);
        else Object.assign(shadow, { value, replay });
      },
      markStale: (neuron, key) => {
        const shadow = this.#shadows.get(slotOf(neuron, key));
        if (shadow !== undefined) shadow.replay = { ...shadow.replay, isStale: true };
        return sender.markStale(neuron, key);
      },
      withdraw: (neuron, key) => {
        const slot = slotOf(neuron, key);
        if (this.#shadows.delete(slot))
          for (const each of this.#waiting) if (each.slot === slot) this.#waiting.delete(each);
        return sender.withdraw(neuron, key);
      },
    };
  }

  close(): void {
    this.peers.leave();
    this.#alarm.set(undefined);
    for (const each of this.#subscriptions) each.unsubscribe();
  }

  #transmit(neuron: Neuron, value: unknown, returns: boolean): Wait {
    const { sender, neurons } = this.#owner;
    const publishes = returns && this.#owner.publishes(neuron.name);
    if (this.peers.isAlone || !publishes || !neurons.includes(neuron))
      return sender.transmit(neuron, value, publishes);
    if (this.peers.isLate) this.peers.join();
    const slot = neuron.isKept ? slotOf(neuron, neuron.keyOf(value)) : undefined;
    const holdMs = this.peers.led.has(neuron.name) ? this.peers.holdMs : 0;
    const reading = { neuron, value, slot, atMs: systemClock.nowMs(), holdMs };
    if (holdMs === 0 && this.#waiting.size === 0) {
      this.#shadows.delete(slot);
      remember(this.#sent, reading, sentMemoryMs);
      return sender.transmit(neuron, value, true);
    }
    const replay = { isStale: false, heardMs: reading.atMs };
    if (slot !== undefined) this.#shadows.set(slot, { last: reading, value, replay });
    this.#waiting.add(reading);
    if (holdMs > 0 && take(this.#early, reading)) this.#covered(reading);
    else if (this.#waiting.size === 1 || this.#waiting.size > readingsMax) this.#release();
    return undefined;
  }

  #copyReceived(neuron: Neuron, value: unknown): void {
    const copy = { neuron, value, slot: undefined, atMs: systemClock.nowMs() };
    const own = find(this.#waiting, copy);
    if (own !== undefined) return this.#covered(own);
    const isDoubled = take(this.#sent, copy, sentMemoryMs);
    // Another adapter has had to step in, so this one is too slow to lead.
    if (isDoubled && !this.peers.led.has(neuron.name)) this.peers.join();
    else remember(this.#early, copy);
    if (!isDoubled) return;
    const message = `this adapter or its link was too slow, so another adapter for this broker has sent a reading of ${neuron.name} too; handlers may have got it twice, and after newer ones`;
    this.#owner.report({ kind: "readings-doubled", topic: neuron.name, message });
  }

  #covered(reading: Reading): void {
    const { neuron, value, slot } = reading;
    if (this.#waiting.values().next().value === reading) this.#progressMs = systemClock.nowMs();
    // An earlier reading of the key must not follow this one.
    for (const each of this.#waiting) {
      if (each === reading) break;
      if (slot !== undefined && each.slot === slot) this.#waiting.delete(each);
    }
    this.#waiting.delete(reading);
    if (slot !== undefined)
      this.#attempt(() => void this.#owner.sender.markStale(neuron, neuron.keyOf(value)));
  }

  /** Sends the readings that the leader has not sent in time. */
  #release(): void {
    for (const reading of this.#waiting) {
      const { neuron, value, slot, atMs, holdMs = 0 } = reading;
      const mayWait = !this.peers.isAlone && this.#waiting.size <= readingsMax;
      this.#dueMs = Math.max(atMs, this.#progressMs) + holdMs;
      if (mayWait && systemClock.nowMs() < this.#dueMs) return this.#alarm.set(this.#dueMs);
      this.#waiting.delete(reading);
      const shadow = this.#shadows.get(slot);
      if (shadow?.last === reading) this.#shadows.delete(slot);
      this.#attempt(() => this.#owner.sender.transmit(neuron, value, true));
      if (shadow?.last === reading && (shadow.value !== value || shadow.replay.isStale))
        this.#restore(shadow);
    }
  }

  #peersChanged(): void {
    const { sender, neurons } = this.#owner;
    if (this.peers.isAlone) for (const each of this.#subscriptions.splice(0)) each.unsubscribe();
    else if (this.#subscriptions.length === 0) {
      // The plexus then also forwards the leader's copies, in place of its own readings.
      this.#attempt(() => {
        this.#subscriptions = neurons.map((neuron) =>
          sender.observe(neuron, (value, from) => {
            if (this.peers.has(from)) this.#copyReceived(neuron, value);
          }),
        );
      });
    }
    this.#owner.changed?.();
    this.#release();
    for (const [slot, shadow] of this.#shadows) {
      if (this.peers.led.has(shadow.last.neuron.name) || this.#waiting.has(shadow.last)) continue;
      this.#shadows.delete(slot);
      this.#restore(shadow);
    }
  }

  #restore({ last, value, replay }: Shadow): void {
    this.#attempt(() => this.#owner.sender.keepStored(last.neuron, value, replay));
  }

  #attempt(action: () => Wait | void): void {
    const failed = (cause: unknown): void => {
      if (!(cause instanceof ClosedError)) this.#owner.failed(cause);
    };
    try {
      void action()?.catch(failed);
    } catch (cause) {
      failed(cause);
    }
  }
}

function slotOf({ name }: Neuron, key = ""): string {
  return `${name} ${key}`;
}

function find(readings: Set<Reading>, { neuron, value }: Reading): Reading | undefined {
  for (const each of readings) if (each.neuron === neuron && isSame(each.value, value)) return each;
  return undefined;
}

function take(readings: Set<Reading>, wanted: Reading, ageMsMax = memoryMs): boolean {
  forgetOld(readings, wanted.atMs - ageMsMax);
  const found = find(readings, wanted);
  return found !== undefined && readings.delete(found);
}

function remember(readings: Set<Reading>, reading: Reading, ageMsMax = memoryMs): void {
  forgetOld(readings.add(reading), reading.atMs - ageMsMax);
}

function forgetOld(readings: Set<Reading>, untilMs: number): void {
  for (const each of readings) {
    if (readings.size <= readingsMax && each.atMs > untilMs) return;
    readings.delete(each);
  }
}
