/** A program that acts on the settings of one type. The scenes judge only by what it sees. */
import type { State } from "plexo";
import type { Client } from "plexo/client";
import type { Reading, Type } from "../types.ts";

/** A fresh value, the text of a stale one, or "none". */
export type Shown = number | string;

export class Device {
  readonly name: string;
  readonly ready: Promise<unknown>;
  readonly #program: Pick<Client, "react">;
  readonly #type: Type;
  readonly #state: State<Reading>;
  readonly #handled: Reading[] = [];
  readonly #handledKept: Reading[] = [];
  readonly #changes = new Map<string, Shown[]>();

  constructor(name: string, program: Pick<Client, "state" | "react">, type: Type) {
    this.name = name;
    this.#program = program;
    this.#type = type;
    this.#state = program.state(type);
    this.#state.on("change", ({ key }) => {
      const [changes, shown] = [this.changes(key), this.shown(key)];
      if (changes.at(-1) !== shown) this.#changes.set(key, [...changes, shown]);
    });
    this.ready = Promise.all([
      this.#state.ready,
      program.react(type, (reading) => void this.#handled.push(reading)).ready,
      program.react(type, (reading) => void this.#handledKept.push(reading), { kept: true }).ready,
    ]);
  }

  /**
   * Resolves when its handlers get messages again after a reconnect. Its state can be fresh before that.
   * A server confirms the subscriptions of a client in order.
   */
  async resubscribed(): Promise<void> {
    const probe = this.#program.react(this.#type, () => {});
    await probe.ready;
    probe.unsubscribe();
  }

  shown(key: string): Shown {
    const entry = this.#state.entry(key);
    if (entry === undefined) return "none";
    return entry.isStale ? `${entry.value.value} (${entry.stale?.reason})` : entry.value.value;
  }

  /** How many senders have a fresh value of the key. */
  senderCount(key: string): number {
    return this.#state.all(key).filter(({ isStale }) => !isStale).length;
  }

  /** All that it has shown, without immediate repetitions. */
  changes(key: string): readonly Shown[] {
    return this.#changes.get(key) ?? [];
  }

  /** Lets `changes` begin with what it shows now. */
  restartChanges(key: string): void {
    this.#changes.set(key, [this.shown(key)]);
  }

  /** The value of each call of its handler. */
  handled(key: string): number[] {
    return valuesOf(this.#handled, key);
  }

  /** The same for the handler with `kept: true`. */
  handledKept(key: string): number[] {
    return valuesOf(this.#handledKept, key);
  }
}

function valuesOf(readings: readonly Reading[], key: string): number[] {
  return readings.filter(({ tank }) => tank === key).map(({ value }) => value);
}
