/**
 * Finds the other programs that read the same devices from this broker. The oldest leads. A lone
 * adapter publishes one announcement on each connection, and no heartbeats.
 */

import type { Incident } from "../../core/incident.ts";
import { Alarm } from "../../io/alarm.ts";
import { systemClock } from "../../io/clock.ts";
import { parseBoundedJson } from "../../util/bounded-json.ts";
import { isObject } from "../../util/checks/is-object.ts";
import { filtersOverlap } from "./topics.ts";

/** What an adapter does with devices. */
interface Duties {
  /** Each is a plexo topic, a space, and the MQTT filter that its values come from. */
  readonly reads: readonly string[];
  /** The same for the commands that it sends. */
  readonly commands: readonly string[];
  readonly staleAfterMs?: number | undefined;
}

interface Announcement extends Duties {
  /** The client id. */
  readonly id: string;
  /** The id of its plexus. */
  readonly sender: string;
  /** The lowest leads. A wrong clock changes only who that is. */
  readonly sinceMs: number;
  /** How long it waits for a leader's copy of a reading. */
  readonly holdMs: number;
  readonly isPassive: boolean;
  readonly isLeaving?: boolean;
}

export interface PeersOwner {
  readonly id: string;
  readonly sender: string;
  readonly duties: Duties;
  isPassive(): boolean;
  publish(payload: Uint8Array): void;
  /** Settles when the broker has answered, or the connection has ended. */
  ping(): Promise<void> | undefined;
  report(incident: Incident): void;
  /** The peers or their order have changed. */
  changed(): void;
}

const beatMs = 1_000;
/** Counted in beats, because the peers' heartbeats wait unread while this process is paused. */
const missedMax = 3;
const holdStepMs = 500;
const holdMsMax = 2_000;
/** Further peers are ignored, so their readings arrive twice. */
const peersMax = 64;

export class AdapterPeers {
  /** The topics that a leader reads too. */
  led: ReadonlySet<string> = new Set();
  /** Longer than that of each leader, so that only one adapter steps in. */
  holdMs = 0;
  /** The peers' smallest silence limit. It outlasts a peer, so that a restart makes nothing fresh. */
  staleAfterMs: number = Number.POSITIVE_INFINITY;
  readonly #owner: PeersOwner;
  readonly #peers = new Map<string, { readonly said: Announcement; missed: number }>();
  readonly #alarm = new Alarm(systemClock, () => this.#beat());
  #sinceMs = Date.now();
  #beatMs = 0;
  /** When the unanswered ping was sent. Infinity once this adapter has stepped down for it. */
  #pingMs: number | undefined;

  constructor(owner: PeersOwner) {
    this.#owner = owner;
    this.#alarm.unref();
  }

  get isAlone(): boolean {
    return this.#peers.size === 0;
  }

