/** Counts the receivers that a plexus can reach, as far as its ganglia know them, for `ready`. */

import { UsageError } from "../util/errors.ts";
import type { AttachedGanglia } from "./attached-ganglia.ts";
import type { AttachedGanglion } from "./attached-ganglion.ts";

export class Reachability {
  readonly #ganglia: AttachedGanglia;
  readonly #receptorCount: (topic: string) => number;

  /** @param receptorCount The number of local reactants of a topic. */
  constructor(ganglia: AttachedGanglia, receptorCount: (topic: string) => number) {
    this.#ganglia = ganglia;
    this.#receptorCount = receptorCount;
  }

  /** @throws {UsageError} if there are external ganglia, and none can carry the topic. */
  checkCapable(topic: string): void {
    const { external } = this.#ganglia;
    if (external.length === 0 || external.some(({ ganglion }) => ganglion.capable(topic))) return;
    throw new UsageError(`no external ganglion of this plexus carries ${topic}`, {
      details: { topic, ganglia: external.map(({ ganglion }) => ganglion.name) },
    });
  }

  /**
   * The number of receivers behind the external ganglia or, without such ganglia, in this process.
   * Undefined if a ganglion cannot count its receivers.
   */
  receivers(topic: string): number | undefined {
    const outgoing = this.#outgoing(topic);
    const counted = outgoing.length > 0 ? outgoing : capable(this.#ganglia.all, topic);
    let sum = outgoing.length > 0 ? 0 : this.#receptorCount(topic);
    for (const attached of counted) {
      const count = attached.receivers(topic);
      if (count === undefined) return undefined;
      sum += count;
    }
    return sum;
  }

  /** How many of the receivers are passive subscribers. */
  watchers(topic: string): number {
    return this.#outgoing(topic).reduce((sum, attached) => sum + attached.watchers(topic), 0);
  }

  /** Whether the topic may have a subscriber that is not passive, here or behind a ganglion. */
  mayHaveReceivers(topic: string): boolean {
    if (this.#receptorCount(topic) > 0) return true;
    return capable(this.#ganglia.all, topic).some(
      (attached) => attached.receivers(topic) !== attached.watchers(topic),
    );
  }

  /** The largest number of receivers that there can ever be. */
  receiversMax(topic: string): number {
    const outgoing = this.#outgoing(topic);
    // Without external ganglia, the reactants here are the receivers.
    if (outgoing.length === 0) return Number.POSITIVE_INFINITY;
    return outgoing.reduce((sum, attached) => sum + attached.receiversMax(topic), 0);
  }

  /**
   * True if a message sent now would reach `receivers` receivers or, by default, one behind each
   * ganglion.
   * @throws {UsageError} if a ganglion cannot count its receivers.
   * @throws the error of a ganglion that failed to open, if there will never be enough receivers
   *   without it.
   */
  isReady(topic: string, receivers: number | undefined): boolean {
    if (receivers === undefined) {
      // Check all ganglia, so that one that failed to open throws even while another still waits.
      const waiting = this.#outgoing(topic).filter((attached) => !attached.isReady(topic));
      return waiting.length === 0;
    }
    const count = this.receivers(topic);
    if (count === undefined) {
      throw new UsageError(`a ganglion of this plexus cannot know the receivers of ${topic}`, {
        details: { topic, receivers },
      });
    }
    // Both numbers include passive subscribers, which can give up their slots to others.
    if (count < receivers) this.#checkPossible(topic, receivers - this.watchers(topic));
    return count >= receivers && count - this.#unreachable(topic) >= receivers;
  }

  /**
   * The receivers behind ganglia that cannot send to them yet, such as a multicast ganglion that
   * still uses the type's old address.
   */
  #unreachable(topic: string): number {
    return this.#outgoing(topic).reduce((sum, attached) => {
      const count = attached.receivers(topic) ?? 0;
      return count === 0 || attached.isReady(topic, count) ? sum : sum + count;
    }, 0);
  }

  /**
   * @throws the error of a ganglion that failed to open, if the others can never have enough
   *   receivers.
   */
  #checkPossible(topic: string, receivers: number): void {
    let possible = 0;
    let failure: { readonly cause: unknown } | undefined;
    for (const attached of this.#outgoing(topic)) {
      try {
        attached.isReady(topic, 1);
        possible += attached.receiversMax(topic);
      } catch (cause) {
        failure ??= { cause };
      }
    }
    if (failure !== undefined && possible < receivers) throw failure.cause;
  }

  #outgoing(topic: string): readonly AttachedGanglion[] {
    return capable(this.#ganglia.outgoing, topic);
  }
}

function capable(ganglia: readonly AttachedGanglion[], topic: string): readonly AttachedGanglion[] {
  return ganglia.filter(({ ganglion }) => ganglion.capable(topic));
}
