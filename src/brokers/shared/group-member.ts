/**
 * The part of a ganglion in a NATS queue group or an MQTT shared subscription: it decides which
 * subscribers get each copy of a message, and counts the jobs that are running.
 */
import { audiences, type Receipt } from "../../core/delivery.ts";
import type { Impulse } from "../../core/impulse.ts";
import { type Label, textOfOrigin } from "../../core/impulse-id.ts";
import { closeWithin } from "../../core/linger.ts";
import type { Patience } from "../../core/queue.ts";
import { waitAtMost } from "../../core/wait-at-most.ts";
import { ClosedError } from "../../util/errors.ts";
import { makeLatch } from "../../util/waiting/latch.ts";
import type { Wait } from "../../util/waiting/wait.ts";
import type { Arrival } from "./marks.ts";
import type { BrokeredSynapse } from "./synapse.ts";

/** The receipt that all jobs share. A broker wants no ack for them, so it only counts. */
class RunningJobs implements Receipt {
  readonly isRecalled = false;
  #count = 0;
  #ended: (() => void) | undefined;

  hold(): void {
    this.#count += 1;
  }

  release(): void {
    this.#count -= 1;
    if (this.#count === 0) this.#ended?.();
  }

  /** Does nothing: the broker cannot repeat a job. */
  failed(): void {}

  /** Resolves when no job is running or waiting. For one caller. */
  idle(): Promise<void> {
    const { open, opened } = makeLatch();
    this.#ended = open;
    if (this.#count === 0) open();
    return opened;
  }
}

export class GroupMember {
  readonly name: string;
  readonly #running = new RunningJobs();
  /** The messages whose local handlers wait for the broker to choose a member. */
  readonly #ownJobs = new WeakSet<Impulse>();
  /** The origins of those messages: the ganglion, and each plexus around it. */
  readonly #ownOrigins = new Set<string>();
  #drained: Wait;
  #hasLeft = false;

  constructor(name: string) {
    this.name = name;
  }

  /**
   * Withholds a message of this program from its handlers. Call it before the message is queued.
   * @returns A wait while the handlers are behind with earlier ones, since a broker slows no sender.
   */
  offered<Wire>(synapse: BrokeredSynapse<Wire>, impulse: Impulse, patience?: Patience): Wait {
    const { label, source, call, audience } = impulse;
    // With an audience, the message already is the job of another group or service.
    if (label === undefined || source !== undefined || call !== undefined || audience !== 0)
      return undefined;
    impulse.limitTo(audiences.sent);
    this.#ownJobs.add(impulse);
    this.#ownOrigins.add(textOfOrigin(label));
    if (this.#hasLeft && (synapse.isWantedByPlexus || synapse.receptors.length > 0)) {
      const cause = new ClosedError(
        `this program has left the group ${this.name}, so the job runs only if another member is left`,
      );
      synapse.dropped("unconfirmed", 1, cause);
    }
    const delivered = synapse.backlog.ownDelivered();
    return delivered && waitAtMost(patience?.timeoutMs ?? Number.POSITIVE_INFINITY, delivered);
  }

  /** False if the local subscribers have got the message, so that its echo must be ignored. */
  isOwnJob(impulse: Impulse): boolean {
    return this.#ownJobs.has(impulse);
  }

  /** Whether this ganglion has published the message. With more hops, it has come through a bridge. */
  hasPublished(label: Label | undefined): boolean {
    if (this.#ownOrigins.size === 0 || label?.hops !== 1) return false;
    return this.#ownOrigins.has(textOfOrigin(label));
  }

  /**
   * Makes a job of a message that the broker has given to this member. It counts as running from now.
   * @param hasStateCopy True if the states get the message through a subscription of their own.
   */
  jobOf({ bytes, label, notes }: Arrival, hasStateCopy: boolean): Arrival {
    const receipt = this.#running;
    receipt.hold();
    if (this.hasPublished(label)) {
      const audience = audiences.returned;
      return { bytes, label, notes: { ...notes, receipt, audience, staysInProcess: true } };
    }
    const audience = hasStateCopy ? audiences.share : undefined;
    return { bytes, label, notes: { ...notes, receipt, audience } };
  }

  /**
   * Leaves the group, and waits for the jobs that this member has got, at most until `endsMs`.
   * @param sent Resolves when the send queue has passed on its present messages.
   * @param leave Ends the group's subscriptions, and resolves when their last messages have arrived.
   */
  drain(endsMs: number, sent: () => Promise<void>, leave: () => Promise<void>): Wait {
    this.#drained ??= closeWithin(endsMs, async (lingerOver) => {
      // If this is the only member, its queued jobs need its subscriptions.
      if (this.#ownOrigins.size > 0) await Promise.race([sent().catch(() => {}), lingerOver]);
      this.#hasLeft = true;
      await Promise.race([leave(), lingerOver]);
      await Promise.race([this.#running.idle(), lingerOver]);
    });
    return this.#drained;
  }
}

/** Limits a message that has arrived outside the group to the states. */
export function stateCopyOf({ bytes, label, notes }: Arrival): Arrival {
  return { bytes, label, notes: { ...notes, audience: audiences.broadcast, staysInProcess: true } };
}
