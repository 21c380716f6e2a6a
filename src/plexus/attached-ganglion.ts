/** One ganglion that is attached to a plexus, with the plexus's subscriptions on it. */

import type { Attachment, Ganglion, Junction, SubscribeState } from "../core/ganglion.ts";
import type { Impulse } from "../core/impulse.ts";
import type { Requests } from "../core/native-requests.ts";
import type { Patience } from "../core/queue.ts";
import type { DeliveryRecorder } from "../core/receptor.ts";
import type { Talk } from "../core/talk.ts";
import type { TopicPattern } from "../core/topic.ts";
import { ClosedError } from "../util/errors.ts";
import { TrackedRejection } from "../util/waiting/tracked-rejection.ts";
import type { Wait } from "../util/waiting/wait.ts";
import { Segment } from "./loops/segment.ts";

export class AttachedGanglion {
  readonly ganglion: Ganglion;
  /** The network that it reaches; shared with the other ganglia of the same segment. */
  network: Segment;
  /** Its network while it shares a segment with no other ganglion. */
  readonly ownNetwork: Segment;
  /** False if forwarding to other ganglia must go on while this one has no connection to its server. */
  isAwaitedOffline = true;
  /** True in a program whose subscriptions to `>` all serve a bridge, such as those of its gateway and log. */
  isOfPureBridge = false;
  #attachment: Attachment | undefined;
  readonly #junction: Junction;
  readonly #wanted = new Map<TopicPattern, "all" | "states">();
  // True from the failure of a waiting message until another message is queued.
  #stalled = false;

  constructor(ganglion: Ganglion, junction: Junction) {
    this.ganglion = ganglion;
    this.ownNetwork = new Segment(ganglion);
    this.network = this.ownNetwork;
    this.#junction = junction;
  }

  /** @throws what `attach` of the ganglion throws. */
  attach(): void {
    this.#attachment = this.ganglion.attach(this.#junction);
  }

  joined(): void {
    this.#attachment?.joined?.();
  }

  /** See `Attachment`. */
  drain(endsMs: number, isFixed: boolean): Wait {
    return this.#attachment?.drain?.(endsMs, isFixed);
  }

  /** See `Attachment`. */
  get jobCount(): number {
    return this.#attachment?.jobCount?.() ?? 0;
  }

  /** See `Attachment`. */
  confirms(topic: string): boolean {
    return this.#attachment?.confirms?.(topic) ?? false;
  }

  /** See `Attachment`. */
  get subscribeState(): SubscribeState | undefined {
    return this.#attachment?.subscribeState;
  }

