/** Decides which broadcasts take the common subject, the only one that plexo 0.4 and earlier listen to. */
import { background, systemClock } from "../../io/clock.ts";
import {
  decodeKeptMessage,
  encodeKeptMessage,
  isFollow,
  isScoutReport,
} from "../../protocol/kept/control-codec.ts";
import type { Heartbeat } from "../../protocol/kept/control-messages.ts";
import { evictOldest } from "../../util/collections/evict-oldest.ts";
import { obtain } from "../../util/collections/obtain.ts";
import type { ReceivedControl } from "../control/broadcast-frames.ts";
import { subjectOf, toSenders, toSubscribers } from "./control-subjects.ts";
import { ReleasedSenders } from "./released-senders.ts";
import { ReleasedSubscribers } from "./released-subscribers.ts";

const topicsMax = 16_384;

/** See `ScoutActions`. */
interface ReleasedPeersOwner {
  broadcast(topic: string, message: Uint8Array): void;
  report(topic: string, message: Uint8Array, peer: string | undefined): void;
  listen(topic: string, isScout: boolean): void;
}

export class ReleasedPeers {
  readonly #name: string;
  readonly #owner: ReleasedPeersOwner;
  /** For the topics whose `follow` this program has sent. */
  readonly #senders = new Map<string, ReleasedSenders>();
  /** For the topics whose subscribers this program has queried. */
  readonly #subscribers = new Map<string, ReleasedSubscribers>();

  /** @param name The name of this program on the broker. */
  constructor(name: string, owner: ReleasedPeersOwner) {
    this.#name = name;
    this.#owner = owner;
  }

  /** The subject of a `follow` for all. */
  subjectOfFollow(topic: string, message: Uint8Array): string {
    const follow = decodeKeptMessage(message);
    const isRoutine = follow?.kind === "follow" && follow.isRoutine === true;
    const senders = obtain(this.#senders, topic, () => new ReleasedSenders(this.#name));
    evictOldest(this.#senders, topicsMax);
    const isCommon = senders.needsCommonSubject(isRoutine, systemClock.nowMs());
    return isCommon ? topic : subjectOf(topic, toSenders);
  }

  /** The subject of a new sender's subscriber query or close notice. */
  subjectOfBeat({ topic, from, seeks }: Heartbeat, message: Uint8Array): string {
    const subscribers = obtain(this.#subscribers, topic, () => this.#scoutFor(topic, from));
    if (seeks) subscribers.queried(message, systemClock.nowMs());
    else if (subscribers.needsCommonSubject(systemClock.nowMs())) return topic;
    return subjectOf(topic, toSubscribers);
  }

  #scoutFor(topic: string, from: string): ReleasedSubscribers {
    return new ReleasedSubscribers(this.#name, {
      broadcast: (message) => this.#owner.broadcast(topic, message),
      report: (hasReleased, peer) => {
        const report = encodeKeptMessage({ kind: "scouted", topic, from, hops: 0, hasReleased });
        this.#owner.report(topic, report, peer);
      },
      listen: (isScout) => this.#owner.listen(topic, isScout),
      startTimer: (delayMs, callback) => background.startTimer(delayMs, callback),
    });
  }

  /** Call it with each control message that arrives. */
  informScout(topic: string, subject: string, { message, from, isUnicast }: ReceivedControl): void {
    const released = this.#subscribers.get(topic);
    if (released === undefined) return;
    if (isUnicast && !isFollow(message) && !isScoutReport(message)) return;
    const [decoded, nowMs] = [decodeKeptMessage(message), systemClock.nowMs()];
    if (decoded?.kind === "follow") released.followReceived(decoded, nowMs);
    else if (decoded?.kind === "scouted") released.reportReceived(decoded.hasReleased, from, nowMs);
    else if (decoded?.kind === "beat" && decoded.seeks && subject !== topic)
      released.queryReceived(from, nowMs);
  }

  /** A message about kept values has arrived on the common subject. */
  receivedOnCommon(topic: string, message: Uint8Array, from: string): void {
    const senders = this.#senders.get(topic);
    const decoded = senders && decodeKeptMessage(message);
    if (decoded !== undefined) senders?.heard(decoded, from, systemClock.nowMs());
  }

  /** This program has left all subjects of a topic. */
  forget(topic: string): void {
    this.#subscribers.delete(topic);
  }

  disconnected(): void {
    for (const each of this.#subscribers.values()) each.disconnected();
  }
}
