/** Passes the messages of a plexus to its ganglia, and to its parent. */

import type { Ganglion, Junction } from "../core/ganglion.ts";
import type { Impulse } from "../core/impulse.ts";
import { anonymousLabel } from "../core/impulse-id.ts";
import type { Patience } from "../core/queue.ts";
import { TrackedRejection } from "../util/waiting/tracked-rejection.ts";
import { joinWaits, type Wait } from "../util/waiting/wait.ts";
import type { AttachedGanglia } from "./attached-ganglia.ts";
import type { AttachedGanglion } from "./attached-ganglion.ts";
import type { PlexusHost } from "./host.ts";
import type { LoopCheck } from "./loops/loop-check.ts";
import type { PlexusSynapse } from "./plexus-synapse.ts";
import type { Routes } from "./routes.ts";
import { receiveSchema } from "./schemas/received-schemas.ts";
import { addSchemaIfDue } from "./schemas/schemas-ahead.ts";

export class Forwarder {
  readonly #host: PlexusHost;
  readonly #ganglia: AttachedGanglia;

  constructor(host: PlexusHost, ganglia: AttachedGanglia) {
    this.#host = host;
    this.#ganglia = ganglia;
  }

  /** Passes a message to every network that can carry it, except the one that it came from. */
  route(
    synapse: PlexusSynapse,
    impulse: Impulse,
    from: Ganglion | Junction | undefined,
    patience: Patience | undefined,
    loopCheck: LoopCheck | undefined,
  ): Wait | "nobody" {
    const isOurs = impulse.source === undefined;
    const junction = this.#host.junction();
    const { history } = synapse;
    history?.hold(impulse);
    if (impulse.schemaRecord !== undefined) receiveSchema(this.#host, synapse, impulse);
    let wait: Wait;
    let taken = false;
    for (const attached of this.select(synapse.routes, synapse.topic, from)) {
      if (attached.ganglion === from) continue;
      taken = true;
      const { external } = attached.ganglion;
      if (external) {
        // Another copy of the job is forwarded, so this one must not use up an id.
        if (impulse.receipt?.pairing?.isMain === false) continue;
        if (loopCheck?.mayForwardTo(attached.network) === false) {
          synapse.dropped("loop");
          continue;
        }
        if (impulse.receipt?.isShared === true && !synapse.hasReceptors)
          impulse.receipt.isOnlyForwarded = true;
        // A log fetches a history from the origin of its messages.
        if (!isOurs && history === undefined) {
          impulse.label ??= anonymousLabel(this.#host.origin, synapse.anonymousSequence++);
        } else if (impulse.label === undefined) {
          impulse.label = this.#host.origin.label(synapse.sequence++);
          if (impulse.source !== undefined) synapse.othersCount += 1;
          history?.hold(impulse);
        }
        addSchemaIfDue(this.#host, synapse, impulse, from);
      }
      const own = patience?.dropsInOutage
        ? patienceInOutage(attached, synapse.topic, patience)
        : patience;
      const each = isOurs
        ? attached.transmit(impulse, history?.patienceAt(attached, own) ?? own, synapse)
        : attached.forward(impulse, this.#host.patience, synapse);
      if (each !== undefined) {
        wait = joinWaits(wait, each);
        // A refused message has not taken the schema anywhere.
        if (each instanceof TrackedRejection) synapse.sentSchemas = undefined;
      }
      // Claim only now: a nested plexus without a receiver counts the message as dropped only if it
      // is unclaimed.
      if (external) impulse.claim();
    }
    if (junction !== undefined && junction !== from) {
      taken = true;
      addSchemaIfDue(this.#host, synapse, impulse, from);
      wait = joinWaits(wait, junction.arrive(impulse, this.#host.plexus, patience));
    }
    return taken ? wait : "nobody";
  }

  /** The ganglia that get a message: one for each network. */
  select(
    routes: Routes,
    topic: string,
    from: Ganglion | Junction | undefined,
  ): readonly AttachedGanglion[] {
    if (!this.#ganglia.isSegmented) return routes.ganglia;
    return routes.onePerNetwork(topic, this.#ganglia.of(from)?.network);
  }
}

/** A stream promises its workers every message, so it is still awaited. */
function patienceInOutage(attached: AttachedGanglion, topic: string, patience: Patience): Patience {
  if (!attached.ganglion.external) return patience;
  const isCutOff = attached.isOffline || attached.receivers(topic) === 0;
  return isCutOff && !attached.confirms(topic) ? { ...patience, dropsIfFull: true } : patience;
}
