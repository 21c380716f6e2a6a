/** A ganglion, or the link to the parent plexus, as a channel for control messages. */
import type { Ganglion } from "../../ganglion/ganglion.ts";
import type { Talk } from "../../ganglion/talk.ts";
import type { Line } from "../../protocol/kept/line.ts";
import type { Wait } from "../../waiting/wait.ts";
import { isReserved } from "../control/reserved-topics.ts";

export class PlexusLine implements Line {
  /** Undefined for the channel to the parent plexus. */
  readonly ganglion: Ganglion | undefined;
  readonly talk: Talk;

  constructor(ganglion: Ganglion | undefined, control: Talk) {
    this.ganglion = ganglion;
    this.talk = control;
  }

  get name(): string {
    return this.talk.name;
  }

  get peers(): ReadonlySet<string> | undefined {
    return this.talk.peers;
  }

  get neighbours(): ReadonlySet<string> | undefined {
    return this.talk.neighbours;
  }

  get isOpening(): boolean {
    return this.talk.isOpening;
  }

  get isShared(): boolean {
    return this.talk.isShared;
  }

  get isOverheard(): boolean {
    return this.talk.isOverheard;
  }

  get isHeld(): boolean {
    return this.talk.isHeld;
  }

  /** See `Talk.say`. */
  say(topic: string, message: Uint8Array, peer: string | undefined): Wait {
    return this.talk.say(topic, message, peer);
  }

  takes(topic: string): boolean {
    // For a reserved topic, the filters apply to each value instead; see `onlyPermitted`.
    return (isReserved(topic) || this.ganglion?.capable(topic)) ?? true;
  }
}
