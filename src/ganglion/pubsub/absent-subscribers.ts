/**
 * The subscribers that have disconnected during a pause of this publisher.
 *
 * A running subscriber reconnects at once, so its subscriptions stay in effect, and its messages are held
 * until then. That never blocks a sender. A subscriber that does not return has gone by itself.
 */
import type { Impulse } from "../../core/impulse.ts";
import { countBy } from "../../core/stats.ts";
import { ExpectedReturn } from "../pauses/expected-return.ts";
import { isIrreplaceable } from "../wire/outbox.ts";
import type { HeldMessages } from "./held-messages.ts";
import type { PubSubSynapse, Subscriber } from "./synapse.ts";

interface AbsenceOwner {
  /** The old subscriptions are no longer needed. */
  forget(subscriber: Subscriber): void;
  /** A subscriber has not returned at once. */
  late(): void;
  /** A subscriber has returned, and lacks a message. */
  lost(remote: string): void;
}

interface Absence {
  readonly held: HeldMessages;
  readonly expected: ExpectedReturn;
  hasLoss: boolean;
  /** The same peer on its new connection, until that has brought the peer's subscriptions. */
  successor?: Subscriber;
}

export class AbsentSubscribers {
  /** How many subscribers have returned so far. */
  returnCount = 0;
  readonly #owner: AbsenceOwner;
  readonly #absences = new Map<Subscriber, Absence>();

  constructor(owner: AbsenceOwner) {
    this.#owner = owner;
  }

  get isEmpty(): boolean {
    return this.#absences.size === 0;
  }

  /** Undefined for a subscriber that is present. */
  returnOf(subscriber: Subscriber): ExpectedReturn | undefined {
    return this.#absences.get(subscriber)?.expected;
  }

  holds(synapse: PubSubSynapse): boolean {
    return [...this.#absences.values()].some(
      ({ successor, held }) => !successor && held.all.some((each) => each.synapse === synapse),
    );
  }

  /** @param held The messages that were sent on the old connection after the pause. */
  add(subscriber: Subscriber, held: HeldMessages): void {
    const expected = new ExpectedReturn({
      late: () => this.#owner.late(),
      missed: () => this.#giveUp(subscriber, absence),
    });
    const absence: Absence = { held, expected, hasLoss: subscriber.link.mayHaveLostMessages };
    this.#absences.set(subscriber, absence);
    const carry = (synapse: PubSubSynapse, impulse: Impulse): void => {
      if (held.add({ synapse, impulse, number: Number.POSITIVE_INFINITY })) return;
      absence.hasLoss ||= isIrreplaceable(synapse, impulse);
      synapse.dropped("queue-full");
    };
    // This drops the call frames, which belong to the old connection.
    subscriber.outbox.connect(undefined);
    subscriber.outbox.connect({ isWritable: true, carry });
  }

  /** @returns True if this new connection is that of an absent subscriber, which gets its messages. */
  connected(successor: Subscriber): boolean {
    const { link } = successor;
    for (const [subscriber, absence] of this.#absences) {
      if (subscriber.link.peerId !== link.peerId || absence.successor !== undefined) continue;
      absence.successor = successor;
      if (absence.hasLoss) this.#owner.lost(link.remote);
      // The peer sends its subscriptions before it answers.
      void link.probe().then(() => this.#remove(subscriber));
      for (const { synapse, impulse } of absence.held.all) {
        const sizeError = link.sizeErrorFor(synapse, impulse.bytes.length);
        if (sizeError === undefined) link.carry(synapse, impulse);
        else synapse.dropped("unsendable", 1, sizeError);
      }
      absence.expected.end();
      this.returnCount += 1;
      return true;
    }
    return false;
  }

  /** Replaces the subscribers that have returned by their successors. */
  resolve(recipients: readonly Subscriber[]): readonly Subscriber[] {
    if (this.isEmpty) return recipients;
    return [...new Set(recipients.map((each) => this.#absences.get(each)?.successor ?? each))];
  }

  /** One promise for each absent subscriber that lacks a message. It resolves when the absence ends. */
  awaitedReturns(): Promise<void>[] {
    return [...this.#absences.values()]
      .filter(({ successor, held, hasLoss }) => !successor && (hasLoss || held.all.length > 0))
      .map(({ expected }) => expected.over);
  }

  close(): void {
    for (const [subscriber, absence] of this.#absences)
      if (absence.successor === undefined) this.#giveUp(subscriber, absence);
  }

  #giveUp(subscriber: Subscriber, { held, expected }: Absence): void {
    expected.end();
    this.#remove(subscriber);
    for (const [synapse, count] of countBy(held.all, (message) => message.synapse))
      synapse.dropped("unconfirmed", count);
  }

  #remove(subscriber: Subscriber): void {
    this.#absences.delete(subscriber);
    this.#owner.forget(subscriber);
  }
}
