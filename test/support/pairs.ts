/** Waits for incidents and messages of a ganglion, for tests of transports. */
import type { Ganglion } from "../../src/core/ganglion.ts";
import type { Incident, IncidentKind } from "../../src/core/incident.ts";
import type { Neuron } from "../../src/core/neuron.ts";

export interface IncidentLog {
  /** Resolves with the incident number `count` of this kind. Default: the first one. */
  next(kind: IncidentKind, count?: number): Promise<Incident>;
  of(kind: IncidentKind): readonly Incident[];
}

/** Collects the incidents of a ganglion from now on. */
export function incidentsOf(ganglion: Pick<Ganglion, "on">): IncidentLog {
  const seen: Incident[] = [];
  const looks = new Set<() => void>();
  ganglion.on("incident", (incident) => {
    seen.push(incident);
    for (const look of looks) look();
  });
  const of = (kind: IncidentKind): Incident[] => seen.filter((incident) => incident.kind === kind);
  return {
    of,
    next: (kind, count = 1) =>
      new Promise((resolve) => {
        const look = (): void => {
          const found = of(kind)[count - 1];
          if (found === undefined) return;
          looks.delete(look);
          resolve(found);
        };
        looks.add(look);
        look();
      }),
  };
}

/** Resolves with the next value of a neuron. */
export function first<T>(ganglion: Pick<Ganglion, "react">, neuron: Neuron<T>): Promise<T> {
  return new Promise((resolve) => {
    const subscription = ganglion.react(neuron, (value) => {
      subscription.unsubscribe();
      resolve(value);
    });
  });
}

/** The total number of messages, connections or failures that the incidents report. */
export function countOf(incidents: readonly Incident[]): number {
  return incidents.reduce((sum, { count = 1 }) => sum + count, 0);
}