  /** True if this process was paused or its link has stalled, so that another adapter may have stepped in. */
  get isLate(): boolean {
    const dueMs = Math.min(this.#beatMs + beatMs, this.#pingMs ?? Infinity);
    return !this.isAlone && systemClock.nowMs() > dueMs + holdStepMs;
  }

  /** Whether another plexus has an adapter that reads the same devices. */
  has(sender: string): boolean {
    const isOther = sender !== this.#owner.sender;
    return isOther && [...this.#peers.values()].some(({ said }) => said.sender === sender);
  }

  /** Announces this adapter as the youngest. */
  join(): void {
    const others = [...this.#peers.values()].map(({ said }) => said.sinceMs + 1);
    this.#sinceMs = Math.max(Date.now(), ...others);
    if (this.#pingMs !== undefined) this.#pingMs = Infinity;
    this.#update();
    this.#announce();
  }

  leave(): void {
    if (!this.isAlone) this.#announce(true);
    this.#alarm.set(undefined);
  }

  receive(payload: Uint8Array): void {
    const said = announcementOf(payload);
    const { id, duties } = this.#owner;
    if (said === undefined || said.id === id) return;
    const doubles = said.commands.some((each) => duties.commands.includes(each));
    const isNew = !this.#peers.has(said.id);
    if (!doubles && !said.reads.some((each) => isAmong(each, duties.reads))) return;
    if (isNew && (said.isLeaving || this.#peers.size >= peersMax)) return;
    if (said.isLeaving) this.#peers.delete(said.id);
    else this.#peers.set(said.id, { said, missed: 0 });
    const limitsMs = [...this.#peers.values()].map((each) => this.#limitOf(each.said));
    if (isNew && this.#limitOf(said) < Infinity) this.staleAfterMs = Math.min(...limitsMs);
    this.#update();
    if (!isNew) return;
    this.#announce();
    if (!doubles || said.isPassive || this.#owner.isPassive()) return;
    const message = `another adapter for this broker (plexus ${said.sender}) sends the same commands, so devices get them twice; run discovery and each route in one program only`;
    this.#owner.report({ kind: "commands-doubled", message });
  }

  /** A passive program changes nothing for others, and another discovery prefix has other devices. */
  #limitOf({ staleAfterMs: limitMs = 0, isPassive, commands }: Announcement): number {
    const own = this.#owner.duties.commands.find((each) => each.startsWith("discovery "));
    return !isPassive && commands.includes(own ?? "") && limitMs >= 1 ? limitMs : Infinity;
  }

  #beat(): void {
    if (this.isLate) return this.join();
    // A stalled link holds up the peers' heartbeats too.
    if (this.#pingMs === undefined) {
      for (const [id, peer] of this.#peers) if (++peer.missed > missedMax) this.#peers.delete(id);
      this.#pingMs = systemClock.nowMs();
      const answered = (): void => (this.#pingMs = undefined);
      Promise.resolve(this.#owner.ping()).then(answered, answered);
    }
    this.#update();
    this.#announce();
  }

  #update(): void {
    const { id, sender, duties } = this.#owner;
    const leads = (said: Announcement): boolean =>
      this.#owner.isPassive() || (said.sinceMs - this.#sinceMs || (said.id < id ? -1 : 1)) < 0;
    const leaders = [...this.#peers.values()]
      .map(({ said }) => said)
      .filter((said) => !said.isPassive && said.sender !== sender && leads(said));
    const led = duties.reads.filter((each) => leaders.some(({ reads }) => isAmong(each, reads)));
    this.led = new Set(led.map((each) => each.slice(0, each.indexOf(" "))));
    const holdsMs = leaders.map(({ holdMs }) => Math.min(holdMs + holdStepMs, holdMsMax));
    this.holdMs = Math.max(0, ...holdsMs);
    this.#owner.changed();
  }

  #announce(isLeaving = false): void {
    const { id, sender, duties } = this.#owner;
    const role = {
      sinceMs: this.#sinceMs,
      holdMs: this.holdMs,
      isPassive: this.#owner.isPassive(),
    };
    const said: Announcement = { id, sender, ...role, isLeaving, ...duties };
    this.#owner.publish(new TextEncoder().encode(JSON.stringify(said)));
    this.#beatMs = systemClock.nowMs();
    this.#alarm.set(this.isAlone ? undefined : this.#beatMs + beatMs);
  }
}

/** Whether one of `reads` can give the same reading. */
function isAmong(read: string, reads: readonly string[]): boolean {
  const levelsOf = (each: string): string[] => each.replace(" ", "/").split("/");
  return reads.some((each) => filtersOverlap(levelsOf(each), levelsOf(read)));
}

/** Undefined for anything else that a client publishes on the topic. */
function announcementOf(payload: Uint8Array): Announcement | undefined {
  try {
    const said: unknown = parseBoundedJson(new TextDecoder().decode(payload));
    if (!isObject(said)) return undefined;
    const { id, sender, sinceMs, holdMs, reads, commands } = said;
    const isValid =
      [id, sender].every((each) => typeof each === "string" && each.length <= 64) &&
      [sinceMs, holdMs].every(Number.isSafeInteger) &&
      [reads, commands].every(Array.isArray) &&
      [reads].flat().every((each) => typeof each === "string");
    // "as": the other members are only compared.
    return isValid ? (said as unknown as Announcement) : undefined;
  } catch {
    return undefined;
  }
}
