/**
 * Runs a protocol state machine on a clock: feeds it inputs and the time, and performs its outputs.
 */
import type { Machine } from "../protocol/state-machine.ts";
import { Alarm } from "./alarm.ts";
import { type Clock, systemClock } from "./clock.ts";

export class Driver<Input, Output> {
  readonly #machine: Machine<Input, Output>;
  readonly #perform: (output: Output) => void;
  readonly #clock: Clock;
  readonly #alarm: Alarm;
  #isStopped = false;

  constructor(
    machine: Machine<Input, Output>,
    perform: (output: Output) => void,
    clock: Clock = systemClock,
  ) {
    this.#machine = machine;
    this.#perform = perform;
    this.#clock = clock;
    this.#alarm = new Alarm(clock, () => {
      machine.wake(clock.nowMs());
      this.performOutputs();
    });
  }

  receive(input: Input): void {
    if (this.#isStopped) return;
    this.#machine.receive(input, this.#clock.nowMs());
    this.performOutputs();
  }

  /** Performs all outputs of the machine. Call it after calling a method of the machine. */
  performOutputs(): void {
    // While performing an output, the owner may call the machine, which produces more outputs.
    for (let outputs = this.#machine.drain(); outputs.length > 0; outputs = this.#machine.drain()) {
      for (const output of outputs) this.#perform(output);
    }
    if (!this.#isStopped) this.#alarm.set(this.#machine.deadlineMs);
  }

  /** Keeps the process alive while the machine has a deadline; the default. */
  ref(): void {
    this.#alarm.ref();
  }

  unref(): void {
    this.#alarm.unref();
  }

  /** Stops feeding the machine inputs and timer events. */
  stop(): void {
    this.#isStopped = true;
    this.#alarm.set(undefined);
  }
}
