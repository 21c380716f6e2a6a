/** Changes the tanks of devices.ts, and judges at their relays. */
import { resolve } from "node:path";
import process from "node:process";
import { type Brewery, expectSoon, type Program } from "./brewery.ts";
import type { Tank, TankName, Tanks } from "./devices.ts";

export class Cellar {
  readonly #program: Program;

  constructor(brewery: Brewery) {
    const file = resolve("build/test/release/raspberry-pi/devices.js");
    this.#program = brewery.start([process.execPath, file]);
  }

  /** Each state of the tanks so far: two a second, and one for each switch and change. */
  get history(): Tanks[] {
    return this.#linesOf("tanks ").map((line) => JSON.parse(line) as Tanks);
  }

  async change(changes: Partial<Record<TankName, Partial<Tank>>>): Promise<void> {
    const count = this.#linesOf("changed").length;
    this.#program.child.stdin.write(`${JSON.stringify(changes)}\n`);
    await expectSoon(() => this.#linesOf("changed").length).toBe(count + 1);
  }

  /** @returns A function that gives a tank's states from now on. */
  watch(name: TankName): () => Tank[] {
    const start = this.history.length;
    return () => this.history.slice(start).map((tanks) => tanks[name]);
  }

  async expectChiller(name: TankName, state: "on" | "off"): Promise<void> {
    await expectSoon(() => this.history.at(-1)?.[name], `tank ${name}`).toMatchObject({
      isCooling: state === "on",
    });
  }

  /** @returns A function that gives the statuses of an alert that the webhook gets from now on, for one key or for all. */
  watchAlert(name: string, key?: string): () => string[] {
    const start = this.#linesOf(`${name} `).length;
    return () =>
      this.#linesOf(`${name} `)
        .slice(start)
        .map((line) => line.split(" "))
        .filter(([, alertKey]) => key === undefined || alertKey === key)
        .map(([status]) => status);
  }

  /** The rest of each complete line that begins with `prefix`. */
  #linesOf(prefix: string): string[] {
    const lines = this.#program.output.split("\n").slice(0, -1);
    return lines.filter((line) => line.startsWith(prefix)).map((line) => line.slice(prefix.length));
  }
}
