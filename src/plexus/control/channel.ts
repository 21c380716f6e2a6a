/** A ganglion, or the link to the parent plexus, as a channel for control messages. */
import type { Ganglion } from "../../core/ganglion.ts";
import type { ClientTalk, Talk } from "../../core/talk.ts";
import type { Channel } from "../../protocol/kept/channel.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { isReserved } from "./reserved-topics.ts";

export class ControlChannel implements Channel {
  /** Undefined for the channel to the parent plexus. */
  readonly ganglion: Ganglion | undefined;
  readonly control: Talk;

  constructor(ganglion: Ganglion | undefined, control: Talk) {
    this.ganglion = ganglion;
    this.control = control;
  }

  get name(): string {
    return this.control.name;
  }

  get peers(): ReadonlySet<string> | undefined {
    return this.control.peers;
  }

  get neighbours(): ReadonlySet<string> | undefined {
    return this.control.neighbours;
  }

  get isOpening(): boolean {
    return this.control.isOpening;
  }

  get isLoading(): boolean {
    return this.control.isLoading === true;
  }

  get isDiscovering(): boolean {
    return this.control.isDiscovering === true;
  }

  get hasUnreachable(): boolean {
    return this.control.hasUnreachable === true;
  }

  get isDisconnected(): boolean {
    return this.control.isDisconnected === true;
  }

  get hasStrangers(): boolean {
    return [...(this.control.strangers ?? [])].length > 0;
  }

  get isShared(): boolean {
    return this.control.isShared;
  }

  get isBroadcastOnly(): boolean {
    return this.control.isOverheard;
  }

  get isDirected(): boolean {
    return this.control.isDirected === true;
  }

  get isPaused(): boolean {
    return this.control.isHeld;
  }

  get renewalMs(): number | undefined {
    return this.control.renewalMs;
  }

  covers(topic: string, sender: string): boolean | undefined {
    return this.control.covers?.(topic, sender);
  }

  mayKeep(topic: string): boolean {
    return this.control.mayKeep?.(topic) ?? true;
  }

  isSameSegment(other: Channel): boolean {
    const { ganglion } = this;
    if (ganglion?.segment === undefined || !(other instanceof ControlChannel)) return false;
    return other.ganglion !== ganglion && other.ganglion?.segment === ganglion.segment;
  }

  /** See `Talk.say`. */
  say(topic: string, message: Uint8Array, peer: string | undefined): Wait {
    return this.control.say(topic, message, peer);
  }

  carries(topic: string): boolean {
    // For a reserved topic, the filters apply to each value instead; see `onlyPermitted`.
    return (isReserved(topic) || this.ganglion?.capable(topic)) ?? true;
  }
}

/** The clients of a server that may still connect. It carries nothing. */
export class AbsentClientsChannel extends ControlChannel {
  override get peers(): ReadonlySet<string> {
    return new Set();
  }

  override say(): undefined {}
}

/** One client of a server. Subscriptions go only to the clients that keep values. */
export class ClientChannel extends ControlChannel {
  declare readonly control: ClientTalk;
}