  /** Detaches the ganglion, without closing it. */
  detach(): void {
    for (const target of this.#wanted.keys()) this.setSubscribed(target, false);
    this.#attachment?.detach();
  }

  /** Subscribes to `target` on the ganglion, or unsubscribes, if that is a change. */
  setSubscribed(target: TopicPattern, wanted: boolean, forStates = false): void {
    // During `attach` there is no attachment yet; `AttachedGanglia.add` subscribes afterwards.
    if (this.#attachment === undefined) return;
    const readers = forStates && this.#attachment.separatesStates === true ? "states" : "all";
    if (this.#wanted.get(target) === (wanted ? readers : undefined)) return;
    if (wanted) {
      this.#wanted.set(target, readers);
      this.#attachment.want(target, readers === "states");
    } else {
      this.#wanted.delete(target);
      this.#attachment.unwant(target);
    }
  }

  /** Resolves when the subscription to `target` is in effect on the ganglion. */
  async inEffect(target: TopicPattern): Promise<void> {
    await this.#attachment?.inEffect(target);
  }

  /** See `Attachment`. */
  get control(): Talk | undefined {
    return this.#attachment?.talk;
  }

  /** See `Attachment`. */
  get requests(): Requests | undefined {
    return this.#attachment?.requests;
  }

  /** See `Attachment`. */
  get isFiltered(): boolean {
    return this.#attachment?.isFiltered ?? false;
  }

  /** See `Attachment`. */
  wantedByPeers(): Iterable<TopicPattern> {
    return this.#attachment?.wantedByPeers?.() ?? [];
  }

  /** See `Attachment`. */
  forgetEntries(): void {
    this.#attachment?.forgetEntries?.();
  }

  /** See `Attachment`. */
  identityChanged(): void {
    this.#attachment?.identityChanged?.();
  }

  /** See `Attachment`. Also returns the error for a topic that it has no permission to send. */
  refusalOf(impulse: Impulse): Error | undefined {
    return this.#attachment?.refusalOf?.(impulse) ?? this.control?.refusalOf?.(impulse.topic);
  }

  /** False if the ganglion can only receive. */
  get sends(): boolean {
    return this.#attachment?.sends() ?? false;
  }

  /**
   * True if other ganglia of its network may send the same message, because the single plexus
   * behind them drops duplicates.
   */
  get leadsToOnePlexus(): boolean {
    return this.#attachment?.leadsToOnePlexus() ?? false;
  }

  /** @throws as `isReady` of `Attachment`. */
  isReady(topic: string, receivers?: number): boolean {
    return this.#attachment?.isReady(topic, receivers) ?? false;
  }

  receivers(topic: string): number | undefined {
    return this.#attachment?.receivers(topic);
  }

  /** See `Attachment`. */
  watchers(topic: string): number {
    return this.#attachment?.watchers?.(topic) ?? 0;
  }

  receiversMax(topic: string): number {
    return this.#attachment?.receiversMax(topic) ?? 0;
  }

  /**
   * Sends a message that was transmitted on this plexus. If that fails, the sender gets the error,
   * and the other ganglia still send the message.
   */
  transmit(impulse: Impulse, patience: Patience | undefined, recorder: DeliveryRecorder): Wait {
    try {
      return this.#send(impulse, patience);
    } catch (cause) {
      const { confirm = false, holder } = patience ?? {};
      const isAwaited = (confirm || holder !== undefined) && this.confirms(impulse.topic);
      // A ganglion may be closed separately, which the sender cannot know. A client's job awaits only streams.
      if (!isAwaited && cause instanceof ClosedError) recorder.dropped("closed");
      else if (!isAwaited && confirm && holder) recorder.dropped("unsendable", 1, cause);
      else {
        const rejection = new TrackedRejection(cause);
        if (isAwaited) holder?.(rejection);
        return rejection;
      }
      return undefined;
    }
  }

  /**
   * Forwards a message from another ganglion, with backpressure: the source waits, which slows its
   * sender to the pace of this ganglion. The source does not wait if this ganglion has no receiver
   * or has stalled, because one dead peer must not block the others. This ganglion drops and counts
   * the messages that do not fit into its queue.
   */
  forward(impulse: Impulse, patience: Patience, recorder: DeliveryRecorder): Wait {
    let wait: Wait;
    try {
      wait = this.#send(impulse, patience);
    } catch (cause) {
      recorder.dropped(cause instanceof ClosedError ? "closed" : "unsendable", 1, cause);
      impulse.receipt?.failed(cause);
      return undefined;
    }
    if (wait === undefined) {
      this.#stalled = false;
      return undefined;
    }
    impulse.receipt?.hold();
    const settled = wait.then(
      () => {
        this.#stalled = false;
      },
      (cause: unknown) => {
        // The ganglion has already counted and reported the dropped message.
        this.#stalled = true;
        impulse.receipt?.failed(cause);
      },
    );
    void settled.then(() => impulse.receipt?.release());
    if (!this.isAwaitedOffline && this.isOffline) return undefined;
    return this.#stalled || this.receivers(impulse.topic) === 0 ? undefined : settled;
  }

  /** True while it opens, or has no connection to its server. */
  get isOffline(): boolean {
    return this.control?.isDisconnected === true || this.control?.isOpening === true;
  }

  /** @throws also if the message cannot be encoded; the echo guard needs its bytes. */
  #send(impulse: Impulse, patience: Patience | undefined): Wait {
    const { external, echoGuardMs } = this.ganglion;
    if (external && echoGuardMs !== undefined) this.network.sent(impulse, echoGuardMs);
    return this.ganglion.transduce(impulse, patience);
  }
}
