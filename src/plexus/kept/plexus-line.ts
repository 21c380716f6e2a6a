/** PlexusLine: a ganglion as the talk about kept values sees it. */
import type { Ganglion } from "../../ganglion/ganglion.ts";
import type { Talk } from "../../ganglion/talk.ts";
import type { Line } from "../../protocol/kept/line.ts";
import type { Wait } from "../../waiting/wait.ts";
import { isReserved } from "../control/reserved-topics.ts";

export class PlexusLine implements Line {
  /** Undefined for the way to the plexus around this one. */
  readonly ganglion: Ganglion | undefined;
  readonly talk: Talk;

  constructor(ganglion: Ganglion | undefined, talk: Talk) {
    this.ganglion = ganglion;
    this.talk = talk;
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

  /** As `Talk` does. */
  say(topic: string, message: Uint8Array, peer: string | undefined): Wait {
    return this.talk.say(topic, message, peer);
  }

  takes(topic: string): boolean {
    // Filters apply to the types that are described; see `onlyPermitted`.
    return (isReserved(topic) || this.ganglion?.capable(topic)) ?? true;
  }
}
