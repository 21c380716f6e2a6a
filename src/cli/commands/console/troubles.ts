/** Tracks which transports fail now. Incidents report failures, but no event reports a recovery. */
import type { Ganglion, Incident, Plexus } from "plexo";
import { traitsOf } from "../../../plexus/openable.ts";

interface Trouble {
  readonly text: string;
  readonly isOver: () => boolean;
}

/** How long a failure is shown if its transport cannot report that it is over. */
const shownMs = 15_000;
/** Only waited for: nothing is sent to it. */
const probeTopic = "plexo.console.Probe.json";

export class TransportTroubles {
  /** The latest trouble of each transport. */
  readonly #troubles = new Map<Ganglion, Trouble>();
  /** The transports for whose server `ready` is waiting. */
  readonly #awaited = new Set<Ganglion>();
  /** A first connection may fail before all transports are open. */
  #early: Map<string | undefined, Incident> | undefined = new Map();
  #ganglia: readonly Ganglion[] = [];

  constructor(plexus: Plexus) {
    plexus.on("incident", (incident) => {
      if (incident.kind !== "connection-failed" && incident.kind !== "connection-lost") return;
      // The transport works, and the page shows the program as silent.
      if (incident.code === "peer-silent") return;
      if (this.#early === undefined) this.#add(incident);
      else this.#early.set(incident.ganglion, incident);
    });
  }

  /** Call this once, when the plexus has all its transports. */
  watch(ganglia: readonly Ganglion[]): void {
    this.#ganglia = ganglia;
    for (const incident of this.#early?.values() ?? []) this.#add(incident);
    this.#early = undefined;
  }

  get current(): readonly string[] {
    for (const [ganglion, { isOver }] of this.#troubles) {
      if (isOver()) this.#troubles.delete(ganglion);
    }
    return [...this.#troubles.values()].map(({ text }) => text);
  }

  #add({ ganglion: name, message, code }: Incident): void {
    const ganglion = this.#ganglia.find((each) => each.name === name);
    if (ganglion === undefined) return;
    const text = message.includes(ganglion.name) ? message : `${ganglion.name}: ${message}`;
    this.#troubles.set(ganglion, { text, isOver: this.#recoveryOf(ganglion, code) });
  }

  #recoveryOf(ganglion: Ganglion, code: Incident["code"]): () => boolean {
    const endMs = performance.now() + shownMs;
    const hasExpired = (): boolean => performance.now() > endMs;
    if (traitsOf(ganglion.name).multicastOf !== undefined) return hasExpired;
    if ("peerCount" in ganglion) {
      const before = Number(ganglion.peerCount);
      const hasNewPeer = (): boolean => Number(ganglion.peerCount) > before;
      return code === "cannot-connect" ? hasNewPeer : () => hasNewPeer() || hasExpired();
    }
    if (!this.#awaited.has(ganglion)) {
      this.#awaited.add(ganglion);
      // A rejection means that the transport has given up, so the trouble stays.
      ganglion.ready(probeTopic).then(
        () => this.#awaited.delete(ganglion),
        () => {},
      );
    }
    return () => !this.#awaited.has(ganglion);
  }
}
