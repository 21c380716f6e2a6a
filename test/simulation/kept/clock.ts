/** The wall clock of a simulated machine. It may be wrong, and may step. */
import type { World } from "./world.ts";

/** The true time since 1970 at which every schedule begins. */
const epochMs = 1_800_000_000_000;
const hourMs = 3_600_000;
/** Errors below and above the half second that the protocol tolerates. */
const errorsMs: [number, ...number[]] = [0, 0, 0, 200, -5_000, hourMs, -hourMs];

export class Clock {
  errorMs: number;
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
    this.errorMs = world.hasWrongClocks ? world.random.pick(errorsMs) : 0;
  }

  /** Whole milliseconds since 1970. It runs while the program is paused. */
  get nowMs(): number {
    return epochMs + Math.floor(this.#world.nowMs) + this.errorMs;
  }

  /** Sets the clock to another time, which may be the right one. */
  step(): void {
    const beforeMs = this.errorMs;
    while (this.errorMs === beforeMs) this.errorMs = this.#world.random.pick(errorsMs);
  }
}
