/** Detects a stream or bucket that has only one copy in a cluster. */
import type { StreamInfo } from "@nats-io/jetstream";
import type { OtherIncident } from "../../../core/incident.ts";

/** Whether a single server of a cluster stores the stream. */
export function isUnreplicated({ config, cluster }: StreamInfo): boolean {
  // A standalone server describes a cluster without a name, or with its own if it is a leaf node.
  const isInCluster = cluster?.name !== undefined && cluster.name !== cluster.leader;
  return isInCluster && config.num_replicas === 1;
}

/** Reports once that a stream is unreplicated, unless the program has asked for that. */
export class ReplicationCheck {
  readonly #replicas: number | undefined;
  readonly #report: (incident: OtherIncident) => void;
  #hasReported = false;

  /** @param replicas The option of that name. */
  constructor(replicas: number | undefined, report: (incident: OtherIncident) => void) {
    this.#replicas = replicas;
    this.#report = report;
  }

  /** @param what Names the stream or the bucket. */
  check(what: string, info: StreamInfo): void {
    const replicas = this.#replicas;
    if (this.#hasReported || replicas === 1 || !isUnreplicated(info)) return;
    this.#hasReported = true;
    const remedy = `run "nats stream edit ${info.config.name} --replicas ${replicas ?? 3}"`;
    const hint =
      replicas === undefined
        ? "Add replicas=3 to the URL for new streams, or replicas=1 to accept one copy"
        : "The option replicas applies only to a new stream";
    this.#report({
      kind: "unreplicated",
      message: `${what} has one copy in its cluster, so it fails with the server that stores it; ${remedy}. ${hint}`,
    });
  }
}
