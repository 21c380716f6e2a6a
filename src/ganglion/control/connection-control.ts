/** SocketTalk: carries talk on the connections of a pair or a pub/sub node. */

import { UsageError } from "../../errors.ts";
import type { Wait } from "../../waiting/wait.ts";
import type { CallCarrier } from "../call-carrier.ts";
import type { Talk } from "../talk.ts";
import type { WireLink } from "../wire/link.ts";

/** What talk needs of its ganglion. */
export interface SocketTalkOwner {
  /** The connections on which messages arrive. */
  sources(): Iterable<WireLink>;
  /** All connections; absent if these are the same. */
  links?(): Iterable<WireLink>;
  /** The connection to a ganglion by its id, in whichever direction messages go. */
  linkTo(peerId: string): WireLink | undefined;
  isOpening(): boolean;
}

/** Reports that something is too long for a peer. */
type Refuse = (topic: string, cause: UsageError) => void;

export class SocketTalk implements Talk {
  /** The id of the ganglion, which others know from its READY. */
  readonly name: string;
  readonly isShared = false;
  readonly isOverheard = false;
  readonly calls: CallCarrier;
  readonly #owner: SocketTalkOwner;
  readonly #refuse: Refuse;

  constructor(name: string, owner: SocketTalkOwner, calls: CallCarrier, refuse: Refuse) {
    this.calls = calls;
    this.name = name;
    this.#owner = owner;
    this.#refuse = refuse;
  }

  /** The peers that belong to a plexus: others would not answer. */
  get peers(): ReadonlySet<string> {
    return idsOf(this.#owner.sources());
  }

  get neighbours(): ReadonlySet<string> {
    return idsOf(this.#owner.links?.() ?? this.#owner.sources());
  }

  get strangers(): string[] {
    const links = [...(this.#owner.links?.() ?? this.#owner.sources())];
    return links.flatMap(({ peer, remote, isCompact }) => {
      if (peer === undefined || isCompact) return [];
      const what = peer.plexo === undefined ? "a foreign program" : `plexo ${peer.plexo.version}`;
      return `${what} at ${remote}`;
    });
  }

  get isOpening(): boolean {
    return this.#owner.isOpening();
  }

  get isHeld(): boolean {
    for (const { isHeld } of this.#owner.sources()) if (isHeld) return true;
    return false;
  }

  /** Everything is heard anyway. */
  attend(): void {}

  messageBytesMax(peer: string | undefined): number {
    return Math.min(...this.#linksTo(peer).map(({ talkBytesMax }) => talkBytesMax));
  }

  say(topic: string, message: Uint8Array, peer: string | undefined): Wait {
    let wait: Wait;
    for (const link of this.#linksTo(peer)) {
      // It would end the connection.
      if (message.length > link.talkBytesMax)
        this.#refuse(topic, tooLongError(topic, message, link));
      else wait = link.say(message);
    }
    // Only a single recipient can get so much that this waits.
    return peer === undefined ? undefined : wait;
  }

  #linksTo(peer: string | undefined): WireLink[] {
    const links = peer === undefined ? [...this.#owner.sources()] : [this.#owner.linkTo(peer)];
    return links.flatMap((link) => (link?.talks ? link : []));
  }
}

function idsOf(links: Iterable<WireLink>): Set<string> {
  const ids = new Set<string>();
  for (const { talks, nodeId, peerId } of links) {
    if (talks && nodeId !== undefined && peerId !== undefined) ids.add(peerId);
  }
  return ids;
}

function tooLongError(topic: string, { length }: Uint8Array, link: WireLink): UsageError {
  const { remote, messageBytesMax: bytesMax } = link;
  return new UsageError(
    `a kept value of ${topic}: with its header it has ${length} bytes, and the peer at ${remote} accepts ` +
      `no more than ${bytesMax}; raise messageBytesMax there, or keep shorter values`,
    { details: { topic, byteCount: length, bytesMax } },
  );
}
