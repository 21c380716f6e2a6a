/** Fleet: many programs in this process, each with its own connection to a broker. */

import { Namespace, Neuron, openGanglion, Plexus, Question, type State } from "plexo";
import { jsonCodec } from "plexo/json";

const namespace = new Namespace("dev.fleet");

export interface Reading {
  readonly id: string;
  readonly celsius: number;
}

export const Temperature: Neuron<Reading> = new Neuron(
  "Temperature",
  namespace,
  jsonCodec<Reading>(),
  { keep: "id" },
);
export const Door: Neuron<Reading> = new Neuron("Door", namespace, jsonCodec<Reading>());

export function jobOf(index: number): Question<string, string> {
  const neuron = (name: string): Neuron<string> =>
    new Neuron(`${name}${index}`, namespace, jsonCodec<string>());
  return new Question(neuron("Job"), neuron("Result"));
}

export function freshCountOf(state: State<unknown>): number {
  return [...state.entries()].filter(({ isStale }) => !isStale).length;
}

interface Login {
  readonly user: string;
  readonly password: string;
}

export class Fleet implements AsyncDisposable {
  readonly url: string;
  readonly #login: Login | undefined;
  readonly #programs: { close(): Promise<void> }[] = [];

  constructor(url: string, login?: Login) {
    this.url = url;
    this.#login = login;
  }

  async start(): Promise<Plexus> {
    const plexus = new Plexus({ ganglia: [await openGanglion(this.url, this.#login)] });
    // A restart of the server causes incidents in every program.
    plexus.on("incident", () => {});
    this.#programs.push(plexus);
    return plexus;
  }

  /** Ends a further program together with the fleet. */
  add(program: { close(): Promise<void> }): void {
    this.#programs.push(program);
  }

  /** Starts programs one after the other. */
  async startMany<T>(
    count: number,
    act: (plexus: Plexus, index: number) => T | Promise<T>,
  ): Promise<T[]> {
    const results: T[] = [];
    for (let index = 0; index < count; index++) results.push(await act(await this.start(), index));
    return results;
  }

  /** Programs that each keep the value of one key. */
  async startSensors(count: number): Promise<void> {
    await this.startMany(count, (plexus, index) =>
      plexus.transmit(Temperature, { id: `${index}`, celsius: 12 }),
    );
  }

  startReaders(count: number): Promise<State<Reading>[]> {
    return this.startMany(count, (plexus) => plexus.state(Temperature));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.close()));
  }
}
