/** Observes a plexus, and provides the data from which it describes itself to the network. */
import type { Counts } from "../../core/stats.ts";
import { systemClock } from "../../io/clock.ts";
import { networkTopic } from "../control/reserved-topics.ts";
import type { PlexusHost } from "../host.ts";
import type { Visibility } from "../options.ts";
import type { PlexusSynapse } from "../plexus-synapse.ts";
import { ActivitySampler, type ActivitySource } from "./activity-sampler.ts";
import type { NodeSources, PendingReady } from "./node-info.ts";
import { TroubleLog } from "./trouble-log.ts";

/** What only the plexus knows. */
export interface IntrospectedPlexus
  extends Pick<
      NodeSources,
      | "synapses"
      | "receivers"
      | "keptCount"
      | "answerTopic"
      | "question"
      | "hasPatterns"
      | "patterns"
    >,
    Pick<ActivitySource, "requests"> {
  readonly isSecret: (topic: string) => boolean;
  readonly countsOf: (topic: string) => Counts;
}

/** Every observer renews its subscription within this time. */
const renewedMs = 11_000;
/** An observer subscribes within this time after the first message of a sender. */
const noticedMs = 250;

export class Introspection {
  readonly troubles: TroubleLog;
  readonly activity: ActivitySampler;
  /** The pending calls of `ready`. */
  readonly pendingReady: Set<PendingReady> = new Set();
  /** Undefined if the plexus is hidden. */
  readonly sources: NodeSources | undefined;
  readonly #host: PlexusHost;
  #gangliaChangedMs = 0;

  constructor(
    host: PlexusHost,
    visibility: Visibility,
    { isSecret, countsOf, requests, ...plexus }: IntrospectedPlexus,
  ) {
    const recountTroubles = (): void => this.troubles.recount(countsOf);
    this.#host = host;
    this.troubles = new TroubleLog(isSecret);
    this.activity = new ActivitySampler({
      synapses: plexus.synapses,
      requests,
      hasHandler: (topic) => plexus.answerTopic(topic) !== undefined,
      sampled: recountTroubles,
    });
    if (visibility === "hidden") return;
    this.sources = {
      name: host.givenName,
      announcesSchemas: visibility === "full",
      ganglia: () => host.ganglia(),
      awaited: () => this.pendingReady,
      activity: this.activity,
      troubles: this.troubles,
      recountTroubles,
      ...plexus,
    };
  }

  /** Starts sampling once another process could ask for the description. */
  gangliaChanged(): void {
    if (this.sources === undefined) return;
    this.#gangliaChangedMs = systemClock.nowMs();
    const ganglia = this.#host.ganglia();
    for (const { control } of ganglia) control?.expect?.(networkTopic);
    const isObservable = ganglia.some(({ ganglion }) => ganglion.external);
    if (isObservable && !this.#host.isClosing()) this.activity.start();
  }

  /** The types that the plexus has sent to other processes; none if it is hidden. */
  get sent(): PlexusSynapse[] {
    return [...(this.sources?.synapses() ?? [])].filter(({ sentCount }) => sentCount > 0);
  }

  /** Whether a type has a schema, and is so new that an observer may not have subscribed yet. */
  readonly hasNewSchema = (synapse: PlexusSynapse): boolean => {
    const nowMs = systemClock.nowMs();
    const sentMs = this.activity.of(synapse)?.sent?.firstMs ?? nowMs;
    if (nowMs > Math.min(this.#gangliaChangedMs + renewedMs, sentMs + noticedMs)) return false;
    return this.#announcesSchemaOf(synapse);
  };

  /** Whether a type has a schema that a later subscriber may be about to fetch for the last message. */
  readonly hasRecentSchema = (synapse: PlexusSynapse): boolean => {
    const { sentCount, sent } = this.activity.of(synapse) ?? {};
    const isSampled = sent !== undefined && sentCount === synapse.sentCount;
    if (isSampled && systemClock.nowMs() > sent.lastMs + noticedMs) return false;
    return this.#announcesSchemaOf(synapse);
  };

  #announcesSchemaOf(synapse: PlexusSynapse): boolean {
    const codec = synapse.neuron?.codec;
    try {
      return this.sources?.announcesSchemas === true && !codec?.isSecret && !!codec?.schema;
    } catch {
      // Some schemas can validate values, but cannot be announced.
      return false;
    }
  }
}
