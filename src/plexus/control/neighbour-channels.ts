/**
 * Splits the control channel of a ganglion into one channel for each connection. The plexus then
 * relays network descriptions between its connections, which it does not do for messages: the
 * subscribers of one publisher, for example, receive nothing from each other.
 */
import type { Ganglion } from "../../core/ganglion.ts";
import type { Talk } from "../../core/talk.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { ClientChannel, ControlChannel } from "./channel.ts";

const noPeers: ReadonlySet<string> = new Set();

/** A placeholder for the peers that may still connect while a ganglion is opening. */
class OpeningChannel extends ControlChannel {
  override get peers(): ReadonlySet<string> {
    return noPeers;
  }

  override say(): undefined {}
}

class PeerChannel extends ControlChannel {
  isConnected = true;
  readonly #name: string;
  readonly #peers: ReadonlySet<string>;

  constructor(ganglion: Ganglion | undefined, control: Talk, name: string) {
    super(ganglion, control);
    this.#name = name;
    this.#peers = new Set([name]);
  }

  override get peers(): ReadonlySet<string> {
    return this.isConnected ? this.#peers : noPeers;
  }

  override get isOpening(): boolean {
    return false;
  }

  override say(topic: string, message: Uint8Array): Wait {
    return super.say(topic, message, this.#name);
  }
}

class SplitChannel {
  readonly #channel: ControlChannel;
  readonly #opening: OpeningChannel;
  readonly #neighbours = new Map<string, PeerChannel>();

  constructor(channel: ControlChannel) {
    this.#channel = channel;
    this.#opening = new OpeningChannel(channel.ganglion, channel.control);
  }

  channels(): readonly ControlChannel[] {
    const { control } = this.#channel;
    const names = control.neighbours ?? control.peers ?? noPeers;
    for (const [name, neighbour] of this.#neighbours) {
      neighbour.isConnected = names.has(name);
      if (!neighbour.isConnected) this.#neighbours.delete(name);
    }
    return [this.#opening, ...Array.from(names, (name) => this.channelTo(name))];
  }

  channelTo(name: string): ControlChannel {
    const known = this.#neighbours.get(name);
    if (known !== undefined) return known;
    const neighbour = new PeerChannel(this.#channel.ganglion, this.#channel.control, name);
    this.#neighbours.set(name, neighbour);
    return neighbour;
  }
}

export class NeighbourChannels {
  #splits = new Map<ControlChannel, SplitChannel>();

  /** Returns a channel for each neighbour. A shared channel, such as multicast, is not split. */
  split(channels: readonly ControlChannel[]): readonly ControlChannel[] {
    const before = this.#splits;
    this.#splits = new Map();
    return channels.flatMap((channel) => {
      if (channel.isShared || channel instanceof ClientChannel) return channel;
      const split = before.get(channel) ?? new SplitChannel(channel);
      this.#splits.set(channel, split);
      return split.channels();
    });
  }

  /** The channel to one peer of a ganglion. */
  channelTo(channel: ControlChannel, peer: string | undefined): ControlChannel {
    const split = this.#splits.get(channel);
    return peer === undefined || split === undefined ? channel : split.channelTo(peer);
  }
}
