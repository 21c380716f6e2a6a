/** Wiring: connects a plexus to simulated other processes, and logs who has heard what. */
import type { Neuron } from "../../src/core/neuron.ts";
import type { Plexus } from "../../src/plexus/plexus.ts";
import { type MemoryGanglion, type MemoryOptions, memoryPair } from "./memory-ganglion.ts";
import { textNeuron } from "./neurons.ts";
import { incidentsOf } from "./notebook.ts";

/** The two ends of a connection; `far` stands for another process. */
export interface Wire {
  readonly near: MemoryGanglion;
  readonly far: MemoryGanglion;
}

export class Wiring {
  readonly log: string[] = [];
  readonly #opened: { close(): Promise<void> }[];

  /** @param opened Closed first, before the connections. */
  constructor(...opened: { close(): Promise<void> }[]) {
    this.#opened = opened;
  }

  wire(plexus: Plexus, name: string, options?: MemoryOptions): Wire {
    const [near, far] = memoryPair(name, { lingerMs: 5, ...options });
    incidentsOf(far);
    plexus.infuse(near);
    this.#opened.push(far);
    return { near, far };
  }

  /** Returns a reactant that logs `name` and the value. */
  logTo(name: string): (value: string) => void {
    return (value) => void this.log.push(`${name} ${value}`);
  }

  /**
   * Logs the values of a neuron. By default it has its own codec, so that each side's work can be
   * counted.
   */
  hear(ganglion: MemoryGanglion, name: string, neuron: Neuron<string> = textNeuron()): void {
    ganglion.react(neuron, this.logTo(name));
  }

  async close(): Promise<void> {
    await Promise.all(this.#opened.map((each) => each.close()));
  }
}
