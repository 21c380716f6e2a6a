/**
 * A network segment: the peers that a plexus reaches through one ganglion, or through several with
 * the same `segment` label.
 */

import type { Ganglion } from "../../core/ganglion.ts";
import type { Impulse } from "../../core/impulse.ts";
import { systemClock } from "../../io/clock.ts";
import { fnv1a } from "../../protocol/hash.ts";
import { EchoGuard } from "./echo-guard.ts";

export class Segment {
  readonly #ganglion: Ganglion;
  #echoGuard: EchoGuard | undefined;

  constructor(ganglion: Ganglion) {
    this.#ganglion = ganglion;
  }

  /** For incidents: the segment label, or the name of the only ganglion. */
  get name(): string {
    return this.#ganglion.segment ?? this.#ganglion.name;
  }

  /** Records a copy sent to the segment by a ganglion with this `echoGuardMs`. */
  sent({ topic, bytes }: Impulse, echoGuardMs: number): void {
    this.#echoGuard ??= new EchoGuard();
    const nowMs = systemClock.nowMs();
    this.#echoGuard.sent(topic, fnv1a(bytes), { nowMs, validMs: echoGuardMs });
  }

  /**
   * True if an arrival without an id is the echo of a copy that this process sent, through any
   * ganglion.
   */
  isEcho(impulse: Impulse): boolean {
    if (this.#echoGuard === undefined) return false;
    return this.#echoGuard.isEcho(impulse.topic, fnv1a(impulse.bytes), systemClock.nowMs());
  }
}
