/** Observes a plexus, and provides the data from which it describes itself to the network. */
import type { Counts } from "../../core/stats.ts";
import { networkTopic } from "../control/reserved-topics.ts";
import type { PlexusHost } from "../host.ts";
import type { Visibility } from "../options.ts";
import { ActivitySampler, type ActivitySource } from "./activity-sampler.ts";
import type { NodeSources, PendingReady } from "./node-info.ts";
import { TroubleLog } from "./trouble-log.ts";

/** What only the plexus knows. */
export interface IntrospectedPlexus
  extends Pick<
      NodeSources,
      "synapses" | "receivers" | "keptCount" | "answerTopic" | "hasPatterns" | "patterns"
    >,
    Pick<ActivitySource, "requests"> {
  readonly isSecret: (topic: string) => boolean;
  readonly countsOf: (topic: string) => Counts;
}

export class Introspection {
  readonly troubles: TroubleLog;
  readonly activity: ActivitySampler;
  /** The pending calls of `ready`. */
  readonly pendingReady: Set<PendingReady> = new Set();
  /** Undefined if the plexus is hidden. */
  readonly sources: NodeSources | undefined;
  readonly #host: PlexusHost;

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
    const ganglia = this.#host.ganglia();
    for (const { control } of ganglia) control?.expect?.(networkTopic);
    const isObservable = ganglia.some(({ ganglion }) => ganglion.external);
    if (isObservable && !this.#host.isClosing()) this.activity.start();
  }
}
