/** Sends the heartbeats, snapshots and close notices of all senders; see docs/protocols/kept.md. */
import { systemClock } from "../../../io/clock.ts";
import { isReserved, networkTopic } from "../../../plexus/control/reserved-topics.ts";
import type { Heartbeat } from "../../../protocol/kept/control-messages.ts";
import { renewalMs } from "../../../protocol/kept/peer-table.ts";
import { beatMsMin } from "../../../protocol/kept/sender-liveness.ts";
import { snapshotParts } from "../../../protocol/kept/snapshot-parts.ts";
import type { CacheChange, TopicCache } from "../../../protocol/kept/topic-cache.ts";
import { obtain } from "../../../util/collections/obtain.ts";
import type { Link } from "./link.ts";
import type { Sender } from "./sender.ts";

/** One sender's kept values of one topic, while it sends heartbeats for them. */
export interface Publication {
  readonly sender: Sender;
  readonly topic: string;
  cache: TopicCache;
  readonly sinceMs: number;
  /** When all subscribers need their next heartbeat; 0 before the first. */
  dueMs: number;
  /** True once it has shared a key with another sender. A takeover waits for a heartbeat. */
  isContested: boolean;
  /** While its sender sleeps: when its last value has expired. */
  endsMs: number | undefined;
}

/** Subscribers in this process cannot miss the server's end, so they get about this many for each topic. */
const localHeartbeatsPerSecond = 200;

export class Publications {
  readonly #link: Link;
  readonly #byTopic = new Map<string, Set<Publication>>();
  #heartbeatCount = 0;

  constructor(link: Link) {
    this.#link = link;
  }

  of(topic: string): Publication[] {
    return [...(this.#byTopic.get(topic) ?? [])];
  }

  start(sender: Sender, topic: string, cache: TopicCache): Publication {
    const publication: Publication = {
      sender,
      topic,
      cache,
      sinceMs: systemClock.nowMs(),
      dueMs: 0,
      isContested: false,
      endsMs: undefined,
    };
    obtain(this.#byTopic, topic, () => new Set()).add(publication);
    return publication;
  }

  /** @param isLost True if the connection has broken. */
  end(publication: Publication, isLost: boolean): void {
    const { sender, topic, sinceMs } = publication;
    this.#byTopic.get(topic)?.delete(publication);
    if (!isLost) {
      // A subscriber may have its messages before its subscription has arrived here.
      const isForAll = !isReserved(topic) && systemClock.nowMs() < sinceMs + renewalMs;
      this.#link.sendControl({ ...this.#heartbeatOf(publication, 0), isForAll });
    } else if (isReserved(topic)) {
      // Subscribers ignore `lost` on reserved topics, so this promises a heartbeat that never comes.
      this.#link.sendControl(this.#heartbeatOf(publication, 1));
    } else {
      this.#link.sendControl({ kind: "lost", topic, from: sender.id, hops: 0, isOffline: true });
    }
  }

  sendHeartbeat(publication: Publication, change?: CacheChange): void {
    const { topic } = publication;
    const seconds = Math.ceil((this.#byTopic.get(topic)?.size || 1) / localHeartbeatsPerSecond);
    const intervalMs = Math.min(renewalMs, seconds * beatMsMin);
    const outerIntervalMs = topic === networkTopic ? undefined : beatMsMin;
    const heartbeat = this.#heartbeatOf(publication, intervalMs);
    publication.dueMs = systemClock.nowMs() + intervalMs - beatMsMin / 2;
    this.#link.sendControl(Object.assign(heartbeat, { outerIntervalMs }, change));
  }

  /** Sends the additional heartbeats by which other processes notice the end of the server in time. */
  sendRemoteHeartbeats(topic: string, publications: readonly Publication[]): void {
    const sentAtMs = heartbeatTimeOf(topic);
    this.#link.sendOutwards(topic, () =>
      publications.map((each) => this.#heartbeatOf(each, beatMsMin, 1, sentAtMs)),
    );
  }

  /** @param after The last change that the subscribers have. */
  sendSnapshot(
    publication: Publication,
    to: readonly string[],
    after: number,
    isPushed = false,
  ): void {
    const { sender, topic, cache } = publication;
    const head = { topic, from: sender.id, hops: 0, to, name: sender.host.senderName };
    for (const part of snapshotParts(cache, after))
      this.#link.sendControl({ kind: "told", ...head, isPushed, ...part });
  }

  #heartbeatOf(
    { sender, topic, cache }: Publication,
    intervalMs: number,
    hops = 0,
    sentAtMs = heartbeatTimeOf(topic),
  ): Heartbeat {
    return {
      kind: "beat",
      topic,
      from: sender.id,
      hops,
      number: this.#heartbeatCount++,
      latest: cache.latest,
      intervalMs,
      withdrawn: undefined,
      seeks: false,
      isForAll: false,
      name: isReserved(topic) ? undefined : sender.host.senderName,
      sentAtMs,
    };
  }
}

function heartbeatTimeOf(topic: string): number | undefined {
  return isReserved(topic) ? undefined : Math.max(0, Date.now());
}
