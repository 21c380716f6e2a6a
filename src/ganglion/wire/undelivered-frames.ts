/**
 * Buffers frames that were read before their peer disconnected, but not delivered because a
 * reactant was slow. They are delivered as room frees up, before any frame from the next peer.
 */

import { countBy } from "../../core/stats.ts";
import type { Span } from "../../protocol/span.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import { Backlog } from "./backlog.ts";

/** A link that has closed, or is about to. */
export interface ClosedLink {
  /**
   * Delivers one frame of a message.
   * @returns A promise if further frames must wait until it settles.
   */
  deliverBuffered(body: Span, more: boolean): Wait;
}

/** A frame that was read but not delivered. */
export interface UndeliveredFrame<Link> {
  readonly link: Link;
  readonly body: Span;
  /** True if further frames of its message follow. */
  readonly more: boolean;
}

/** Enough for one socket read of 64 KiB, even if every frame has only two bytes. */
const bytesMax = 16 * 1024 * 1024;
/** An estimate of the memory a frame takes besides its body. */
const frameByteCount = 256;

export class UndeliveredFrames<Link extends ClosedLink> {
  readonly #backlog: Backlog<UndeliveredFrame<Link>>;
  readonly #dropped: (link: Link, messageCount: number) => void;
  /** A link that has overflowed the buffer. Its further frames are dropped too. */
  #refused: Link | undefined;

  /** @param dropped Called when messages of a link are dropped. */
  constructor(dropped: (link: Link, messageCount: number) => void) {
    this.#dropped = dropped;
    this.#backlog = new Backlog({
      deliver: ({ link, body, more }) => link.deliverBuffered(body, more),
      overflowed: (frame) => this.#refuse(frame),
      limit: Number.POSITIVE_INFINITY,
      bytes: { max: bytesMax, countOf: ({ body }) => frameByteCount + body.byteCount },
    });
  }

  /** @param pause The promise that the link is paused on. */
  add(frame: UndeliveredFrame<Link>, pause: Promise<void>): void {
    if (frame.link === this.#refused) {
      this.#refuse(frame);
      return;
    }
    this.#backlog.pauseUntil(pause);
    this.#backlog.take(frame);
  }

  /** The next peer must wait for this, until the buffered frames are delivered. */
  get drained(): Wait {
    return this.#backlog.depth === 0 ? undefined : this.#backlog.empty();
  }

  /** Delivers until `lingerOver` at the latest, then drops the rest. Add no frames afterwards. */
  async close(lingerOver: Promise<void>): Promise<void> {
    await Promise.race([this.#backlog.empty(), lingerOver]);
    const ends = this.#backlog.close().filter(({ more }) => !more);
    for (const [link, count] of countBy(ends, (end) => end.link)) this.#dropped(link, count);
  }

  #refuse({ link, more }: UndeliveredFrame<Link>): void {
    this.#refused = link;
    if (!more) this.#dropped(link, 1);
  }
}
