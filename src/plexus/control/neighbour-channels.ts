/**
 * Splits the control channel of a ganglion into one channel for each connection. The plexus then
 * relays network descriptions between its connections, which it does not do for messages: the
 * subscribers of one publisher, for example, receive nothing from each other.
 */
import type { Ganglion } from "../../ganglion/ganglion.ts";
import type { Talk } from "../../ganglion/talk.ts";
import type { Wait } from "../../waiting/wait.ts";
import { PlexusLine } from "../kept/plexus-line.ts";

const nobody: ReadonlySet<string> = new Set();

/** A placeholder for the peers that may still connect while a ganglion is opening. */
class Doorway extends PlexusLine {
  override get peers(): ReadonlySet<string> {
    return nobody;
  }

  override say(): undefined {}
}

class Neighbour extends PlexusLine {
  isThere = true;
  readonly #name: string;
  readonly #itself: ReadonlySet<string>;

  constructor(ganglion: Ganglion | undefined, talk: Talk, name: string) {
    super(ganglion, talk);
    this.#name = name;
    this.#itself = new Set([name]);
  }

  override get peers(): ReadonlySet<string> {
    return this.isThere ? this.#itself : nobody;
  }

  override get isOpening(): boolean {
    return false;
  }

  override say(topic: string, message: Uint8Array): Wait {
    return super.say(topic, message, this.#name);
  }
}

class Neighbourhood {
  readonly #line: PlexusLine;
  readonly #doorway: Doorway;
  readonly #neighbours = new Map<string, Neighbour>();

  constructor(line: PlexusLine) {
    this.#line = line;
    this.#doorway = new Doorway(line.ganglion, line.talk);
  }

  lines(): readonly PlexusLine[] {
    const { talk } = this.#line;
    const names = talk.neighbours ?? talk.peers ?? nobody;
    for (const [name, neighbour] of this.#neighbours) {
      neighbour.isThere = names.has(name);
      if (!neighbour.isThere) this.#neighbours.delete(name);
    }
    return [this.#doorway, ...Array.from(names, (name) => this.lineTo(name))];
  }

  lineTo(name: string): PlexusLine {
    const known = this.#neighbours.get(name);
    if (known !== undefined) return known;
    const neighbour = new Neighbour(this.#line.ganglion, this.#line.talk, name);
    this.#neighbours.set(name, neighbour);
    return neighbour;
  }
}

export class Neighbours {
  #hoods = new Map<PlexusLine, Neighbourhood>();

  /** Returns a channel for each neighbour. A shared channel, such as multicast, is not split. */
  linesOn(lines: readonly PlexusLine[]): readonly PlexusLine[] {
    const before = this.#hoods;
    this.#hoods = new Map();
    return lines.flatMap((line) => {
      if (line.isShared) return line;
      const hood = before.get(line) ?? new Neighbourhood(line);
      this.#hoods.set(line, hood);
      return hood.lines();
    });
  }

  /** The channel to one peer of a ganglion. */
  lineTo(line: PlexusLine, peer: string | undefined): PlexusLine {
    const hood = this.#hoods.get(line);
    return peer === undefined || hood === undefined ? line : hood.lineTo(peer);
  }
}
