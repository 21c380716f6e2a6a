/**
 * Connects the control router to the features that any peer may use at any time: kept values, the
 * network description, the schemas of others, histories and the forwarding of call frames.
 */

import type { Ganglion } from "../core/ganglion.ts";
import { networkTopic } from "../protocol/kept/network-topic.ts";
import { isCallFrame } from "../protocol/requests/call-kinds.ts";
import { answersTopic } from "../protocol/requests/control-priority.ts";
import type { Wait } from "../util/waiting/wait.ts";
import { CallReporter } from "./calls/call-reporter.ts";
import { CallRouter } from "./calls/call-router.ts";
import { ControlRouter } from "./control/router.ts";
import { HistoryRouter } from "./history/history-router.ts";
import type { PlexusHost } from "./host.ts";
import { KeptValues } from "./kept/kept-values.ts";
import type { LastValueCache } from "./kept/last-value-cache.ts";
import { AnnounceScheduler } from "./network/announce-scheduler.ts";
import { type NodeSources, nodeInfoOf } from "./network/node-info.ts";
import { Judge } from "./schemas/judge.ts";
import { SchemaTable } from "./schemas/schema-table.ts";

export class ControlServices {
  readonly router: ControlRouter;
  readonly kept: KeptValues;
  readonly calls: CallRouter;
  readonly schemas: SchemaTable;
  readonly judge: Judge;
  readonly history: HistoryRouter;
  readonly announcer: AnnounceScheduler | undefined;

  /**
   * @param cache The kept values that this plexus has sent.
   * @param sources The data for its network description; undefined if the plexus is hidden.
   */
  constructor(host: PlexusHost, cache: LastValueCache, sources: NodeSources | undefined) {
    const router = new ControlRouter(host);
    this.router = router;
    this.announcer = sources && new AnnounceScheduler(nodeInfoOf(sources, cache.topics), router);
    if (this.announcer !== undefined) router.register(this.announcer);
    this.kept = new KeptValues(host, router, cache);
    router.register(this.kept);
    this.schemas = new SchemaTable(host, router, this.kept);
    router.register(this.schemas);
    this.judge = new Judge(this.schemas);
    cache.watcher = {
      topicAdded: (topic, topicCache) => router.publish(topic, topicCache),
      keptSilently: (topic, after) => router.publishChanges(topic, after),
      changed: (topic, change) => router.announce(topic, change),
      versionOf: (topic, key) => this.kept.versionOf(topic, key),
    };
    for (const [topic, topicCache] of cache.topics) router.publish(topic, topicCache);
    this.calls = new CallRouter(host, {
      channelOf: (ganglion, peer) => router.channelOf(ganglion, peer),
      routeTo: (id) => router.routeTo(answersTopic, id),
    });
    this.history = new HistoryRouter(host, router);
    router.register(this.history);
    router.register(new CallReporter(host, router));
  }

  /** Whether another plexus subscribes to the description of this one. */
  get isObserved(): boolean {
    return this.router.hasSubscribers(networkTopic);
  }

  /**
   * Passes a call frame to the call router, and any other message to the control router.
   * @param from Undefined for the parent plexus.
   */
  receive(
    message: Uint8Array,
    from: Ganglion | undefined,
    peer: string | undefined,
    topic?: string,
  ): Wait {
    if (isCallFrame(message)) return this.calls.receive(message, from, peer, topic);
    this.router.receive(message, from, peer, topic);
    return undefined;
  }
}
